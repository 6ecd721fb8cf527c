"""Cases for kafka-python: `client.py BOOTSTRAP TOPIC_PREFIX`.

Prints `ok NAME` or `not ok NAME: REASON` for each case and `end` last; the runner counts.
"""
import logging
import sys
import threading
import time
import traceback

from kafka import KafkaAdminClient, KafkaConsumer, KafkaProducer, TopicPartition
from kafka.admin import ConfigResource, ConfigResourceType
from kafka.errors import (
    GroupIdNotFoundError,
    InvalidPartitionsError,
    KafkaError,
    MessageSizeTooLargeError,
    NonEmptyGroupError,
    TopicAlreadyExistsError,
    UnknownTopicOrPartitionError,
)
from kafka.structs import OffsetAndMetadata

BOOTSTRAP, PREFIX = sys.argv[1], sys.argv[2]
logging.disable(logging.CRITICAL)
ADMIN = KafkaAdminClient(bootstrap_servers=BOOTSTRAP)
CASES = []


def case(function):
    CASES.append(function)
    return function


def create(name, partitions=1, **configs):
    topic = f"{PREFIX}-{name}"
    settings = {key.replace("_", "."): value for key, value in configs.items()}
    options = {"num_partitions": partitions, "replication_factor": 1, "configs": settings}
    ADMIN.create_topics({topic: options}, wait_for_metadata=True)
    return topic


def send(topic, values, partition=0, **settings):
    """Produces values and returns the offsets that were acknowledged, in order."""
    producer = KafkaProducer(bootstrap_servers=BOOTSTRAP, **{"acks": "all", **settings})
    try:
        futures = [producer.send(topic, value=value, key=b"key", partition=partition) for value in values]
        producer.flush(30)
        return [future.get(30).offset for future in futures]
    finally:
        producer.close()


def reader(group=None, topics=(), **settings):
    return KafkaConsumer(*topics, bootstrap_servers=BOOTSTRAP, group_id=group, **{
        "auto_offset_reset": "earliest",
        "enable_auto_commit": False,
        "session_timeout_ms": 10_000,
        "heartbeat_interval_ms": 300,
        "metadata_max_age_ms": 1_000,
        **settings,
    })


def take(consumer, count):
    messages = []
    end_at = time.monotonic() + 30
    while len(messages) < count:
        assert time.monotonic() < end_at, f"{len(messages)} of {count} records"
        # If a poll times out while kafka-python 3.0 rejoins for new metadata, the client never finishes that join.
        for batch in consumer.poll(10_000).values():
            messages += batch
    return messages


def read(topic, count, offset=0, partition=0):
    consumer = reader()
    try:
        place = TopicPartition(topic, partition)
        consumer.assign([place])
        consumer.seek(place, offset)
        return take(consumer, count)
    finally:
        consumer.close()


def until(what, holds, timeout_s=30.0):
    """Waits for `holds`; errors count as false, since Kafka's metadata lags behind its answers."""
    end_at = time.monotonic() + timeout_s
    while True:
        error = ""
        try:
            if holds():
                return
        except KafkaError as raised:
            error = f" ({raised})"
        assert time.monotonic() < end_at, f"not within {timeout_s} s: {what() if callable(what) else what}{error}"
        time.sleep(0.05)


def refused(kind, call):
    try:
        call()
    except kind:
        return
    raise AssertionError(f"no {kind.__name__}")


def values(count, prefix=b"value"):
    return [prefix + b"-%d" % at for at in range(count)]


class Member:
    """A consumer of a group on its own thread."""

    def __init__(self, group, topic, **settings):
        self.consumer = reader(group, [topic], enable_auto_commit=True, **settings)
        self.messages, self.owned, self.failed = [], [], None
        self._stop = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def _run(self):
        try:
            while not self._stop.is_set():
                # A join must complete within one poll, so the timeout is longer without partitions.
                for batch in self.consumer.poll(100 if self.owned else 3_000).values():
                    self.messages += batch
                self.owned = sorted(place.partition for place in self.consumer.assignment())
            self.consumer.close()
        except Exception as error:
            self.failed = error

    def state(self):
        places = [(message.partition, message.offset) for message in self.messages]
        return f"{len(places)} records {places}, owns {self.owned}, failed with {self.failed!r}"

    def stop(self):
        """Commits, leaves the group, ends."""
        self._stop.set()
        self._thread.join(20)
        assert not self._thread.is_alive(), "the member does not end"
        assert self.failed is None, self.failed


def codec_case(codec):
    def run():
        topic = create(f"codec-{codec}")
        sent = values(1_000)
        assert send(topic, sent, compression_type=codec, linger_ms=5) == list(range(1_000))
        assert [message.value for message in read(topic, 1_000)] == sent

    run.__doc__ = f"producer and consumer with {codec}"
    return run


for name in (None, "gzip", "snappy", "lz4", "zstd"):
    case(codec_case(name))


@case
def weak_acks():
    """acks 0 and 1, and an idempotent producer"""
    topic = create("acks")
    send(topic, [b"one"], acks=1)
    send(topic, [b"zero"], acks=0)
    send(topic, values(200), enable_idempotence=True)
    got = [message.value for message in read(topic, 202)]
    assert sorted(got) == sorted([b"one", b"zero", *values(200)])
    assert [value for value in got if value.startswith(b"value")] == values(200)


@case
def shapes():
    """null keys and values, headers, timestamps"""
    topic = create("shapes")
    producer = KafkaProducer(bootstrap_servers=BOOTSTRAP, acks="all")
    producer.send(topic, value=None, key=b"k", timestamp_ms=1_700_000_000_001).get(30)
    producer.send(topic, value=b"", key=None, headers=[("a", b"1"), ("a", b"2")]).get(30)
    producer.close()
    first, second = read(topic, 2)
    assert (first.key, first.value, first.timestamp) == (b"k", None, 1_700_000_000_001), first
    assert (second.key, second.value, list(second.headers)) == (None, b"", [("a", b"1"), ("a", b"2")]), second


@case
def positions():
    """offsets: beginning, end, for times; seek and position"""
    topic = create("positions")
    place = TopicPartition(topic, 0)
    producer = KafkaProducer(bootstrap_servers=BOOTSTRAP, acks="all")
    for at in range(20):
        producer.send(topic, value=b"%d" % at, timestamp_ms=1_700_000_000_000 + at * 1_000)
    producer.close()
    consumer = reader()
    consumer.assign([place])
    assert consumer.beginning_offsets([place]) == {place: 0}
    assert consumer.end_offsets([place]) == {place: 20}
    assert consumer.offsets_for_times({place: 1_700_000_006_500})[place].offset == 7
    assert consumer.offsets_for_times({place: 1_900_000_000_000})[place] is None
    consumer.seek(place, 12)
    assert take(consumer, 1)[0].offset == 12
    consumer.seek_to_beginning(place)
    assert consumer.position(place) == 0
    consumer.close()


@case
def too_large():
    """a record above max.message.bytes is refused"""
    topic = create("large", max_message_bytes="2000")
    refused(MessageSizeTooLargeError, lambda: send(topic, [b"x" * 5_000]))
    send(topic, [b"x" * 500])


@case
def topics():
    """topics: created, listed, described, created twice, deleted"""
    topic = create("topics", partitions=3)
    assert topic in ADMIN.list_topics()
    [described] = ADMIN.describe_topics([topic])
    assert len(described["partitions"]) == 3, described
    refused(TopicAlreadyExistsError, lambda: create("topics"))
    ADMIN.delete_topics([topic])
    until("gone", lambda: topic not in ADMIN.list_topics())
    refused(UnknownTopicOrPartitionError, lambda: ADMIN.delete_topics([topic]))


@case
def grows():
    """create_partitions: more, not fewer"""
    topic = create("grows")
    ADMIN.create_partitions({topic: 3})
    until("three", lambda: len(ADMIN.describe_topics([topic])[0]["partitions"]) == 3)
    refused(InvalidPartitionsError, lambda: ADMIN.create_partitions({topic: 2}))


@case
def configs():
    """describe_configs and alter_configs of a topic"""
    topic = create("configs", retention_ms="1000000")
    resource = ConfigResource(ConfigResourceType.TOPIC, topic)

    def value(key):
        described = ADMIN.describe_configs([resource], config_filter="all")
        return find_value(described, key)

    assert value("retention.ms") == "1000000", value("retention.ms")
    assert value("segment.bytes") == "1073741824"
    change = ConfigResource(ConfigResourceType.TOPIC, topic, {"retention.ms": "2000000"})
    ADMIN.alter_configs([change])
    until("changed", lambda: value("retention.ms") == "2000000")


def find_value(described, key):
    """The value of a key, however deep the answer nests it."""
    if isinstance(described, dict):
        if described.get("name") == key or described.get("config_name") == key:
            return described.get("value", described.get("config_value"))
        if key in described:
            inner = described[key]
            return inner.get("value") if isinstance(inner, dict) else inner
        children = described.values()
    elif isinstance(described, (list, tuple)):
        children = described
    else:
        return None
    for child in children:
        found = find_value(child, key)
        if found is not None:
            return found
    return None


@case
def deletes_records():
    """delete_records moves the beginning"""
    topic = create("delete-records")
    send(topic, values(20))
    place = TopicPartition(topic, 0)
    ADMIN.delete_records({place: 8})
    consumer = reader()
    consumer.assign([place])
    assert consumer.beginning_offsets([place]) == {place: 8}
    consumer.close()
    assert read(topic, 1, offset=8)[0].value == b"value-8"


@case
def group_resumes():
    """group: commit with metadata, committed, and going on there"""
    topic = create("resumes")
    place = TopicPartition(topic, 0)
    send(topic, values(30))
    consumer = reader(topic, [topic])
    assert [message.offset for message in take(consumer, 30)] == list(range(30))
    assert consumer.committed(place) is None
    consumer.commit({place: OffsetAndMetadata(12, "twelve", -1)})
    assert consumer.committed(place) == 12
    assert consumer.committed(place, metadata=True).metadata == "twelve"
    consumer.close(autocommit=False)
    consumer = reader(topic, [topic])
    assert take(consumer, 1)[0].offset == 12
    consumer.commit()
    heard = []
    consumer.commit_async({place: OffsetAndMetadata(20, "", -1)}, lambda _, answer: heard.append(answer))
    until("the callback", lambda: consumer.poll(50) is not None and heard)
    assert not isinstance(heard[0], Exception), heard
    assert consumer.committed(place) == 20
    consumer.close(autocommit=False)


@case
def group_shares():
    """group: a second member takes two of four partitions and gives them back, every record once"""
    topic = create("shares", partitions=4)
    first = Member(topic, topic)
    until("four", lambda: len(first.owned) == 4)
    second = Member(topic, topic)
    until(lambda: f"{first.owned} {second.owned}", lambda: (len(first.owned), len(second.owned)) == (2, 2))
    assert sorted(first.owned + second.owned) == [0, 1, 2, 3]
    for partition in range(4):
        send(topic, values(25), partition)
    until("100 records", lambda: len(first.messages) + len(second.messages) >= 100)
    assert len(second.messages) == 50, len(second.messages)
    second.stop()
    until("four again", lambda: len(first.owned) == 4)
    for partition in range(4):
        send(topic, values(5), partition)
    until("20 more", lambda: len(first.messages) + len(second.messages) >= 120)
    first.stop()
    places = [(m.partition, m.offset) for m in first.messages + second.messages]
    assert len(places) == len(set(places)) == 120, (len(places), len(set(places)))


@case
def static_member():
    """group: a static member that comes back gets what it had"""
    topic = create("static", partitions=4)
    one = Member(topic, topic, group_instance_id="one", session_timeout_ms=30_000)
    two = Member(topic, topic, group_instance_id="two", session_timeout_ms=30_000)
    until("two and two", lambda: (len(one.owned), len(two.owned)) == (2, 2))
    owned = two.owned
    two.stop()
    again = Member(topic, topic, group_instance_id="two", session_timeout_ms=30_000)
    until("two again", lambda: len(again.owned) == 2)
    assert again.owned == owned and len(one.owned) == 2, (again.owned, owned, one.owned)
    one.stop()
    again.stop()


@case
def group_admin():
    """groups: listed, described, offsets changed, refused while in use, deleted"""
    topic = create("group-admin", partitions=2)
    for partition in range(2):
        send(topic, values(10), partition)
    member = Member(topic, topic)
    until(member.state, lambda: len(member.messages) == 20)
    until("stable", lambda: ADMIN.describe_groups([topic])[topic]["group_state"] == "Stable")
    described = ADMIN.describe_groups([topic])[topic]
    assert described["protocol_type"] == "consumer" and len(described["members"]) == 1, described
    assert any(group["group_id"] == topic for group in ADMIN.list_groups())
    assert ADMIN.delete_groups([topic])[topic] in (NonEmptyGroupError, NonEmptyGroupError.__name__)
    member.stop()
    offsets = ADMIN.list_group_offsets({topic: None})[topic]
    assert {place.partition: at.offset for place, at in offsets.items()} == {0: 10, 1: 10}, offsets
    place = TopicPartition(topic, 0)
    ADMIN.alter_group_offsets(topic, {place: OffsetAndMetadata(4, "", -1)})
    assert ADMIN.list_group_offsets({topic: [place]})[topic][place].offset == 4
    consumer = reader(topic, [topic])
    assert sorted(message.offset for message in take(consumer, 6)) == [4, 5, 6, 7, 8, 9]
    consumer.close(autocommit=False)
    ADMIN.delete_groups([topic])
    until("gone", lambda: all(group["group_id"] != topic for group in ADMIN.list_groups()))
    assert ADMIN.delete_groups([topic])[topic] in (GroupIdNotFoundError, GroupIdNotFoundError.__name__)


@case
def auto_create():
    """a missing topic is created by producing to it"""
    topic = f"{PREFIX}-auto"
    producer = KafkaProducer(bootstrap_servers=BOOTSTRAP, acks="all")
    producer.send(topic, value=b"v").get(30)
    producer.close()
    assert read(topic, 1)[0].value == b"v"


def run_case(function):
    """Runs a case, and repeats a group case with other names after a timeout. Members of this client sometimes stall
    after two joins in a row: with three programs at once in one of six runs on Kafka 4.3.1, and in two of six here."""
    global PREFIX
    try:
        function()
    except AssertionError as error:
        if not (function.__doc__.startswith("group") and str(error).startswith("not within")):
            raise
        print(f"again {function.__doc__}: {error}", flush=True)
        PREFIX = f"{PREFIX}-again"
        function()


def main():
    for function in CASES:
        name = (function.__doc__ or function.__name__).replace(": ", ", ")
        try:
            run_case(function)
            print(f"ok {name}", flush=True)
        except Exception as error:  # every failure is a verdict, not an end
            trace = [frame for frame in traceback.extract_tb(error.__traceback__) if frame.filename == __file__][-1]
            words = f"{type(error).__name__} {error}".replace("\n", " ")
            print(f"not ok {name}: line {trace.lineno}: {words}", flush=True)
    print("end")


main()
