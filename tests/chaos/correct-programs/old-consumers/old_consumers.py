"""Consumers of kafka-python 2.0, as audience.ts describes them."""
import os
import sys
import threading
import traceback

from kafka import KafkaConsumer

BOOTSTRAP, TOPIC, *NAMES = sys.argv[1:]


def consume(name):
    try:
        consumer = KafkaConsumer(
            TOPIC,
            bootstrap_servers=BOOTSTRAP.split(","),
            client_id=name,
            group_id=name,
            auto_offset_reset="earliest",
            metadata_max_age_ms=1000,
        )
        while True:
            lines = [f"read {name} {record.value.decode()}" for batch in consumer.poll(100).values() for record in batch]
            watermarks = {consumer.highwater(partition) for partition in consumer.assignment()} - {None}
            lines += [f"watermark {watermark}" for watermark in watermarks]
            for line in lines:
                os.write(1, f"{line}\n".encode())
    except Exception:
        traceback.print_exc()
        os._exit(1)


for each in NAMES:
    threading.Thread(target=consume, args=[each], daemon=True).start()
sys.stdin.read()
os._exit(0)
