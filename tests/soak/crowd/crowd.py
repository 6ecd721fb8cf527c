"""librdkafka clients with default settings. clients.ts describes the commands and events."""

import os
import sys
from concurrent.futures import ThreadPoolExecutor

from confluent_kafka import Consumer, Producer


class Client:
    def __init__(self, name, bootstrap, protocol, topic):
        self.name = name
        self.topic = topic
        self.thread = ThreadPoolExecutor(1)
        self.settings = {"bootstrap.servers": bootstrap, "client.id": name, "error_cb": self.fail}
        if protocol == "SSL":
            self.settings.update({"security.protocol": "SSL", "ssl.ca.location": sys.argv[1]})

    def run(self, command, args):
        try:
            if command == "consume":
                self.consume()
            elif command == "produce":
                self.producer = Producer(self.settings)
                self.producer.list_topics(self.topic)
                self.report("ready")
            else:
                self.send(*map(int, args))
        except Exception as error:
            self.fail(error)

    def consume(self):
        consumer = Consumer({**self.settings, "group.id": self.name, "auto.offset.reset": "earliest"})
        consumer.subscribe([self.topic], on_assign=lambda *_: self.report("ready"))
        while True:
            self.count(consumer.consume(500, 1))

    def send(self, first_key, count, size):
        delivered = []
        for key in range(first_key, first_key + count):
            self.producer.produce(self.topic, bytes(size), str(key), on_delivery=lambda _, one: delivered.append(one))
        self.producer.flush()
        self.count(delivered)

    def count(self, messages):
        for message in messages:
            if message.error():
                raise RuntimeError(message.error())
        if messages:
            self.report(f"handled {len(messages)} {sum(int(one.key()) + len(one) for one in messages)}")

    def fail(self, error):
        self.report(f"failed {error}")

    def report(self, event):
        # One write, so that the lines of threads do not mix.
        os.write(1, f"{self.name} {event}\n".encode())


clients = {}
for line in sys.stdin:
    name, command, *args = line.split()
    if name not in clients:
        clients[name] = Client(name, *args)
    clients[name].thread.submit(clients[name].run, command, args)
os._exit(0)
