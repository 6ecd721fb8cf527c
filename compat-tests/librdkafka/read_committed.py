"""Takes the arguments of ../java/ReadCommitted.java, and prints the same lines."""
import sys

from confluent_kafka import OFFSET_BEGINNING, TopicPartition

from common import ADMIN, consumer, read

known = ADMIN.list_topics(timeout=60).topics
partitions = []
for topic in sys.argv[2].split(","):
    positions = [TopicPartition(topic, index, OFFSET_BEGINNING) for index in known[topic].partitions]
    partitions += positions
    for index, messages in read(positions, 120, auto_offset_reset="earliest").items():
        for message in messages:
            print("record", topic, index, message.offset(), message.key().decode(), message.value().decode())
for group in sys.argv[3].split(","):
    client = consumer(group_id=group)
    for each in client.committed(partitions):
        assert each.error is None, each
        if each.offset >= 0:
            print("offset", each.topic, each.partition, each.offset, group)
    client.close()
