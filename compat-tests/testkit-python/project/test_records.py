"""Sending and waiting for records, also on an event loop."""

import asyncio
from datetime import UTC, datetime

import pytest

from pyralog import Broker, ControlError, Position, Record


def test_a_record_keeps_its_fields(pyralog_broker: Broker) -> None:
    now = datetime.now(UTC).replace(microsecond=0)
    headers = {"text": "ä", "bytes": b"\xff", "null": None}
    sent = pyralog_broker.send("orders", {"id": 2**60 + 1}, key=b"\xfe", headers=headers, timestamp=now)
    assert sent == Position("orders", 0, 0)
    assert pyralog_broker.wait_for_records("orders", headers={"text": "ä"}) == [
        Record("orders", 0, 0, int(now.timestamp()) * 1000, b"\xfe", '{"id":1152921504606846977}', headers)
    ]


@pytest.mark.pyralog(registry=True)
def test_a_schema_encodes_and_decodes(pyralog_broker: Broker) -> None:
    schema = {"type": "record", "name": "Order", "fields": [{"name": "id", "type": "long"}]}
    pyralog_broker.send("orders", {"id": 2**60 + 1}, value_schema={"schema": schema, "schema_type": "AVRO"})
    assert pyralog_broker.wait_for_records("orders")[0].json() == {"id": 2**60 + 1}
    with pytest.raises(ControlError, match="valueSchema"):
        pyralog_broker.send("orders", {"id": "x"}, value_schema="orders-value")


def test_a_condition_waits_for_further_records(pyralog_broker: Broker) -> None:
    def is_second(record: Record) -> bool:
        pyralog_broker.send("orders", "next")
        return record.offset == 1

    pyralog_broker.send("orders", "first")
    with pytest.raises(ControlError, match=r"1 record arrived, of which 0 matched\n.*first"):
        pyralog_broker.wait_for_records("orders", where=lambda record: record.key, timeout="50ms")
    assert [record.offset for record in pyralog_broker.wait_for_records("orders", where=is_second)] == [1]


def test_an_async_condition_is_refused(pyralog_broker: Broker) -> None:
    async def never(_record: Record) -> bool:
        return False

    pyralog_broker.send("orders", "a")
    with pytest.raises(TypeError, match="not async"):
        pyralog_broker.wait_for_records("orders", where=never)
    with pytest.raises(TypeError, match="not async"):
        asyncio.run(pyralog_broker.aio.wait_for_records("orders", where=never))


def test_headers_may_be_pairs_and_are_selected_by_strings(pyralog_broker: Broker) -> None:
    pyralog_broker.send("orders", "a", headers=[("h", b"1"), ("h", "2")])
    assert pyralog_broker.wait_for_records("orders", headers={"h": "1"})[0].headers == {"h": "2"}
    with pytest.raises(TypeError, match="use where"):
        pyralog_broker.wait_for_records("orders", headers={"h": b"1"})  # type: ignore[dict-item]


def test_only_an_awaited_wait_lets_the_loop_run(pyralog_broker: Broker) -> None:
    async def main() -> None:
        sending = asyncio.create_task(pyralog_broker.aio.send("orders", "a"))
        with pytest.raises(ControlError, match=r"await broker\.aio\.wait_for_records"):
            pyralog_broker.wait_for_records("orders", timeout=0.05)
        assert len(await pyralog_broker.aio.wait_for_records("orders")) == 1
        await sending

    asyncio.run(main())
