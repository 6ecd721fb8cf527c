"""Cases for kafka-python 2.0 with a pinned `api_version`: `client.py BOOTSTRAP TOPIC_PREFIX`.

Prints `ok NAME` or `not ok NAME: REASON` for each case and `end` last; the runner counts.
"""
import sys
import time

from kafka import KafkaAdminClient, KafkaConsumer, KafkaProducer
from kafka.admin import ConfigResource, ConfigResourceType, NewTopic

BOOTSTRAP, PREFIX = sys.argv[1], sys.argv[2]
# Record format 0 with Produce and Fetch v1, format 1 with v2, format 1 with Fetch v3, and format 2.
FORMAT_0, FORMAT_1, LIMITED_FETCH, FORMAT_2 = (0, 9), (0, 10), (0, 10, 1), (2, 1)
CODECS = [None, "gzip", "snappy", "lz4"]
TIMESTAMP = int(time.time() * 1000) - 5000
ADMIN = KafkaAdminClient(bootstrap_servers=BOOTSTRAP, api_version=(0, 11))


def same(actual, expected):
    assert actual == expected, f"{actual!r} instead of {expected!r}"


def wait_until(is_done):
    deadline = time.monotonic() + 30
    while not is_done():
        assert time.monotonic() < deadline, "not within 30 s"
        time.sleep(0.02)


def send(topic, version, codec, records):
    producer = KafkaProducer(bootstrap_servers=BOOTSTRAP, api_version=version, compression_type=codec, linger_ms=20)
    try:
        futures = [producer.send(topic, key=key, value=value, timestamp_ms=TIMESTAMP) for key, value in records]
        return [future.get(30).offset for future in futures]
    finally:
        producer.close(5)


def consume(topic, version, count):
    """Joins the topic's group, reads from its offset, and commits."""
    consumer = KafkaConsumer(
        topic,
        bootstrap_servers=BOOTSTRAP,
        api_version=version,
        group_id=topic,
        auto_offset_reset="earliest",
        enable_auto_commit=False,
        fetch_max_wait_ms=50,
    )
    records = []

    def has_all():
        for batch in consumer.poll(100, max_records=count - len(records)).values():
            records.extend(batch)
        return len(records) >= count

    try:
        wait_until(has_all)
        consumer.commit()
    finally:
        consumer.close()
    return records


def round_trip(writer, reader):
    topic = f"{PREFIX}-{'.'.join(map(str, writer))}-{'.'.join(map(str, reader))}"
    ADMIN.create_topics([NewTopic(topic, 1, 1)])
    records, offsets = [], []
    for codec in CODECS:
        some = [(b"key", f"{codec} ".encode() * 100), (None, b""), (b"deleted", None)]
        offsets += send(topic, writer, codec, some)
        records += some
    same(offsets, list(range(len(records))))
    # The second member continues in the middle of a compressed batch.
    read = consume(topic, reader, 4) + consume(topic, reader, len(records) - 4)
    same([(record.key, record.value) for record in read], records)
    same([record.offset for record in read], offsets)
    timestamp = None if reader == FORMAT_0 else -1 if writer == FORMAT_0 else TIMESTAMP
    same({record.timestamp for record in read}, {timestamp})


def manage_topics():
    topic = f"{PREFIX}-managed"
    ADMIN.create_topics([NewTopic(topic, 2, 1, topic_configs={"retention.ms": "5000000"})])
    wait_until(lambda: topic in ADMIN.list_topics())
    same(len(ADMIN.describe_topics([topic])[0]["partitions"]), 2)
    [response] = ADMIN.describe_configs([ConfigResource(ConfigResourceType.TOPIC, topic)])
    same({entry[0]: entry[1] for entry in response.resources[0][4]}["retention.ms"], "5000000")
    ADMIN.delete_topics([topic])
    wait_until(lambda: topic not in ADMIN.list_topics())


def run(name, function, *arguments):
    try:
        function(*arguments)
        print(f"ok {name}", flush=True)
    except Exception as error:  # A failed case must not end the others.
        print(f"not ok {name}: {error!r}", flush=True)


run("creates, describes and deletes a topic", manage_topics)
for pair in [
    (FORMAT_0, FORMAT_0),
    (FORMAT_1, FORMAT_1),
    (FORMAT_0, FORMAT_2),
    (FORMAT_1, FORMAT_2),
    (FORMAT_2, FORMAT_0),
    (FORMAT_2, LIMITED_FETCH),
]:
    run(f"each codec from api_version {pair[0]} to a group with {pair[1]}", round_trip, *pair)
print("end")
