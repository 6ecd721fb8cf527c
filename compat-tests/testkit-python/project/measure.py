"""Prints the time of a start, and of a reset after three topics, a transaction and a consumer group."""

import statistics
import time

from confluent_kafka import Consumer, Producer

from pyralog import Broker

TOPICS = ["orders", "payments", "shipments"]


def use(broker: Broker) -> None:
    servers = {"bootstrap.servers": broker.bootstrap_servers, "log_level": 0, "retry.backoff.ms": 5}
    producer = Producer({**servers, "transactional.id": "checkout"})
    for topic in TOPICS:
        producer.list_topics(topic)
    producer.init_transactions()
    producer.begin_transaction()
    for topic in TOPICS * 100:
        producer.produce(topic, b"x" * 100)
    producer.commit_transaction()
    consumer = Consumer({**servers, "group.id": "shipping", "auto.offset.reset": "earliest"})
    consumer.subscribe(TOPICS)
    assert len(consumer.consume(300, 30)) == 300
    consumer.commit(asynchronous=False)
    consumer.close()


def main() -> None:
    began = time.perf_counter()
    with Broker(config={"num.partitions": 3}) as broker:
        start_ms = 1000 * (time.perf_counter() - began)
        resets_ms = []
        for _ in range(10):
            use(broker)
            began = time.perf_counter()
            broker.reset()
            resets_ms.append(1000 * (time.perf_counter() - began))
    median, longest = statistics.median(resets_ms), max(resets_ms)
    print(f"start {start_ms:.0f} ms; reset: median {median:.1f} ms, longest {longest:.1f} ms")


main()
