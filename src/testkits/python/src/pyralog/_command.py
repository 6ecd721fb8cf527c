"""Finds the program that this wheel carries."""

import os
import shutil
import sys
from pathlib import Path

from ._errors import StartError

_PROGRAM = Path(__file__).parent / "_program"


def command() -> list[str]:
    """Returns the start of a command line that runs `pyralog`."""
    if chosen := os.environ.get("PYRALOG_EXECUTABLE"):
        return [chosen]
    executable = _PROGRAM / ("pyralog.exe" if sys.platform == "win32" else "pyralog")
    if executable.is_file():
        return [str(executable)]
    node = os.environ.get("PYRALOG_NODE") or shutil.which("node")
    if node is None:
        raise StartError(
            "This wheel of pyralog needs Node 20 or newer, and there is no node on the PATH. "
            "Install the wheel for your platform, which needs no Node, or set PYRALOG_NODE."
        )
    return [node, str(_PROGRAM / "pyralog.js")]
