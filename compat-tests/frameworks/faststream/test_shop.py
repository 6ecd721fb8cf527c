"""The tests whose names begin with test_fails must fail, and no others."""

import asyncio

import pytest
from aiokafka import AIOKafkaConsumer
from confluent_kafka import Consumer
from confluent_kafka.admin import AdminClient, NewTopic

leaked = []


async def join(broker, topic, group):
    consumer = AIOKafkaConsumer(
        topic, group_id=group, bootstrap_servers=broker.bootstrap_servers, auto_offset_reset="earliest"
    )
    await consumer.start()
    return consumer


@pytest.mark.parametrize("turn", range(8))
async def test_an_order_is_priced(application, pyralog_broker, turn):
    await pyralog_broker.aio.send("orders", f"order {turn}", partition=turn % 4)
    records = await pyralog_broker.aio.wait_for_records("priced")
    assert [(record.partition, record.value) for record in records] == [(3, f"priced order {turn}")]


@pytest.mark.parametrize("turn", range(3))
async def test_a_consumer_of_the_test_gets_all_partitions(application, pyralog_broker, turn):
    await pyralog_broker.aio.send("orders", f"own {turn}")
    consumer = await asyncio.wait_for(join(pyralog_broker, "priced", "check"), 30)
    assert len(consumer.assignment()) == 4
    assert (await asyncio.wait_for(consumer.getone(), 30)).value.decode() == f"priced own {turn}"
    await consumer.stop()


@pytest.mark.parametrize("turn", range(2))
def test_a_topic_has_default_settings(pyralog_broker, turn):
    pyralog_broker.send("scratch", "no key")
    assert [record.value for record in pyralog_broker.wait_for_records("scratch")] == ["no key"]


async def test_fails_while_the_application_works(application, pyralog_broker):
    await pyralog_broker.aio.send("orders", "slow")
    pytest.fail("on purpose")


@pytest.mark.parametrize(("topic", "group"), [("priced", "check"), ("orders", "pricing")])
async def test_fails_with_a_consumer_that_keeps_reading(application, pyralog_broker, topic, group):
    await pyralog_broker.aio.wait_for_stable_group("pricing")
    consumer = await join(pyralog_broker, topic, group)

    async def read():
        try:
            async for _ in consumer:
                pass
        finally:
            await consumer.stop()

    leaked.append(asyncio.create_task(read()))
    pytest.fail("on purpose")


async def test_fails_with_a_compacted_topic_and_an_idle_consumer(pyralog_broker):
    servers = {"bootstrap.servers": pyralog_broker.bootstrap_servers}
    admin = AdminClient(servers)
    admin.create_topics([NewTopic("scratch", 1, config={"cleanup.policy": "compact"})])["scratch"].result()
    pyralog_broker.send("scratch", "a", key="a")
    consumer = Consumer({**servers, "group.id": "check", "auto.offset.reset": "earliest"})
    leaked.append(consumer)
    consumer.subscribe(["scratch"])
    assert (await asyncio.to_thread(consumer.poll, 30)).value() == b"a"
    pytest.fail("on purpose")
