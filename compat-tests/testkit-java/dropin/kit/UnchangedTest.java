package kit;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Configuration;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.kafka.test.context.EmbeddedKafka;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;
import org.springframework.util.ClassUtils;
import pyralog.spring.EmbeddedPyralogBroker;

@SpringJUnitConfig
@EmbeddedKafka(topics = "orders", partitions = 3)
class UnchangedTest {
    @Configuration
    static class Empty {
    }

    @Test
    void springsAnnotationStartsPyralog(@Autowired EmbeddedKafkaBroker broker) {
        assertThat(((EmbeddedPyralogBroker) broker).pyralog().explainTopic("orders")).contains("orders-2");
        assertThat(ClassUtils.isPresent("kafka.server.KafkaConfig", null)).isFalse();
    }
}
