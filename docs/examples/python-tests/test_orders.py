from contextlib import closing

from confluent_kafka import Consumer, Producer

from pyralog import Broker


def test_an_order_is_shipped_though_the_leader_changes(pyralog_broker: Broker) -> None:
    servers = {"bootstrap.servers": pyralog_broker.bootstrap_servers}
    pyralog_broker.fault(api="Produce", error="NOT_LEADER_OR_FOLLOWER", times=1)

    producer = Producer({**servers, "transactional.id": "checkout"})
    producer.init_transactions()
    producer.begin_transaction()
    producer.produce("orders", b"two shirts")
    producer.commit_transaction()
    assert pyralog_broker.faults()[0].hits == 1

    with closing(Consumer({**servers, "group.id": "shipping", "auto.offset.reset": "earliest"})) as consumer:
        consumer.subscribe(["orders"])
        order = consumer.poll(30)
        assert order is not None
        assert order.value() == b"two shirts"
        consumer.commit(asynchronous=False)
        pyralog_broker.wait_for_zero_lag("shipping")
