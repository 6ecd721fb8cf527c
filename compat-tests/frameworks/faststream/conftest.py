"""A FastStream application with default settings, on the tests' event loop. CLIENT is kafka or confluent."""

import asyncio
import os
from importlib import import_module

import pytest
from confluent_kafka.admin import AdminClient, NewTopic


@pytest.fixture(scope="session")
def pyralog_options():
    return {"live_clients": True}


@pytest.fixture(scope="session")
async def application(pyralog_session_broker):
    servers = pyralog_session_broker.bootstrap_servers
    admin = AdminClient({"bootstrap.servers": servers})
    for creation in admin.create_topics([NewTopic("orders", 4), NewTopic("priced", 4)]).values():
        creation.result()
    del admin
    kafka = import_module(f"faststream.{os.environ['CLIENT']}").KafkaBroker(servers)

    @kafka.subscriber("orders", group_id="pricing")
    async def price(order: str) -> None:
        if order == "slow":
            await asyncio.sleep(1)
        await kafka.publish(f"priced {order}", "priced", partition=3)

    await kafka.start()
    yield
    await kafka.stop()
