import atexit
import json
import os
import shutil
import tempfile
from collections.abc import Mapping, Sequence
from contextlib import ExitStack
from dataclasses import dataclass
from datetime import timedelta
from http.client import HTTPException
from pathlib import Path
from typing import Any, Self

from ._aio import AsyncControls, is_in_event_loop
from ._command import with_program
from ._controls import Controls
from ._errors import ControlError, PyralogError, warn
from ._http import AdminClient
from ._process import BrokerProcess
from ._seed import Seed, seed_arguments, seed_sources

# pytest leaves the frames of this module out of the tracebacks of failed tests.
__tracebackhide__ = True

type _Path = str | os.PathLike[str]
type _Setting = str | int | float | bool | Sequence[str]

_CONTROL_SECONDS = 120


@dataclass(frozen=True)
class Node:
    """One broker of the cluster."""

    node_id: int
    host: str
    port: int
    registry_url: str | None
    rest_url: str | None


@dataclass(frozen=True)
class _Running:
    process: BrokerProcess
    ready: Mapping[str, Any]
    admin: AdminClient
    cleanup: ExitStack
    owner_pid: int


class Broker(Controls):
    """A broker or a cluster in a child process, which never outlives this one.

    Use it as a context manager, or call `start` and `stop`.

    Args:
        nodes: The number of brokers.
        config: Settings as in `server.properties`, such as `{"num.partitions": 3}`.
        seed: Topics, records, offsets and schemas to load at the start and at each reset, or the paths of
            JSON Lines files with them.
        registry: Serves the schema registry at `registry_url`.
        rest: Serves the HTTP API at `rest_url`.
        live_clients: For an application that stays connected between tests. `reset` then clears the broker
            without restarting it or rewinding offsets, and `advance` keeps the sessions of live consumers.
        host: The address to listen on.
        port: The port of the first broker; 0 picks free ports.
        data_dir: Stores the data in this directory instead of memory.
        args: Further arguments for `pyralog start`.
        start_timeout: A number of seconds, or a `timedelta`.
    """

    def __init__(
        self,
        *,
        nodes: int = 1,
        config: Mapping[str, _Setting] | None = None,
        seed: Seed | None = None,
        registry: bool = False,
        rest: bool = False,
        live_clients: bool = False,
        host: str = "127.0.0.1",
        port: int = 0,
        data_dir: _Path | None = None,
        args: Sequence[str] = (),
        start_timeout: float | timedelta = 60,
    ) -> None:
        if not isinstance(config, Mapping | None):
            raise TypeError(f"config: expected a dictionary of settings, not {config!r}")
        if isinstance(args, str) or not all(isinstance(argument, str) for argument in args):
            raise TypeError(f'args: expected a list of strings such as ["--as-version", "3.6"], not {args!r}')
        if isinstance(start_timeout, timedelta):
            start_timeout = start_timeout.total_seconds()
        if not isinstance(start_timeout, int | float):
            raise TypeError(f"start_timeout: expected seconds or a timedelta, not {start_timeout!r}")
        settings = {key: _setting_text(key, value) for key, value in (config or {}).items()}
        arguments = ["--host", host, "--port", str(port), "--test-controls", "loopback"]
        arguments += ["--memory"] if data_dir is None else ["--data-dir", os.fspath(data_dir)]
        if nodes != 1:
            arguments += ["--nodes", str(nodes)]
        if registry:
            arguments += ["--registry-port", "0"]
        if rest:
            arguments += ["--rest-port", "0"]
        if live_clients:
            arguments += ["--live-clients"]
        if "admin.port" not in settings and not _has_option(args, "--admin-port"):
            arguments += ["--admin-port", "0"]
        if "PYRALOG_LOG_LEVEL" not in os.environ and not _has_option(args, "--log-level"):
            arguments += ["--log-level", "warn"]
        for key, value in settings.items():
            arguments += ["--override", f"{key}={value}"]
        self._arguments = [*arguments, *args]
        self._seeds = seed_sources(seed)
        self._token = settings.get("admin.token")
        self._start_timeout = start_timeout
        self._running: _Running | None = None
        self._has_failed_test = False
        self.aio = AsyncControls(self)

    def start(self) -> Self:
        """Returns when clients can connect. Raises `StartError` with the broker's message."""
        if self._running is not None:
            raise PyralogError("The broker is already running")
        self._running = with_program(self._launch)
        atexit.register(self.stop)
        _show_warnings(self._running.ready)
        return self

    def _launch(self, program: Sequence[str]) -> _Running:
        with ExitStack() as cleanup:
            directory = Path(tempfile.mkdtemp(prefix="pyralog-"))
            cleanup.callback(shutil.rmtree, directory, ignore_errors=True)
            arguments = [*self._arguments, *seed_arguments(self._seeds, directory)]
            process = BrokerProcess(program, arguments, directory / "log")
            cleanup.callback(process.stop)
            ready = process.wait_until_ready(self._start_timeout)
            admin = AdminClient()
            cleanup.callback(admin.close)
            return _Running(process, ready, admin, cleanup.pop_all(), os.getpid())

    def stop(self) -> None:
        """Does nothing if the broker is not running, or in a forked child of the process that started it."""
        running = self._running
        if running is None or running.owner_pid != os.getpid():
            return
        self._running = None
        atexit.unregister(self.stop)
        running.cleanup.close()

    def __enter__(self) -> Self:
        return self if self._running is not None else self.start()

    def __exit__(self, *exception: object) -> None:
        self.stop()

    def __repr__(self) -> str:
        return f"<pyralog.Broker {'stopped' if self._running is None else self.bootstrap_servers}>"

    @property
    def _started(self) -> _Running:
        if self._running is None:
            raise PyralogError("The broker is not running: use `with Broker() as broker`, or call start()")
        return self._running

    @property
    def is_running(self) -> bool:
        """False before `start`, after `stop`, and if the process has exited."""
        return self._running is not None and self._running.process.is_running

    @property
    def bootstrap_servers(self) -> str:
        """The value for `bootstrap.servers`: `host:port`, separated by commas."""
        return str(self._started.ready["bootstrapServers"])

    @property
    def admin_url(self) -> str:
        """The address of the console, the metrics and the test controls."""
        return self._url("adminUrl", "The admin port is off")

    @property
    def registry_url(self) -> str:
        return self._url("registryUrl", "The schema registry is off: pass registry=True")

    @property
    def rest_url(self) -> str:
        return self._url("restUrl", "The HTTP API is off: pass rest=True")

    def _url(self, name: str, if_off: str) -> str:
        url: str | None = self._started.ready[name]
        if url is None:
            raise PyralogError(if_off)
        return url

    @property
    def cluster_id(self) -> str:
        return str(self._started.ready["clusterId"])

    @property
    def pid(self) -> int:
        return int(self._started.ready["pid"])

    @property
    def nodes(self) -> list[Node]:
        return [
            Node(node["nodeId"], node["host"], node["port"], node["registryUrl"], node["restUrl"])
            for node in self._started.ready["nodes"]
        ]

    def log(self) -> list[str]:
        """Returns the broker's log since the last reset: by default, its warnings and errors."""
        return self._started.process.log()

    def reset(self, *, after_failure: bool = False) -> None:
        """Deletes all records but the seeds, removes all faults, and returns to real time.

        A running application first finishes its records. pytest sets `after_failure` by itself.
        """
        after_failure, self._has_failed_test = after_failure or self._has_failed_test, False
        self.aio._beside_loop(lambda: Controls.reset(self, after_failure=after_failure))
        self._started.process.forget_log()

    def _send(self, command: str, arguments: Mapping[str, object]) -> Any:
        has_own_limit = command.startswith("wait-for-") or command == "replay"
        timeout = None if has_own_limit else _CONTROL_SECONDS
        headers = {"Authorization": f"Bearer {self._token}".encode()} if self._token else {}
        url = f"{self.admin_url}/test/{command}"
        try:
            status, body = self._started.admin.post(url, json.dumps(arguments).encode(), headers, timeout)
        except (OSError, HTTPException) as error:
            code = self._started.process.await_exit_code()
            state = f"did not respond: {error}" if code is None else f"has exited with code {code}"
            raise ControlError("\n".join([f"{command}: the broker {state}", *self.log()[-20:]])) from error
        if status == 200:
            result = json.loads(body)
            _show_warnings(result)
            return result
        message = json.loads(body)["error"] if body.startswith("{") else body.strip()
        if message.startswith("timed out") and is_in_event_loop():
            message += (
                "\nThis wait has blocked the running event loop, and with it any application on that loop."
                f" Use `await broker.aio.{command.replace('-', '_')}(...)` instead."
            )
        raise ControlError(message)


def _show_warnings(response: Mapping[str, Any]) -> None:
    for message in response.get("warnings", ()):
        warn(message)


def _has_option(args: Sequence[str], name: str) -> bool:
    return any(argument.partition("=")[0] == name for argument in args)


def _setting_text(key: str, value: object) -> str:
    if isinstance(value, bool):
        return str(value).lower()
    if isinstance(value, str | int | float):
        return str(value)
    if isinstance(value, list | tuple):
        return ",".join(_setting_text(key, element) for element in value)
    raise TypeError(f"config {key}: expected a string, a number, a bool or a list, not {value!r}")
