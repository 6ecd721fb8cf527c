package kit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.logging.Logger;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import pyralog.junit.PyralogBroker;
import pyralog.junit.PyralogOptions;
import pyralog.junit.PyralogTest;

@Timeout(120)
@PyralogTest(topics = "orders", liveClients = true)
class LiveClientsTest {
    /** Returns a consumer with default settings that has its position. */
    private static KafkaConsumer<String, String> join(PyralogBroker broker) {
        Map<String, Object> config = Map.of("bootstrap.servers", broker.bootstrapServers(), "group.id", "shipping");
        var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of("orders"));
        while (consumer.assignment().isEmpty()) {
            consumer.poll(Duration.ofMillis(50));
        }
        consumer.assignment().forEach(consumer::position);
        return consumer;
    }

    @Test
    void aConsumerKeepsItsSessionAndOffsetsContinue(PyralogBroker broker) throws Exception {
        try (var consumer = join(broker)) {
            for (int offset = 0; offset < 3; offset++) {
                broker.reset();
                assertEquals(offset, Clients.send(broker, "orders"));
                assertEquals(offset, consumer.poll(Duration.ofSeconds(30)).iterator().next().offset());
                broker.advance(Duration.ofMinutes(1));
                consumer.commitSync();
            }
        }
        assertEquals(List.of(), broker.warnings());
    }

    @Test
    void withoutTheOptionTheLogAndAFailureNameIt() {
        List<String> logged = new ArrayList<>();
        Logger logger = Logger.getLogger("pyralog");
        logger.setFilter(entry -> logged.add(entry.getMessage()));
        try (var broker = PyralogBroker.start(new PyralogOptions().topic("orders", 1)); var consumer = join(broker)) {
            broker.advance(Duration.ofMinutes(1));
            assertEquals(1, logged.size());
            assertTrue(logged.get(0).contains("liveClients"), logged.get(0));
            consumer.unsubscribe();
            broker.reset();
            Throwable failure = new AssertionError();
            broker.explainFailure(failure);
            assertTrue(failure.getSuppressed()[0].toString().contains(logged.get(0)));
        } finally {
            logger.setFilter(null);
        }
    }

    /** Whichever class runs second must not find the topic of the first. */
    @TestInstance(TestInstance.Lifecycle.PER_CLASS)
    abstract class WithItsOwnTopic {
        @BeforeAll
        void setUp(PyralogBroker broker) {
            broker.send("own", "of the setup");
        }

        @Test
        void theTopicLastsAsLongAsItsClass(PyralogBroker broker) throws Exception {
            assertEquals(1, Clients.send(broker, "own"));
        }
    }

    @Nested
    class OneClass extends WithItsOwnTopic {
    }

    @Nested
    class AnotherClass extends WithItsOwnTopic {
    }
}
