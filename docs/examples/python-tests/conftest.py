from collections.abc import Iterator
from threading import Event, Thread

import pytest
from shipping import declare_topics, ship_orders

from pyralog import Broker


@pytest.fixture(scope="session")
def pyralog_options() -> dict[str, object]:
    return {"live_clients": True}


@pytest.fixture(scope="session", autouse=True)
def application(pyralog_session_broker: Broker) -> Iterator[None]:
    servers, stopping = pyralog_session_broker.bootstrap_servers, Event()
    declare_topics(servers)
    thread = Thread(target=ship_orders, args=(servers, stopping), daemon=True)
    thread.start()
    pyralog_session_broker.wait_for_stable_group("shipping")
    yield
    stopping.set()
    thread.join()
