"""Cases for the serializers of confluent-kafka: client.py SCENARIO_FILE. See schemas.ts for the scenario."""
import base64
import json
import sys
import time

from confluent_kafka import OFFSET_BEGINNING, Consumer, Producer, TopicPartition
from confluent_kafka.schema_registry import Schema, SchemaReference, SchemaRegistryClient, header_schema_id_serializer
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.error import SchemaRegistryError
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, descriptor_pool, json_format, message_factory

with open(sys.argv[1], encoding="utf-8") as file:
    SCENARIO = json.load(file)
RECORDS = SCENARIO["records"]


def new_registry():
    """A client with an empty cache, so that it has to call the registry."""
    return SchemaRegistryClient({"url": SCENARIO["registryUrl"]})


def customer_class(version):
    pool = descriptor_pool.DescriptorPool()
    for proto in descriptor_pb2.FileDescriptorSet.FromString(base64.b64decode(SCENARIO["descriptorSets"][version])).file:
        pool.AddSerializedFile(proto.SerializeToString())
    return message_factory.GetMessageClass(pool.FindMessageTypeByName("shop.Customer"))


def serialize(kind, version, record, settings=None, headers=None):
    registry, topic = new_registry(), SCENARIO["topics"][kind]
    context = SerializationContext(topic, MessageField.VALUE, headers)
    if kind == "PROTOBUF":
        customer = customer_class(version)
        return ProtobufSerializer(customer, registry, settings)(json_format.ParseDict(record, customer()), context)
    schemas, subject = SCENARIO["schemas"][kind], f"{topic}-address"
    registry.register_schema(subject, Schema(schemas["address"], kind))
    schema = Schema(schemas["versions"][version], kind, [SchemaReference(schemas["referenceName"], subject, 1)])
    if kind == "AVRO":
        return AvroSerializer(registry, schema, conf=settings)(record, context)
    return JSONSerializer(schema, registry, conf=settings)(record, context)


def deserialize(kind, topic, value, headers=None):
    context = SerializationContext(topic, MessageField.VALUE, headers)
    if kind == "AVRO":
        return AvroDeserializer(new_registry())(value, context)
    if kind == "JSON":
        return JSONDeserializer(None, schema_registry_client=new_registry())(value, context)
    return json_format.MessageToDict(ProtobufDeserializer(customer_class(1), None, new_registry())(value, context))


def read(kind, topic):
    consumer = Consumer({"bootstrap.servers": SCENARIO["bootstrap"], "group.id": "unused", "enable.auto.commit": False})
    try:
        consumer.assign([TopicPartition(topic, 0, OFFSET_BEGINNING)])
        messages, deadline = [], time.monotonic() + 60
        while len(messages) < len(RECORDS) and time.monotonic() < deadline:
            messages += [message for message in consumer.consume(len(RECORDS), 1) if message.error() is None]
        records = [deserialize(kind, topic, message.value()) for message in messages]
        assert records == RECORDS, f"{topic} has {records}"
    finally:
        consumer.close()


def round_trip(kind):
    """two versions with a reference are registered, written and read"""
    topic, errors = SCENARIO["topics"][kind], []
    producer = Producer({"bootstrap.servers": SCENARIO["bootstrap"]})
    for version, record in enumerate(RECORDS):
        producer.produce(topic, serialize(kind, version, record), on_delivery=lambda error, _: errors.append(error))
    producer.flush(60)
    assert errors == [None] * len(RECORDS), errors
    read(kind, topic)
    assert new_registry().get_versions(f"{topic}-value") == [1, 2]


def incompatible(kind):
    """an incompatible version is rejected"""
    try:
        serialize(kind, 2, {**RECORDS[1], "name": 1.5})
    except SchemaRegistryError as error:
        assert error.http_status_code == 409, error
    else:
        raise AssertionError("it was registered")


def without_registering(kind):
    """a serializer that may not register finds the schema, or uses the latest"""
    expected = serialize(kind, 1, RECORDS[1])
    assert serialize(kind, 1, RECORDS[1], {"auto.register.schemas": False}) == expected
    assert serialize(kind, 1, RECORDS[1], {"auto.register.schemas": False, "use.latest.version": True}) == expected


def guid_header(kind):
    """a record can name its schema by GUID in a header"""
    headers = []
    value = serialize(kind, 1, RECORDS[1], {"schema.id.serializer": header_schema_id_serializer}, headers)
    assert [name for name, _ in headers] == ["__value_schema_id"], headers
    assert deserialize(kind, SCENARIO["topics"][kind], value, headers) == RECORDS[1]


def other_clients(kind):
    """the records of other clients are read"""
    assert SCENARIO["otherTopics"][kind]
    for topic in SCENARIO["otherTopics"][kind]:
        read(kind, topic)


for kind in SCENARIO["schemas"]:
    for case in [round_trip, incompatible, without_registering, guid_header, other_clients]:
        name = f"confluent-kafka for Python, {kind}, {case.__doc__}"
        try:
            case(kind)
            print(f"ok {name}", flush=True)
        except Exception as error:  # A failed case must not keep the others from running.
            print(f"not ok {name}: {error!r}", flush=True)
print("end")
