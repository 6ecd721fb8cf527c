package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;
import pyralog.junit.Fault;
import pyralog.junit.PyralogBroker;
import pyralog.junit.PyralogTest;

@PyralogTest(topics = "orders")
class CheckoutTest {
    @Test
    void anOrderSurvivesAChangeOfLeader(PyralogBroker broker) throws Exception {
        broker.fault(Fault.on("Produce").error("NOT_LEADER_OR_FOLLOWER").times(1));

        Checkout.placeOrder(broker.bootstrapServers(), "two shirts");

        assertEquals("two shirts", broker.waitForRecords("orders", 1).getFirst().value());
    }
}
