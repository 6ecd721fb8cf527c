"""Starts that fail, and the end of the broker's process."""

import os
import signal
import socket
import subprocess
import sys
import time
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import pytest
from confluent_kafka import Consumer, TopicPartition

from pyralog import Broker, ControlError, StartError

SLOW = pytest.mark.slow


def is_running(pid: int) -> bool:
    """A container may have no process that reaps orphans, so a zombie counts as ended."""
    if Path("/proc/self").exists():
        try:
            return Path(f"/proc/{pid}/stat").read_text().rpartition(") ")[2][0] != "Z"
        except FileNotFoundError, ProcessLookupError:
            return False
    return subprocess.run(["/bin/ps", "-p", str(pid)], capture_output=True).returncode == 0


def wait_for_exit(pid: int) -> None:
    deadline = time.monotonic() + 20
    while is_running(pid):
        assert time.monotonic() < deadline, f"process {pid} is still running"
        time.sleep(0.01)


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ({"config": {"num.partition": 3}}, r"^Unknown .* num\.partition; did you mean num\.partitions\?$"),
        pytest.param({"config": {"num.partitions": "many"}}, r"value many .* num\.partitions", marks=SLOW),
        pytest.param({"nodes": 0}, "^--nodes 0: expected a whole number from 1 to 9$", marks=SLOW),
        pytest.param({"args": ["--no-such-option"]}, "no-such-option", marks=SLOW),
        pytest.param({"seed": [{"topic": "a", "partitions": -1}]}, "partitions", marks=SLOW),
        ({"start_timeout": timedelta(milliseconds=1)}, r"^The broker was not ready after 0\.001 s"),
    ],
)
def test_a_bad_option_raises_the_brokers_message(options: dict[str, Any], message: str) -> None:
    with pytest.raises(StartError, match=message):
        Broker(**options).start()


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("start_timeout", "30s"),
        ("args", "--as-version 3.6"),
        ("args", ["--as-version", 3.6]),
        ("config", ["num.partitions=3"]),
        ("seed", [3]),
        ("seed", [{"topic": "a", "value": {1, 2}}]),
    ],
)
def test_an_option_of_the_wrong_type_is_named(name: str, value: Any) -> None:
    with pytest.raises(TypeError, match=f"^{name}: "):
        Broker(**{name: value})


def test_seeds_may_be_files_bytes_and_datetimes(tmp_path: Path) -> None:
    file = tmp_path / "orders.jsonl"
    file.write_text('{"topic":"a","configs":{"retention.ms":-1}}\n{"topic":"a","value":"first"}\n')
    record = {"topic": "a", "value": b"\xff", "timestamp": datetime(2020, 1, 1, tzinfo=UTC)}
    with Broker(seed=[file, record]) as broker:
        consumer = Consumer({"bootstrap.servers": broker.bootstrap_servers, "group.id": "g"})
        consumer.assign([TopicPartition("a", 0, 0)])
        first, second = consumer.consume(2, 30)
        consumer.close()
    assert [first.value(), second.value(), second.timestamp()[1]] == [b"first", b"\xff", 1577836800000]


@SLOW
def test_a_port_in_use_is_named() -> None:
    with socket.create_server(("127.0.0.1", 0)) as taken:
        port = taken.getsockname()[1]
        with pytest.raises(StartError, match=str(port)):
            Broker(port=port).start()


def test_a_missing_program_is_named(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setenv("PYRALOG_EXECUTABLE", str(tmp_path / "missing"))
    with pytest.raises(StartError, match=r"^Cannot run .*missing: No such file"):
        Broker().start()


RUNNER = """
import os, sys, pyralog
broker = pyralog.Broker().start()
if os.fork() == 0:
    # A child that leaves in order must not stop the broker.
    sys.exit()
os.wait()
broker.reset()
if os.fork() != 0:
    print(broker.pid, flush=True)
sys.stdin.read()
"""


def test_a_killed_runner_leaves_no_broker_though_its_forked_child_lives(tmp_path: Path) -> None:
    pipe = subprocess.PIPE
    environment = {**os.environ, "TMPDIR": str(tmp_path)}
    with subprocess.Popen([sys.executable, "-c", RUNNER], stdin=pipe, stdout=pipe, env=environment) as runner:
        pid = int(runner.stdout.readline())
        assert is_running(pid)
        runner.kill()
        wait_for_exit(pid)


@SLOW
def test_a_broker_that_has_died_is_reported() -> None:
    with Broker() as broker:
        os.kill(broker.pid, signal.SIGKILL)
        wait_for_exit(broker.pid)
        with pytest.raises(ControlError, match="reset: the broker has exited with code -9"):
            broker.reset()


@SLOW
def test_a_long_log_neither_blocks_the_broker_nor_loses_lines() -> None:
    with Broker() as broker:
        for _ in range(500):
            broker.fault(api="Produce", client_id="*" * 200, close=True)
        assert len(broker.log()) == 500
        assert sum(map(len, broker.log())) > 100_000
        broker.reset()
        assert broker.log() == []
        pid = broker.pid
    assert not is_running(pid)
