from collections.abc import Iterator
from threading import Event, Thread

import pytest
from shipping import declare_topics, ship_orders

from pyralog import Broker


@pytest.fixture(autouse=True)
def application(pyralog_broker: Broker) -> Iterator[None]:
    servers, stopping = pyralog_broker.bootstrap_servers, Event()
    declare_topics(servers)
    thread = Thread(target=ship_orders, args=(servers, stopping), daemon=True)
    thread.start()
    pyralog_broker.wait_for_stable_group("shipping")
    yield
    stopping.set()
    thread.join()
