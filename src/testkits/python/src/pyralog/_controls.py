"""The test controls, as methods over `POST /test/COMMAND`."""

from abc import ABC, abstractmethod
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Any, Literal

from ._errors import ControlError
from ._records import (
    Data,
    Position,
    Record,
    Schema,
    data_argument,
    header_argument,
    meets,
    record_of,
    schema_argument,
)

# pytest leaves the frames of this module out of the tracebacks of failed tests.
__tracebackhide__ = True

type Duration = timedelta | float | str
"""A number is in seconds. A string has a unit, as in `"500ms"`, `"2h"` or `"7d"`."""


@dataclass(frozen=True)
class Fault:
    """An injected fault. `seen` counts the requests that matched its rule, `hits` those that it affected."""

    id: int
    rule: Mapping[str, Any]
    seen: int
    hits: int
    is_over: bool


@dataclass(frozen=True)
class Replay:
    requests: int
    differences: Sequence[str]


class Controls(ABC):
    """Each method raises `ControlError` with the broker's message if the broker rejects it."""

    @abstractmethod
    def _send(self, command: str, arguments: Mapping[str, object]) -> Any: ...

    def _run(self, command: str, **arguments: object) -> Any:
        return self._send(command, {name: value for name, value in arguments.items() if value is not None})

    def send(
        self,
        topic: str,
        value: object,
        *,
        key: object = None,
        headers: Mapping[str, Data] | Sequence[tuple[str, Data]] | None = None,
        partition: int | None = None,
        timestamp: datetime | int | None = None,
        key_schema: Schema | None = None,
        value_schema: Schema | None = None,
    ) -> Position:
        """Writes a record. Data other than `str` and `bytes` becomes JSON, or is encoded with its schema."""
        pairs = headers.items() if isinstance(headers, Mapping) else headers or ()
        result = self._run(
            "send",
            topic=topic,
            headers=[header_argument(name, data) for name, data in pairs],
            partition=partition,
            timestamp=round(1000 * timestamp.timestamp()) if isinstance(timestamp, datetime) else timestamp,
            keySchema=schema_argument(key_schema),
            valueSchema=schema_argument(value_schema),
            **data_argument("key", key),
            **data_argument("value", value),
        )
        return Position(result["topic"], result["partition"], result["offset"])

    def wait_for_records(
        self,
        topic: str,
        count: int = 1,
        *,
        key: str | None = None,
        contains: str | None = None,
        headers: Mapping[str, str] | None = None,
        where: Callable[[Record], object] | None = None,
        timeout: Duration = 30,
    ) -> list[Record]:
        """Waits for `count` committed records that match, and returns all such ones since the last reset."""
        texts: list[object] = [key, contains, *dict(headers or {}).values()]
        if any(isinstance(text, bytes | bytearray | memoryview) for text in texts):
            raise TypeError("key, contains and headers take strings; use where to select records by bytes")
        selection = {"topic": topic, "count": count, "key": key, "contains": contains, "headers": headers}
        rejected, remaining = 0, _milliseconds("timeout", timeout)
        while True:
            result = self._run("wait-for-records", **selection, rejected=rejected, timeout=remaining)
            records = [record_of(fields) for fields in result["records"]]
            matching = [record for record in records if meets(record, where)]
            if len(matching) >= count:
                return matching
            rejected, remaining = len(records) - len(matching), result["remainingMs"]

    def begin_setup(self, name: str | None = None, *, after_failure: bool = False) -> None:
        """Counts new topics and consumers as the application's. The pytest fixtures call this themselves."""
        self._run("begin-setup", name=name, afterFailure=after_failure or None)

    def release_setup(self, name: str) -> None:
        """Stops counting the topics of this setup as the application's."""
        self._run("release-setup", name=name)

    def end_setup(self) -> None:
        """Counts new topics and consumers as a test's. A new broker is in a setup until this is called."""
        self._run("end-setup")

    def begin_test(self) -> None:
        """Ends the setup or the last test. The fixtures call this before each test."""
        self._run("begin-test")

    def reset(self, *, after_failure: bool = False) -> None:
        """Deletes all records but the seeds, removes all faults, and returns to real time."""
        self._run("reset", afterFailure=after_failure or None)

    def snapshot(self, name: str) -> None:
        self._run("snapshot", name=name)

    def snapshots(self) -> list[str]:
        return list(self._run("snapshots")["snapshots"])

    def restore(self, name: str) -> None:
        """Returns to a snapshot. Clients see a restart of the broker."""
        self._run("restore", name=name)

    def now(self) -> datetime:
        """Returns the broker's time, in UTC."""
        return datetime.fromisoformat(self._run("time")["time"])

    def advance(self, duration: Duration) -> None:
        """Moves the clock forward, and runs all retention, compaction and timeouts that become due."""
        self._run("advance", duration=_milliseconds("duration", duration))

    def freeze(self) -> None:
        """Stops the clock until `resume`; only `advance` moves it."""
        self._run("freeze")

    def resume(self) -> None:
        self._run("resume")

    def apply_retention(self, topic: str | None = None) -> None:
        self._run("apply-retention", topic=topic)

    def compact(self, topic: str) -> str:
        """Compacts a topic now. Returns a message that says whether its `cleanup.policy` allowed that."""
        return str(self._run("compact", topic=topic)["message"])

    def fault(
        self,
        *,
        api: str | Sequence[str] | None = None,
        topic: str | None = None,
        partition: int | None = None,
        group: str | None = None,
        transaction: str | None = None,
        client_id: str | None = None,
        connection: int | None = None,
        node: int | None = None,
        disk: Literal["full", "failing", "slow"] | None = None,
        link: tuple[int, int] | None = None,
        error: str | None = None,
        close: bool = False,
        silence: bool = False,
        lose_answer: bool = False,
        delay: Duration | None = None,
        throttle: Duration | None = None,
        skip: int | None = None,
        times: int | None = None,
        probability: float | None = None,
        seed: int | None = None,
    ) -> int:
        """Injects a fault and returns its id, as in `fault(api="Produce", close=True, times=1)`."""
        result = self._run(
            "fault",
            api=api,
            topic=topic,
            partition=partition,
            group=group,
            transaction=transaction,
            clientId=client_id,
            connection=connection,
            node=node,
            disk=disk,
            link=link,
            error=error,
            close=close or None,
            silence=silence or None,
            loseAnswer=lose_answer or None,
            delay=_milliseconds("delay", delay),
            throttle=_milliseconds("throttle", throttle),
            skip=skip,
            times=times,
            probability=probability,
            seed=seed,
        )
        return int(result["id"])

    def faults(self) -> list[Fault]:
        listed = self._run("faults")["faults"]
        return [Fault(one["id"], one["rule"], one["seen"], one["hits"], one["isOver"]) for one in listed]

    def remove_fault(self, fault_id: int | None = None) -> None:
        """Removes one fault, or all."""
        self._run("remove-fault", id=fault_id)

    def wait_for_fault(self, fault_id: int, *, hits: int = 1, timeout: Duration = 30) -> None:
        self._run("wait-for-fault", id=fault_id, hits=hits, timeout=_milliseconds("timeout", timeout))

    def wait_for_stable_group(
        self, group: str, *, members: int | None = None, timeout: Duration = 30
    ) -> None:
        """Waits until the group has members, or exactly `members`, and all have their assignments."""
        self._run(
            "wait-for-stable-group", group=group, members=members, timeout=_milliseconds("timeout", timeout)
        )

    def wait_for_zero_lag(self, group: str, *, topic: str | None = None, timeout: Duration = 30) -> None:
        """Waits until the group has committed every record of its topics, or of `topic`."""
        self._run("wait-for-zero-lag", group=group, topic=topic, timeout=_milliseconds("timeout", timeout))

    def stop_node(self, node_id: int) -> None:
        self._run("stop-node", node=node_id)

    def start_node(self, node_id: int) -> None:
        """Starts a stopped node again, on its port and data."""
        self._run("start-node", node=node_id)

    def record(self) -> None:
        """Starts recording the requests of clients."""
        self._run("record")

    def recorded(self) -> list[dict[str, Any]]:
        """Stops recording, and returns the requests and their responses."""
        return list(self._run("recorded")["recording"])

    def replay(
        self, recording: Sequence[Mapping[str, Any]], *, timed: bool = False, strict: bool = False
    ) -> Replay:
        """Sends recorded requests again. With `strict`, a response that differs is an error."""
        result = self._run("replay", recording=recording, timed=timed, strict=strict)
        return Replay(result["requests"], result["differences"])

    def explain(
        self,
        *,
        group: str | None = None,
        topic: str | None = None,
        transaction: str | None = None,
        disk: bool = False,
    ) -> str:
        """Explains one subject, or else all client problems, groups, open transactions, rejected records and
        faults."""
        result = self._run("explain", group=group, topic=topic, transaction=transaction, disk=disk)
        return "\n".join(result["explanation"])


def _milliseconds(name: str, duration: Duration | None) -> int | str | None:
    if duration is None or isinstance(duration, str):
        return duration
    seconds = duration.total_seconds() if isinstance(duration, timedelta) else duration
    milliseconds = round(1000 * seconds)
    if milliseconds < 0:
        raise ControlError(f"{name}: {seconds:g}: expected 0 or more seconds, or a duration such as 5s")
    return milliseconds
