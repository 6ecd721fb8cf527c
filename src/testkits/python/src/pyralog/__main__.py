"""The `pyralog` command."""

import os
import signal
import subprocess
import sys

from ._command import ProgramError, with_program
from ._errors import StartError


def main() -> None:
    try:
        with_program(_run)
    except StartError as error:
        sys.exit(f"pyralog: {error}")


def _run(program: list[str]) -> None:
    line = [*program, *sys.argv[1:]]
    try:
        if sys.platform == "win32":
            # Windows cannot replace a process. The program gets Ctrl-C too, and decides when to exit.
            signal.signal(signal.SIGINT, lambda *_: None)
            sys.exit(subprocess.call(line))
        else:
            os.execvp(line[0], line)
    except OSError as error:
        raise ProgramError(f"Cannot run {line[0]}: {error.strerror}") from error


if __name__ == "__main__":
    main()
