"""The options and every test control, against a real broker."""

import json
import subprocess
from datetime import timedelta
from pathlib import Path
from urllib.request import urlopen

import pytest
from confluent_kafka import Consumer, Producer
from kafka import KafkaConsumer, KafkaProducer

from pyralog import Broker, ControlError, PyralogError


def produce(broker: Broker, *values: bytes, codec: str = "none") -> list[int]:
    """Returns the offsets of the records."""
    offsets = []
    producer = Producer({"bootstrap.servers": broker.bootstrap_servers, "compression.type": codec})
    for value in values:
        producer.produce("orders", value, b"key", on_delivery=lambda _, sent: offsets.append(sent.offset()))
    assert producer.flush(30) == 0
    return offsets


def cli(broker: Broker, *args: str) -> str:
    return subprocess.check_output(["pyralog", *args, "-b", broker.bootstrap_servers], text=True)


@pytest.mark.parametrize("turn", [1, 2])
def test_each_test_begins_without_the_state_of_the_last(pyralog_broker: Broker, turn: int) -> None:
    assert pyralog_broker.faults() == []
    assert produce(pyralog_broker, b"first") == [0]
    pyralog_broker.fault(api="Produce", silence=True)


def test_time(pyralog_broker: Broker) -> None:
    pyralog_broker.freeze()
    before = pyralog_broker.now()
    for duration in [1.5, timedelta(minutes=1), "7d"]:
        pyralog_broker.advance(duration)
    assert pyralog_broker.now() - before == timedelta(days=7, seconds=61.5)
    pyralog_broker.resume()


def test_a_negative_duration_is_reported_in_seconds(pyralog_broker: Broker) -> None:
    with pytest.raises(ControlError, match=r"^timeout: -1\.5: expected 0 or more seconds"):
        pyralog_broker.wait_for_records("orders", timeout=-1.5)
    with pytest.raises(ControlError, match=r"^duration: -60: expected 0 or more seconds"):
        pyralog_broker.advance(timedelta(minutes=-1))


def test_snapshots_and_recordings(pyralog_broker: Broker) -> None:
    produce(pyralog_broker, b"first")
    pyralog_broker.snapshot("one order")
    assert pyralog_broker.snapshots() == ["one order"]
    pyralog_broker.record()
    assert produce(pyralog_broker, b"second") == [1]
    recording = pyralog_broker.recorded()
    pyralog_broker.restore("one order")
    replay = pyralog_broker.replay(recording, strict=True)
    assert (replay.requests, replay.differences) == (sum("request" in line for line in recording), [])
    assert produce(pyralog_broker, b"third") == [2]


def test_faults_and_rejected_controls(pyralog_broker: Broker) -> None:
    fault = pyralog_broker.fault(api=["Produce"], client_id="rdkafka", delay=0.01, throttle="1ms", times=1)
    with pytest.raises(ControlError, match="timed out after 10 ms"):
        pyralog_broker.wait_for_fault(fault, timeout=0.01)
    produce(pyralog_broker, b"first")
    pyralog_broker.wait_for_fault(fault)
    assert [(one.id, one.hits, one.is_over) for one in pyralog_broker.faults()] == [(fault, 1, True)]
    pyralog_broker.remove_fault(fault)
    with pytest.raises(ControlError, match=f"there is no fault {fault}"):
        pyralog_broker.remove_fault(fault)
    with pytest.raises(PyralogError, match="pass registry=True"):
        _ = pyralog_broker.registry_url


@pytest.mark.slow
def test_kafka_python_sends_once_though_a_response_is_lost(pyralog_broker: Broker) -> None:
    servers = pyralog_broker.bootstrap_servers
    pyralog_broker.fault(api="Produce", lose_answer=True, times=1)
    producer = KafkaProducer(bootstrap_servers=servers, enable_idempotence=True)
    producer.send("orders", b"two shirts").get(timeout=30)
    producer.close()
    assert pyralog_broker.faults()[0].hits == 1
    consumer = KafkaConsumer(
        "orders", bootstrap_servers=servers, auto_offset_reset="earliest", consumer_timeout_ms=2000
    )
    assert [record.value for record in consumer] == [b"two shirts"]
    consumer.close()


@pytest.mark.slow
@pytest.mark.pyralog(
    nodes=3, seed=[{"topic": "orders", "replicas": 3}], config={"admin.token": "geheim-ü"}, registry=True
)
def test_a_cluster_with_a_token_survives_a_stopped_node(pyralog_broker: Broker) -> None:
    assert [node.node_id for node in pyralog_broker.nodes] == [0, 1, 2]
    pyralog_broker.stop_node(0)
    assert produce(pyralog_broker, b"first") == [0]
    pyralog_broker.start_node(0)
    consumer = Consumer({"bootstrap.servers": pyralog_broker.bootstrap_servers, "group.id": "shipping"})
    consumer.subscribe(["orders"])
    while not consumer.assignment():
        consumer.poll(0.05)
    pyralog_broker.wait_for_stable_group("shipping", members=1)
    consumer.close()
    with urlopen(f"{pyralog_broker.nodes[0].registry_url}/subjects") as response:
        assert json.load(response) == []


def test_the_wheel_has_every_codec_and_optional_part(tmp_path: Path) -> None:
    (tmp_path / "faults.yaml").write_text("- { api: Fetch, delay: 1ms }\n")
    seed = [
        {"topic": "orders", "configs": {"cleanup.policy": "compact,delete", "compression.type": "zstd"}},
        {"subject": "avro", "schema": '"int"'},
        {"subject": "json", "schemaType": "JSON", "schema": {"type": "string", "pattern": "a+"}},
        {"subject": "proto", "schemaType": "PROTOBUF", "schema": 'syntax = "proto3"; message A {}'},
    ]
    args = ["--faults", str(tmp_path / "faults.yaml")]
    with Broker(seed=seed, registry=True, rest=True, data_dir=tmp_path / "data", args=args) as broker:
        codecs = ["gzip", "snappy", "lz4", "zstd"]
        for offset, codec in enumerate(codecs):
            assert produce(broker, codec.encode() * 100, codec=codec) == [offset]
        broker.apply_retention("orders")
        assert broker.compact("orders") == "Compacted topic orders"
        assert cli(broker, "consume", "orders", "-e", "-f", "%v") == "zstd" * 100
        with urlopen(f"{broker.registry_url}/subjects") as response:
            assert json.load(response) == ["avro", "json", "proto"]
        with urlopen(f"{broker.rest_url}/topics") as response:
            assert "orders" in json.load(response)
    assert (tmp_path / "data" / "identity").exists()


@pytest.mark.slow
def test_the_command_creates_certificates_and_passes_on_its_exit_code(tmp_path: Path) -> None:
    subprocess.run(["pyralog", "certificates", str(tmp_path / "tls")], check=True)
    assert any("BEGIN CERTIFICATE" in path.read_text("latin1") for path in (tmp_path / "tls").iterdir())
    assert subprocess.run(["pyralog", "no-such-command"]).returncode == 1
