"""Follows the commands of driver.ts with librdkafka on its defaults. Argument: the bootstrap servers."""
import json
import os
import sys
import threading
import time

from confluent_kafka import Consumer, Producer, TopicPartition

LABEL_SIZE_BYTES_MAX = 32
# Without it, one consumer of an endless backlog would take a whole core.
HANDLER_SECONDS = 0.05

producers = {}


def report(command, kind, **fields):
    os.write(1, (json.dumps({"clientId": command["clientId"], "kind": kind, **fields}) + "\n").encode())


def settings_of(command):
    return {"bootstrap.servers": sys.argv[1], "client.id": command["clientId"], "log_level": 0}


def in_background(command, work):
    def run():
        try:
            while True:
                work()
        except Exception as error:
            report(command, "crashed", error=repr(error))

    threading.Thread(target=run, daemon=True).start()


def start_producer(command):
    producer = Producer(settings_of(command) | {"acks": command["acks"], "enable.idempotence": command["isIdempotent"]})
    in_background(command, lambda: producer.poll(1))
    return producer


def send(command):
    if command["clientId"] not in producers:
        producers[command["clientId"]] = start_producer(command)
    start = time.monotonic()

    def on_delivery(error, _):
        took_ms = 1000 * (time.monotonic() - start)
        report(command, "sent", label=command["label"], tookMs=took_ms, error=None if error is None else str(error))

    value = command["label"].ljust(command["sizeBytes"])
    producers[command["clientId"]].produce(command["topic"], value, partition=command["partition"], on_delivery=on_delivery)


def consume(command):
    consumer = Consumer(settings_of(command) | {"group.id": command["clientId"], "auto.offset.reset": "earliest"})
    consumer.subscribe(command["topics"], on_assign=lambda *_: report(command, "joined"))
    rewind_at = command["rewindAt"]

    def poll():
        message = consumer.poll(1)
        if message is None:
            return
        if message.error():
            report(command, "crashed", error=str(message.error()))
            return
        topic, partition = message.topic(), message.partition()
        label = message.value()[:LABEL_SIZE_BYTES_MAX].decode().rstrip()
        report(command, "read", label=label, topic=topic, partition=partition)
        if rewind_at is not None and topic == rewind_at["topic"]:
            time.sleep(HANDLER_SECONDS)
            if message.offset() == rewind_at["offset"]:
                consumer.seek(TopicPartition(topic, partition, 0))

    in_background(command, poll)


for line in sys.stdin:
    received = json.loads(line)
    {"send": send, "consume": consume}[received["kind"]](received)
os._exit(0)
