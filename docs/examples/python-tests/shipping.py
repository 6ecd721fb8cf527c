from threading import Event

from confluent_kafka import Consumer, Producer
from confluent_kafka.admin import AdminClient, NewTopic


def declare_topics(servers: str) -> None:
    admin = AdminClient({"bootstrap.servers": servers})
    topics = [NewTopic("orders", 1), NewTopic("shipments", 1, config={"max.message.bytes": "1000"})]
    for creation in admin.create_topics(topics).values():
        creation.result()


def ship_orders(servers: str, stopping: Event) -> None:
    producer = Producer({"bootstrap.servers": servers})
    consumer = Consumer({"bootstrap.servers": servers, "group.id": "shipping"})
    consumer.subscribe(["orders"])
    while not stopping.is_set():
        order = consumer.poll(0.1)
        if order is not None and not order.error():
            producer.produce("shipments", order.value())
            producer.flush()
    consumer.close()
