"""Runs pytest on a project whose consumer stays connected for the whole session."""

import pytest

PROJECT = """
from contextlib import closing
from confluent_kafka import Consumer, Producer
import pytest

@pytest.fixture(scope="session")
def pyralog_options():
    return {"seed": [{"topic": "orders"}], "live_clients": LIVE}

@pytest.fixture(scope="session")
def consumer(pyralog_session_broker):
    servers = {"bootstrap.servers": pyralog_session_broker.bootstrap_servers}
    with closing(Consumer({**servers, "group.id": "shipping", "enable.partition.eof": True})) as consumer:
        consumer.subscribe(["orders"])
        # The end of the partition shows that it has its position.
        assert consumer.poll(30).error()
        yield consumer

@pytest.mark.parametrize("turn", range(3))
def test_it(pyralog_broker, consumer, turn):
    if not LIVE:
        assert pyralog_broker.faults() == []
        return
    producer = Producer({"bootstrap.servers": pyralog_broker.bootstrap_servers})
    producer.produce("orders", b"a hat")
    producer.flush()
    while (order := consumer.poll(30)).error():
        pass
    assert order.offset() == turn
    pyralog_broker.advance("1m")
    consumer.commit(asynchronous=False)
"""


def test_a_consumer_keeps_its_session_and_offsets_continue(pytester: pytest.Pytester) -> None:
    pytester.makepyfile(PROJECT.replace("LIVE", "True"))
    pytester.runpytest_subprocess().assert_outcomes(passed=3, warnings=0)


@pytest.mark.slow
@pytest.mark.parametrize("args", [[], ["-W", "error", "-n", "1"]], ids=["default", "errors"])
def test_without_the_option_a_warning_names_it(pytester: pytest.Pytester, args: list[str]) -> None:
    pytester.makepyfile(PROJECT.replace("LIVE", "False"))
    result = pytester.runpytest_subprocess("-k", "test_it[0]", *args)
    result.assert_outcomes(passed=1)
    result.stdout.fnmatch_lines(["*warnings summary*", "*PyralogWarning: *live_clients*"])
