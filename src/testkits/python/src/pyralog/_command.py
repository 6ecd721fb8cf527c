"""Finds the program that this wheel carries."""

import os
import shutil
import sys
from collections.abc import Callable
from pathlib import Path

from ._errors import StartError, warn

_PROGRAM = Path(__file__).parent / "_program"


class ProgramError(StartError):
    """The program could not be run, or has exited without a message of the broker."""


def with_program[Result](run: Callable[[list[str]], Result]) -> Result:
    """Calls `run` with the start of a command line for `pyralog`.

    If it raises `ProgramError` for the wheel's executable, it is called again with Node.
    """
    if chosen := os.environ.get("PYRALOG_EXECUTABLE"):
        return run([chosen])
    executable = _PROGRAM / ("pyralog.exe" if sys.platform == "win32" else "pyralog")
    node = os.environ.get("PYRALOG_NODE") or shutil.which("node")
    if executable.is_file():
        try:
            return run([str(executable)])
        except ProgramError as error:
            failure = f"The broker's executable does not run on this system: {error}"
        if node is None:
            raise StartError(
                f"{failure}\nThe fallback needs Node 26 or newer on the PATH or in PYRALOG_NODE."
            )
        warn(f"{failure}\nThe broker runs on Node instead.")
    elif node is None:
        raise StartError(
            "This wheel of pyralog needs Node 26 or newer, and there is no node on the PATH. "
            "Install the wheel for your platform, which needs no Node, or set PYRALOG_NODE."
        )
    return run([node, str(_PROGRAM / "pyralog.js")])
