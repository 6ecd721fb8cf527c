"""The broker's process, by the launch contract: it prints a line when ready, and exits with its input."""

import json
import os
import subprocess
import sys
import threading
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from ._command import ProgramError
from ._errors import StartError

_FAILURE_PREFIX = "pyralog: "
# A little more than the broker allows itself.
_STOP_SECONDS = 12

# The writing ends of the brokers' inputs. A forked child must not keep them open, or a broker would outlive
# the process that started it. The lock keeps a fork from coming between a descriptor and its entry here.
_inputs: set[int] = set()
_inputs_lock = threading.RLock()


def _close_inherited_inputs() -> None:
    while _inputs:
        os.close(_inputs.pop())
    _inputs_lock.release()


# Ctrl-C must not reach the broker, which the debugger or the teardown may still need.
if sys.platform == "win32":
    _CREATION_FLAGS = subprocess.CREATE_NEW_PROCESS_GROUP
else:
    _CREATION_FLAGS = 0
    os.register_at_fork(
        before=_inputs_lock.acquire,
        after_in_parent=_inputs_lock.release,
        after_in_child=_close_inherited_inputs,
    )


class BrokerProcess:
    """Logs to a file: unlike a pipe, it needs no reader and cannot fill up."""

    def __init__(self, program: Sequence[str], arguments: Sequence[str], log: Path) -> None:
        line = [*program, "start", "--ready-json", "--exit-with-stdin", *arguments]
        self._log = log
        self._log_start = 0
        with _inputs_lock:
            reading_end, self._input = os.pipe()
            _inputs.add(self._input)
        try:
            with log.open("ab") as errors:
                self._process = subprocess.Popen(
                    line,
                    stdin=reading_end,
                    stdout=subprocess.PIPE,
                    stderr=errors,
                    start_new_session=True,
                    creationflags=_CREATION_FLAGS,
                )
        except BaseException as error:
            self._close_input()
            if isinstance(error, OSError):
                raise ProgramError(f"Cannot run {line[0]}: {error.strerror}") from error
            raise
        finally:
            os.close(reading_end)

    def wait_until_ready(self, timeout: float) -> dict[str, Any]:
        """Returns the ready line, which is all that the broker writes to standard output."""
        is_late = threading.Event()

        def give_up() -> None:
            is_late.set()
            self._process.kill()

        assert self._process.stdout is not None
        timer = threading.Timer(timeout, give_up)
        timer.start()
        try:
            with self._process.stdout as output:
                line = output.readline()
        finally:
            timer.cancel()
            timer.join()
        if is_late.is_set():
            raise StartError("\n".join([f"The broker was not ready after {timeout} s", *self.log()]))
        if not line:
            raise self._failure()
        try:
            return dict(json.loads(line))
        except TypeError, ValueError:
            raise StartError(f"Expected the broker's addresses, but it printed {line!r}") from None

    def _failure(self) -> StartError:
        code = self._process.wait()
        log = self.log()
        causes = [line.removeprefix(_FAILURE_PREFIX) for line in log if line.startswith(_FAILURE_PREFIX)]
        if causes:
            return StartError("\n".join(causes))
        return ProgramError("\n".join([f"The broker exited with code {code}", *log]))

    @property
    def is_running(self) -> bool:
        return self._process.poll() is None

    def await_exit_code(self) -> int | None:
        """Waits for a second, because the sockets of a process close before its exit is known."""
        try:
            return self._process.wait(1)
        except subprocess.TimeoutExpired:
            return None

    def log(self) -> list[str]:
        with self._log.open("rb") as file:
            file.seek(self._log_start)
            return [_readable(line.decode(errors="replace").rstrip()) for line in file]

    def forget_log(self) -> None:
        self._log_start = self._log.stat().st_size

    def stop(self) -> None:
        self._close_input()
        try:
            self._process.wait(_STOP_SECONDS)
        except subprocess.TimeoutExpired:
            self._process.kill()
            self._process.wait()

    def _close_input(self) -> None:
        with _inputs_lock:
            _inputs.remove(self._input)
            os.close(self._input)


def _readable(line: str) -> str:
    try:
        entry = json.loads(line)
        return f"{entry['time']} {entry['msg']}"
    except KeyError, TypeError, ValueError:
        return line
