"""Transactional producers that commit offsets in a loop, for tests/bench/failover/restarts.ts.

Arguments: BOOTSTRAP TOPIC COUNT. Each commit prints the number of its loop. It runs until its stdin ends.
"""
import os
import sys
import threading
import time

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition

BOOTSTRAP, TOPIC, COUNT = sys.argv[1:]
# A loop that sends offsets while their coordinator hands over is told so, and does not hang. So most pause for longer.
PAUSES_SECONDS = (0.3, 2, 3, 4, 5)


def loop(number):
    name = f"offsets-{number}"
    consumer = Consumer({"bootstrap.servers": BOOTSTRAP, "group.id": name})
    group = consumer.consumer_group_metadata()
    consumer.close()
    producer = None
    # librdkafka can corrupt its heap when a failed producer is destroyed with requests in flight.
    failed = []
    while True:
        try:
            if producer is None:
                producer = Producer({"bootstrap.servers": BOOTSTRAP, "transactional.id": name})
                producer.init_transactions()
            producer.begin_transaction()
            # Every other loop sends offsets twice, of which only the first are verified with the coordinator.
            for offset in range(1 + number % 2):
                producer.send_offsets_to_transaction([TopicPartition(TOPIC, 0, offset)], group)
            producer.produce(TOPIC, name)
            producer.commit_transaction()
            os.write(1, b"%d\n" % number)
        except KafkaException as error:
            print(name, error, file=sys.stderr)
            failed.append(producer)
            producer = None
        time.sleep(PAUSES_SECONDS[number % len(PAUSES_SECONDS)])


for each in range(int(COUNT)):
    threading.Thread(target=loop, args=(each,), daemon=True).start()
sys.stdin.read()
os._exit(0)
