package kit;

import org.junit.jupiter.api.Test;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.kafka.test.context.EmbeddedKafka;

/** It runs on a release of Spring Boot that is too old, where the build must fail and say so. */
@EmbeddedKafka
class OldBootTest {
    @Test
    void needsABroker(EmbeddedKafkaBroker broker) {
        broker.addTopics("orders");
    }
}
