"""Follows the commands that tests/chaos/rivals/clients.ts describes. Argument: bootstrap.

Each instance is a child process that exits without destroying its producer, because librdkafka can corrupt its heap when
a fenced producer is destroyed with requests in flight.
"""
import contextlib
import itertools
import os
import queue
import sys
import threading

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition

BOOTSTRAP = sys.argv[1]
PARTITIONS = 3
ABORT_EVERY = 5

names = {}
pipes = {}
producers = []


def report(name, event, detail=""):
    os.write(1, f"{name} {event} {detail}\n".encode())


def produce(name, commands, topic, transactional_id):
    producer = Producer({"bootstrap.servers": BOOTSTRAP, "transactional.id": transactional_id})
    producers.append(producer)
    producer.init_transactions()
    # Otherwise the first record waits up to a second for the client to look up its topic.
    producer.list_topics(topic)
    for number in itertools.count(1):
        if not commands.empty():
            return
        producer.begin_transaction()
        for partition in range(PARTITIONS):
            producer.produce(topic, f"{name}/{number}", partition=partition)
        if number % ABORT_EVERY == 0:
            producer.flush()
            producer.abort_transaction()
        else:
            report(name, "committing", number)
            producer.commit_transaction()
            report(name, "committed", number)


def join(name, commands, topic, group, protocol, instance_id=None):
    settings = {"bootstrap.servers": BOOTSTRAP, "group.id": group, "group.protocol": protocol, "enable.auto.commit": False}
    consumer = Consumer(settings | ({"group.instance.id": instance_id} if instance_id else {}))
    try:
        # With a callback, the client does not rejoin before the next poll.
        consumer.subscribe([topic], on_assign=lambda *_: None, on_revoke=lambda *_: None)
        while not consumer.assignment():
            message = consumer.poll(0.02)
            if message is not None and message.error():
                raise KafkaException(message.error())
        report(name, "assigned")
        while (command := commands.get())[0] == "commit":
            try:
                [result] = consumer.commit(offsets=[TopicPartition(topic, 0, int(command[1]))], asynchronous=False)
                if result.error:
                    raise KafkaException(result.error)
                report(name, "accepted")
            except KafkaException as error:
                report(name, "refused", error.args[0].name())
    finally:
        consumer.close()


def run(name, pipe, action, arguments):
    commands = queue.Queue()

    def receive():
        for line in os.fdopen(pipe):
            commands.put(line.split())
        os._exit(0)

    threading.Thread(target=receive).start()
    try:
        action(name, commands, *arguments)
        report(name, "ended", "stopped")
    except KafkaException as error:
        report(name, "ended", error.args[0].name())
    except Exception as error:
        report(name, "ended", repr(error))
    os._exit(0)


def forget_ended():
    for pid, name in list(names.items()):
        if os.waitpid(pid, os.WNOHANG)[0] == pid:
            os.close(pipes.pop(name))
            del names[pid]


for line in sys.stdin:
    name, verb, *arguments = line.split()
    if action := {"produce": produce, "join": join}.get(verb):
        forget_ended()
        pipe, pipes[name] = os.pipe()
        if (pid := os.fork()) == 0:
            for each in pipes.values():
                os.close(each)
            run(name, pipe, action, arguments)
        names[pid] = name
        os.close(pipe)
    elif name in pipes:
        with contextlib.suppress(BrokenPipeError):
            os.write(pipes[name], f"{verb} {' '.join(arguments)}\n".encode())
