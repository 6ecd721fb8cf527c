package kit;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Configuration;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.kafka.test.context.EmbeddedKafka;
import org.springframework.test.annotation.DirtiesContext;
import pyralog.junit.PyralogBroker;
import pyralog.spring.EmbeddedPyralogBroker;

@SpringBootTest(properties = {"pyralog.live-clients=true", "spring.kafka.consumer.auto-offset-reset=earliest"})
@EmbeddedKafka(topics = "orders")
@DirtiesContext
class LiveListenerTest {
    @Autowired EmbeddedKafkaBroker embedded;
    @Autowired KafkaTemplate<String, String> kafka;
    @Autowired Shipping shipping;

    @Configuration
    @EnableAutoConfiguration
    static class Shipping {
        final List<String> orders = new CopyOnWriteArrayList<>();

        @KafkaListener(topics = "orders", groupId = "shipping")
        void ship(String order) {
            orders.add(order);
        }
    }

    @Test
    void getsEachRecordOnceAcrossResetsAndAdvances() throws Exception {
        PyralogBroker broker = ((EmbeddedPyralogBroker) embedded).pyralog();
        broker.waitForStableGroup("shipping");
        for (String order : List.of("a", "b", "c")) {
            broker.reset();
            broker.advance(Duration.ofMinutes(1));
            kafka.send("orders", order).get();
            broker.waitForZeroLag("shipping");
        }
        assertThat(shipping.orders).containsExactly("a", "b", "c");
        assertThat(broker.warnings()).isEmpty();
    }
}
