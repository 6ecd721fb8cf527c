"""`restarts.py BOOTSTRAP`: many clients that stay connected.

Writes each line of its input to every partition, and prints it when every consumer has read it from all of its partitions.
"""
import sys
import time

from confluent_kafka import Consumer, Producer
from confluent_kafka.admin import AdminClient, NewTopic

CONNECTION = {"bootstrap.servers": sys.argv[1]}
TOPICS = [f"topic-{index}" for index in range(10)]
# Several for each broker, so that one response has partitions in different stages of their elections.
PARTITIONS = range(9)
CONSUMER_COUNT = 60
TIMEOUT_SECONDS = 90


def start_consumer(index):
    consumer = Consumer({
        **CONNECTION,
        "group.id": f"group-{index}",
        "group.protocol": "consumer" if index % 3 == 0 else "classic",
        "auto.offset.reset": "earliest",
    })
    consumer.subscribe([TOPICS[index % len(TOPICS)]])
    return consumer


def send(producer, value):
    errors = []
    for topic in TOPICS:
        for partition in PARTITIONS:
            producer.produce(topic, value, partition=partition, on_delivery=lambda error, _: errors.append(error))
    assert producer.flush(TIMEOUT_SECONDS) == 0, "The producer timed out"
    assert not any(errors), errors


def receive(consumers, value):
    missing = {(index, partition) for index in range(CONSUMER_COUNT) for partition in PARTITIONS}
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while missing:
        assert time.monotonic() < deadline, f"Stalled (consumer, partition): {sorted(missing)}"
        for index, consumer in enumerate(consumers):
            for message in consumer.consume(100, 0.001):
                if message.error() is None and message.value() == value:
                    missing.discard((index, message.partition()))


def main():
    admin = AdminClient(CONNECTION)
    for created in admin.create_topics([NewTopic(topic, len(PARTITIONS), 3) for topic in TOPICS]).values():
        created.result(TIMEOUT_SECONDS)
    producer = Producer(CONNECTION)
    consumers = [start_consumer(index) for index in range(CONSUMER_COUNT)]
    for line in sys.stdin:
        try:
            send(producer, line.encode())
            receive(consumers, line.encode())
        except AssertionError as error:
            line = f"{error}\n"
        print(line, end="", flush=True)


main()
