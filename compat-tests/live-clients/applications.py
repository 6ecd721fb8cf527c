"""The applications in Python. They follow the commands that runtimes.ts describes."""

import asyncio
import logging
import os
import queue
import sys
import threading

import aiokafka
import confluent_kafka
import kafka
from kafka.protocol.api_header import ResponseClassRegistry


class Application:
    """Runs the `consume` and `produce` of a subclass, each in a thread."""

    def __init__(self, name, bootstrap, protocol):
        self.name = name
        self.bootstrap = bootstrap
        self.protocol = protocol
        self.group = None if protocol == "none" else name
        self.outbox = queue.Queue()
        self.resume = threading.Semaphore(0)
        self.paused = set()
        for client, work in (("consumer", self.consume), ("producer", self.produce)):
            threading.Thread(target=self.run, args=(client, work), name=name).start()

    def run(self, client, work):
        try:
            result = work()
            if asyncio.iscoroutine(result):
                asyncio.run(result)
        except Exception as error:
            logging.exception("The %s has failed", client)
            self.report("failed", f"{client}: {error!r}")

    def report(self, event, text):
        os.write(1, f"{self.name} {event} {text}\n".encode())

    def handle(self, value):
        self.report("received", value.decode())
        if value.startswith(b"pause") and value not in self.paused:
            self.paused.add(value)
            self.resume.acquire()


class Librdkafka(Application):
    def connection(self):
        return {"bootstrap.servers": self.bootstrap, "logger": logging.getLogger("librdkafka")}

    def consume(self):
        # It requires a group id even if it does not join.
        settings = {**self.connection(), "group.id": self.name}
        if self.group is None:
            consumer = confluent_kafka.Consumer(settings)
            partitions = consumer.list_topics(self.name).topics[self.name].partitions
            consumer.assign([confluent_kafka.TopicPartition(self.name, index) for index in partitions])
        else:
            consumer = confluent_kafka.Consumer({**settings, "group.protocol": self.protocol})
            consumer.subscribe([self.name])
        while True:
            message = consumer.poll(1)
            if message is None:
                continue
            error = message.error()
            if error is None:
                self.handle(message.value())
            elif error.fatal() or error.code() == confluent_kafka.KafkaError._FATAL:
                raise confluent_kafka.KafkaException(error)
            else:
                logging.warning("%s", error)

    def produce(self):
        def check(error, _message):
            if error is not None:
                raise confluent_kafka.KafkaException(error)

        producer = confluent_kafka.Producer(self.connection())
        while True:
            producer.produce(self.name, self.outbox.get(), on_delivery=check)
            producer.flush()


class KafkaPython(Application):
    def connection(self):
        return {"bootstrap_servers": self.bootstrap.split(",")}

    def consume(self):
        consumer = kafka.KafkaConsumer(self.name, group_id=self.group, **self.connection())
        # If its first Metadata request is in flight when it subscribes, it does not ask for the topic, with Kafka too.
        while self.group is None and not consumer.partitions_for_topic(self.name):
            pass
        while True:
            try:
                for message in consumer:
                    self.handle(message.value)
            except kafka.errors.KafkaConnectionError as error:
                # It may raise this while no broker is running, and continues with the next poll.
                logging.warning("%r", error)

    def produce(self):
        producer = kafka.KafkaProducer(**self.connection())
        while True:
            producer.send(self.name, self.outbox.get()).get()


class Aiokafka(KafkaPython):
    async def consume(self):
        async with aiokafka.AIOKafkaConsumer(self.name, group_id=self.group, **self.connection()) as consumer:
            async for message in consumer:
                await asyncio.to_thread(self.handle, message.value)

    async def produce(self):
        async with aiokafka.AIOKafkaProducer(**self.connection()) as producer:
            while True:
                await producer.send_and_wait(self.name, await asyncio.to_thread(self.outbox.get))


LIBRARIES = {"librdkafka": Librdkafka, "kafka-python": KafkaPython, "aiokafka": Aiokafka}


def create_response_classes():
    """kafka-python creates these on first use. If two threads race, it can never parse that response again."""
    for response in list(ResponseClassRegistry._response_class_registry.values()):
        for version in range(response.max_version + 1):
            response[version]


def main():
    create_response_classes()
    logging.basicConfig(level=logging.INFO, format="%(threadName)s %(levelname)s %(name)s %(message)s")
    applications = {}
    for line in sys.stdin:
        name, command, *args = line.split()
        if command == "start":
            library, protocol = args[0].rsplit("-", 1)
            applications[name] = LIBRARIES[library](name, args[1], protocol)
        elif command == "send":
            applications[name].outbox.put(args[0].encode())
        elif command == "resume":
            applications[name].resume.release()
    os._exit(0)


main()
