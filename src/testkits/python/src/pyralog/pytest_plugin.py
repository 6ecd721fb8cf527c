"""Fixtures for pytest, which loads this module by its entry point. Each xdist worker has its own broker."""

import sys
import time
from collections.abc import Callable, Generator, Iterator, Mapping
from contextlib import ExitStack, suppress
from typing import Any

import pytest

from ._broker import Broker
from ._errors import PyralogError, StartError

_LOG_LINES_SHOWN = 20
# The broker waits for the librdkafka clients of a setup, but only once their threads have connected.
_CONNECTING_SECONDS = 0.1
_USED_BROKER = pytest.StashKey[Broker]()
# The shared brokers, and whether each is in a setup.
_IN_SETUP = pytest.StashKey[dict[Broker, bool]]()
# The brokers that know that this test has begun.
_BEGUN = pytest.StashKey[set[Broker]]()


def pytest_configure(config: pytest.Config) -> None:
    config.stash[_IN_SETUP] = {}
    config.addinivalue_line(
        "markers", "pyralog(**options): give the test a broker of its own, with these arguments of Broker"
    )


@pytest.fixture(scope="session")
def pyralog_options() -> Mapping[str, Any]:
    """The arguments of `pyralog.Broker` for all tests. Override this fixture in conftest.py."""
    return {}


@pytest.fixture(scope="session")
def _pyralog_shared(pytestconfig: pytest.Config) -> Iterator[Callable[[Mapping[str, Any]], Broker]]:
    """One broker for each value of `pyralog_options`, which may differ between directories."""
    running: list[tuple[Mapping[str, Any], Broker]] = []
    with ExitStack() as stack:

        def broker_with(options: Mapping[str, Any]) -> Broker:
            __tracebackhide__ = True
            for known, broker in running:
                if known == options:
                    return broker
            running.append((options, stack.enter_context(_start(options))))
            pytestconfig.stash[_IN_SETUP][running[-1][1]] = True
            return running[-1][1]

        yield broker_with


@pytest.fixture(scope="session")
def pyralog_session_broker(
    pyralog_options: Mapping[str, Any], _pyralog_shared: Callable[[Mapping[str, Any]], Broker]
) -> Broker:
    """The broker with the first options that are used, without a reset."""
    return _pyralog_shared(pyralog_options)


@pytest.fixture
def pyralog_broker(request: pytest.FixtureRequest, pyralog_options: Mapping[str, Any]) -> Iterator[Broker]:
    """The shared broker after a reset, or a new one if the test is marked."""
    markers = list(request.node.iter_markers("pyralog"))
    if not markers:
        shared: Broker = request.getfixturevalue("_pyralog_shared")(pyralog_options)
        if not shared.is_running:
            # An earlier test has stopped or killed it.
            shared.stop()
            shared.start()
            shared.begin_test()
        _mark_test(request.node, uses_broker=True)
        shared.reset()
        request.node.stash[_USED_BROKER] = shared
        yield shared
        return
    options = dict(pyralog_options)
    for marker in reversed(markers):
        if marker.args:
            raise TypeError("The marker pyralog takes only keyword arguments, such as nodes=3")
        options.update(marker.kwargs)
    with _start(options) as broker:
        request.node.stash[_USED_BROKER] = broker
        yield broker


def _start(options: Mapping[str, Any]) -> Broker:
    __tracebackhide__ = True
    try:
        return Broker(**options).start()
    except StartError as error:
        # The frames of this package would only bury the broker's message.
        raise StartError(str(error)) from None


def _mark_setup(config: pytest.Config) -> None:
    states = config.stash[_IN_SETUP]
    for broker, is_in_setup in states.items():
        states[broker] = True
        # A test may have stopped the broker, which must not fail an unrelated fixture.
        with suppress(PyralogError):
            if not is_in_setup:
                broker.begin_setup()


def _mark_test(item: pytest.Item, *, uses_broker: bool = False) -> None:
    fixtures = getattr(item, "fixturenames", ())
    uses_broker = uses_broker or "pyralog_broker" in fixtures or "pyralog_session_broker" in fixtures
    states, begun = item.config.stash[_IN_SETUP], item.stash.setdefault(_BEGUN, set())
    if any(states.values()) and "confluent_kafka" in sys.modules:
        time.sleep(_CONNECTING_SECONDS)
    for broker, is_in_setup in states.items():
        states[broker] = False
        with suppress(PyralogError):
            if uses_broker and broker not in begun:
                begun.add(broker)
                broker.begin_test()
            elif is_in_setup:
                broker.end_setup()


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_setup(item: pytest.Item) -> Generator[None, Any, None]:
    item.stash[_BEGUN] = set()
    yield


@pytest.hookimpl(hookwrapper=True)
def pytest_fixture_setup(request: pytest.FixtureRequest) -> Generator[None, Any, None]:
    """What a fixture creates belongs to the application if the fixture outlives the test."""
    if request.scope == "function":
        _mark_test(request.node)
    else:
        _mark_setup(request.config)
    yield


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_call(item: pytest.Item) -> Generator[None, Any, None]:
    _mark_test(item)
    yield


# The older kind of wrapper, which pytest 7 has too.
@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, Any, None]:
    report: pytest.TestReport = (yield).get_result()
    if not report.failed or report.when == "teardown":
        return
    values = [item.stash.get(_USED_BROKER, None), *(getattr(item, "funcargs", None) or {}).values()]
    for broker in dict.fromkeys(value for value in values if isinstance(value, Broker)):
        report.sections.append(("Pyralog", _explanation(broker)))
        broker._has_failed_test = True


def _explanation(broker: Broker) -> str:
    try:
        state = broker.explain() or "The broker has no groups, open transactions, rejected records or faults."
        log = [f"  {line}" for line in broker.log()[-_LOG_LINES_SHOWN:]]
    except PyralogError as error:
        return f"No explanation: {error}"
    return "\n".join([state, "log:", *log] if log else [state])
