"""The `pyralog` command."""

import os
import signal
import subprocess
import sys

from ._command import command
from ._errors import StartError


def main() -> None:
    try:
        line = [*command(), *sys.argv[1:]]
        if sys.platform == "win32":
            # Windows cannot replace a process. The program gets Ctrl-C too, and decides when to exit.
            signal.signal(signal.SIGINT, lambda *_: None)
            sys.exit(subprocess.call(line))
        else:
            os.execvp(line[0], line)
    except StartError as error:
        sys.exit(f"pyralog: {error}")
    except OSError as error:
        sys.exit(f"pyralog: Cannot run {line[0]}: {error.strerror}")


if __name__ == "__main__":
    main()
