from collections.abc import Iterator
from contextlib import closing

import pytest
from confluent_kafka import Consumer, Producer

from pyralog import Broker


@pytest.fixture(scope="session")
def shipping(pyralog_session_broker: Broker) -> Iterator[Consumer]:
    servers = {"bootstrap.servers": pyralog_session_broker.bootstrap_servers}
    with closing(Consumer({**servers, "group.id": "shipping", "auto.offset.reset": "earliest"})) as consumer:
        consumer.subscribe(["orders"])
        yield consumer


@pytest.mark.parametrize("error", ["NOT_LEADER_OR_FOLLOWER", "NOT_ENOUGH_REPLICAS"])
def test_an_order_is_shipped_after_an_error(pyralog_broker: Broker, shipping: Consumer, error: str) -> None:
    pyralog_broker.fault(api="Produce", error=error, times=1)
    producer = Producer({"bootstrap.servers": pyralog_broker.bootstrap_servers, "transactional.id": "shop"})
    producer.init_transactions()
    producer.begin_transaction()
    producer.produce("orders", b"two shirts")
    producer.commit_transaction()
    assert pyralog_broker.faults()[0].hits == 1

    order = shipping.poll(30)
    assert order is not None
    assert order.value() == b"two shirts"
