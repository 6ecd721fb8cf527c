import pytest

from pyralog import Broker

pytestmark = pytest.mark.pyralog


@pytest.mark.parametrize("error", ["NOT_LEADER_OR_FOLLOWER", "NOT_ENOUGH_REPLICAS"])
def test_an_order_is_shipped_after_an_error(pyralog_broker: Broker, error: str) -> None:
    pyralog_broker.fault(api="Produce", error=error, times=1)

    pyralog_broker.send("orders", "two shirts")

    [shipment] = pyralog_broker.wait_for_records("shipments", timeout=10)
    assert shipment.value == "two shirts"
