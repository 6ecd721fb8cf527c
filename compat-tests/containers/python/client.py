"""Starts the Kafka container of testcontainers: `client.py IMAGE TOPIC`.

Prints `ok NAME` or `not ok NAME: REASON` for each case and `end` last; the runner counts.
"""
import sys

from kafka import KafkaConsumer, KafkaProducer
from testcontainers.community.kafka import KafkaContainer

IMAGE, TOPIC = sys.argv[1], sys.argv[2]


def round_trip(server):
    producer = KafkaProducer(bootstrap_servers=server)
    producer.send(TOPIC, b"one").get(timeout=20)
    producer.close()
    consumer = KafkaConsumer(
        TOPIC, bootstrap_servers=server, group_id="readers", auto_offset_reset="earliest", consumer_timeout_ms=20_000
    )
    value = next(consumer).value
    consumer.close()
    assert value == b"one", value


def run(name, container):
    try:
        with container as kafka:
            round_trip(kafka.get_bootstrap_server())
        print(f"ok {name}", flush=True)
    except Exception as error:  # pylint: disable=broad-except
        print(f"not ok {name}: {type(error).__name__} {error}".replace("\n", " "), flush=True)


run("KafkaContainer, with its ZooKeeper", KafkaContainer(IMAGE))
run("KafkaContainer, without ZooKeeper", KafkaContainer(IMAGE).with_kraft())
print("end")
