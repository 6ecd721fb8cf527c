package shop;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;
import pyralog.junit.Fault;
import pyralog.junit.PyralogBroker;
import pyralog.spring.EmbeddedPyralog;
import pyralog.spring.EmbeddedPyralogBroker;

@SpringBootTest(properties = {
    "spring.kafka.producer.transaction-id-prefix=checkout-",
    "spring.kafka.consumer.isolation-level=read-committed",
    "spring.kafka.consumer.auto-offset-reset=earliest"})
@EmbeddedPyralog(topics = "orders", liveClients = true)
class ShopTest {
    @Autowired EmbeddedPyralogBroker embedded;
    @Autowired KafkaTemplate<String, String> kafka;
    @Autowired Shipping shipping;

    @Test
    void anOrderIsShippedOnceThoughTheLeaderChanges() {
        PyralogBroker broker = embedded.pyralog();
        broker.reset();
        int fault = broker.fault(Fault.on("Produce").error("NOT_LEADER_OR_FOLLOWER").times(1));

        kafka.executeInTransaction(transaction -> transaction.send("orders", "two shirts"));

        broker.waitForFault(fault);
        broker.waitForStableGroup("shipping");
        broker.waitForZeroLag("shipping");
        assertThat(shipping.orders).containsExactly("two shirts");
    }

    @SpringBootApplication
    static class Shipping {
        final List<String> orders = new CopyOnWriteArrayList<>();

        @KafkaListener(topics = "orders", groupId = "shipping")
        void ship(String order) {
            orders.add(order);
        }
    }
}
