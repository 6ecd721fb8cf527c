package kit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.lang.reflect.Method;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.kafka.test.condition.EmbeddedKafkaCondition;
import org.springframework.kafka.test.context.EmbeddedKafka;
import org.springframework.kafka.test.utils.KafkaTestUtils;
import pyralog.spring.EmbeddedPyralog;
import pyralog.spring.EmbeddedPyralogBroker;

@EmbeddedPyralog(value = 3, partitions = 4, topics = "orders", bootstrapServersProperty = "shop.servers")
class InterfaceTest {
    @Test
    void hasEachMethodAndAttributeOfThisRelease() throws Exception {
        for (Method method : EmbeddedKafkaBroker.class.getDeclaredMethods()) {
            assertThat(EmbeddedPyralogBroker.class.getMethod(method.getName(), method.getParameterTypes())
                    .getDeclaringClass()).isEqualTo(EmbeddedPyralogBroker.class);
        }
        for (Method attribute : EmbeddedKafka.class.getDeclaredMethods()) {
            Object ours = EmbeddedPyralog.class.getMethod(attribute.getName()).getDefaultValue();
            if (!attribute.getName().equals("kraft")) {
                assertThat(ours).as(attribute.getName()).isEqualTo(attribute.getDefaultValue());
            }
        }
    }

    @Test
    void publishesItsAddresses(EmbeddedKafkaBroker broker) {
        assertThat(EmbeddedKafkaCondition.getBroker()).isSameAs(broker);
        assertThat(broker.getBrokersAsString().split(",")).hasSize(3);
        assertThat(List.of("shop.servers", "spring.embedded.kafka.brokers")).map(System::getProperty)
                .containsOnly(broker.getBrokersAsString());
    }

    @Test
    void addsTopics(EmbeddedKafkaBroker broker) {
        broker.addTopics("added");
        broker.addTopics(new NewTopic("single", 1, (short) 1));
        Map<String, Exception> results = broker.addTopicsWithResults("orders", "new");
        assertThat(results.get("orders")).hasCauseInstanceOf(TopicExistsException.class);
        assertThat(results).containsEntry("new", null);
        assertThat(broker.getTopics()).containsExactlyInAnyOrder("orders", "added", "single", "new");
        assertThatThrownBy(() -> broker.addTopics("added")).hasRootCauseInstanceOf(TopicExistsException.class);
        assertThatThrownBy(() -> broker.addTopics(new NewTopic("wide", 1, (short) 4)))
                .hasMessageContaining("3 brokers");
        try (var consumer = consumer(broker, "metadata")) {
            for (String topic : List.of("orders", "added")) {
                assertThat(consumer.partitionsFor(topic)).hasSize(4).allMatch(p -> p.replicas().length == 3);
            }
        }
    }

    @Test
    void addsATopicAgainAfterAReset() {
        // A broker publishes its address in system properties, which other tests read.
        Properties before = (Properties) System.getProperties().clone();
        EmbeddedPyralogBroker own = new EmbeddedPyralogBroker(1, 1);
        own.afterPropertiesSet();
        try {
            NewTopic topic = new NewTopic("again", 1, (short) 1);
            own.addTopics(topic);
            assertThatThrownBy(() -> own.addTopics(topic)).hasMessageContaining("topic already exists");
            own.pyralog().reset();
            assertThat(own.addTopicsWithResults(topic)).containsEntry("again", null);
        } finally {
            own.destroy();
            System.setProperties(before);
        }
    }

    @Test
    void consumesFromTheBeginningOrTheEnd(EmbeddedKafkaBroker broker) throws Exception {
        Map<String, Object> config = Map.of("bootstrap.servers", broker.getBrokersAsString());
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
                var early = consumer(broker, "early");
                var late = consumer(broker, "late")) {
            producer.send(new ProducerRecord<>("orders", "before")).get();
            broker.consumeFromAllEmbeddedTopics(early);
            assertThat(KafkaTestUtils.getSingleRecord(early, "orders").value()).isEqualTo("before");
            broker.consumeFromAnEmbeddedTopic(late, true, "orders");
            producer.send(new ProducerRecord<>("orders", "after")).get();
            assertThat(KafkaTestUtils.getSingleRecord(late, "orders").value()).isEqualTo("after");
            assertThatThrownBy(() -> broker.consumeFromEmbeddedTopics(late, "other")).hasMessageContaining("[other]");
        }
    }

    private static KafkaConsumer<String, String> consumer(EmbeddedKafkaBroker broker, String group) {
        Map<String, Object> config = Map.of("bootstrap.servers", broker.getBrokersAsString(), "group.id", group);
        return new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    }
}
