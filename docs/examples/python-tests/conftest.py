import pytest


@pytest.fixture(scope="session")
def pyralog_options() -> dict[str, object]:
    return {"live_clients": True, "seed": [{"topic": "orders", "configs": {"max.message.bytes": 1000}}]}
