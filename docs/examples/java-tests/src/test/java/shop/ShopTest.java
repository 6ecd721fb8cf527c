package shop;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.messaging.handler.annotation.SendTo;
import pyralog.junit.Fault;
import pyralog.junit.PyralogBroker;
import pyralog.junit.ReceivedRecord;
import pyralog.spring.EmbeddedPyralog;
import pyralog.spring.EmbeddedPyralogBroker;

@SpringBootTest(properties = "spring.kafka.consumer.auto-offset-reset=earliest")
@EmbeddedPyralog(topics = {"orders", "shipments"}, liveClients = true)
class ShopTest {
    @Autowired EmbeddedPyralogBroker embedded;

    @Test
    void anOrderIsShippedThoughTheLeaderChanges() {
        PyralogBroker broker = embedded.pyralog();
        broker.reset();
        broker.fault(Fault.on("Produce").error("NOT_LEADER_OR_FOLLOWER").times(1));

        broker.send("orders", "two shirts");

        var shipments = broker.waitForRecords("shipments", 1, Duration.ofSeconds(20));
        assertThat(shipments).extracting(ReceivedRecord::value).containsExactly("a parcel with two shirts");
    }

    @SpringBootApplication
    static class Shipping {
        @KafkaListener(topics = "orders", groupId = "shipping")
        @SendTo("shipments")
        String ship(String order) {
            return "a parcel with " + order;
        }
    }
}
