"""Prints the seconds of one pair of runs as JSON: with the kit's calls, and with clients that stay open.

The third number is the time in which those clients connect and join.
"""

import json
import sys
import time
from contextlib import ExitStack, closing
from threading import Event, Thread

from confluent_kafka import Consumer, Producer

from pyralog import Broker

TESTS = int(sys.argv[1])


def connect(stack, broker, group, topic):
    servers = {"bootstrap.servers": broker.bootstrap_servers}
    consumer = Consumer({**servers, "group.id": group, "auto.offset.reset": "earliest"})
    stack.enter_context(closing(consumer)).subscribe([topic])
    return Producer(servers), consumer


def start_application(stack):
    broker = stack.enter_context(
        Broker(live_clients=True, seed=[{"topic": "orders"}, {"topic": "shipments"}])
    )
    producer, consumer = connect(stack, broker, "shipping", "orders")
    stopping = Event()

    def ship():
        while not stopping.is_set():
            if order := consumer.poll(0.1):
                producer.produce("shipments", order.value())
                producer.flush()

    thread = Thread(target=ship)
    thread.start()
    stack.callback(thread.join)
    stack.callback(stopping.set)
    broker.wait_for_stable_group("shipping")
    return broker


def with_calls(broker):
    def test(order):
        broker.reset()
        broker.send("orders", order)
        assert [record.value for record in broker.wait_for_records("shipments")] == [order]

    return test


def with_clients(stack, broker):
    producer, consumer = connect(stack, broker, "check", "shipments")
    broker.wait_for_stable_group("check")

    def test(order):
        broker.reset()
        producer.produce("orders", order)
        producer.flush()
        assert consumer.poll(30).value().decode() == order

    return test


def measure_pair():
    """The two kinds of test take turns, so that other load on the machine affects both alike."""
    with ExitStack() as stack:
        first, second = start_application(stack), start_application(stack)
        start = time.perf_counter()
        tests = [with_calls(first), with_clients(stack, second)]
        seconds = [0.0, 0.0, time.perf_counter() - start]
        for test in tests:
            test("the clients connect")
        for number in range(TESTS):
            for index in (number % 2, 1 - number % 2):
                start = time.perf_counter()
                tests[index](f"order {number}")
                seconds[index] += time.perf_counter() - start
        return seconds


print(json.dumps(measure_pair()))
