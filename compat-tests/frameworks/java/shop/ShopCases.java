package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Test;
import pyralog.junit.PyralogBroker;
import pyralog.junit.ReceivedRecord;

/**
 * The tests of an application that reads "orders", and writes to partition 3 of "priced", which it has declared. Those
 * whose names begin with "fails" must fail, and no others.
 */
public abstract class ShopCases {
    protected abstract PyralogBroker broker();

    private String order() {
        String order = UUID.randomUUID().toString();
        broker().send("orders", order);
        return "priced " + order;
    }

    private List<String> valuesOf(String topic, int count) {
        return broker().waitForRecords(topic, count).stream().map(ReceivedRecord::value).toList();
    }

    /** Returns the consumer after it has read the expected record. */
    private KafkaConsumer<String, String> consume(String topic, String protocol, String expected) {
        Map<String, Object> config = Map.of("bootstrap.servers", broker().bootstrapServers(),
                "group.id", "check-" + protocol, "group.protocol", protocol, "auto.offset.reset", "earliest");
        var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of(topic));
        long deadline = System.nanoTime() + Duration.ofSeconds(30).toNanos();
        while (true) {
            for (var record : consumer.poll(Duration.ofMillis(200))) {
                assertEquals(expected, record.value());
                return consumer;
            }
            assertTrue(System.nanoTime() < deadline, "no record arrived");
        }
    }

    @Test
    public void anOrderIsPriced() {
        assertEquals(List.of(order()), valuesOf("priced", 1));
    }

    @Test
    public void twoOrdersKeepTheirOrder() {
        assertEquals(List.of(order(), order()), valuesOf("priced", 2));
    }

    @Test
    public void theDeclaredPartitionsExist() {
        String expected = order();
        assertEquals(expected, broker().waitForRecords("priced", 1, record -> record.partition() == 3).get(0).value());
    }

    @Test
    public void aClassicConsumerGetsItsRecord() {
        consume("priced", "classic", order()).close();
    }

    @Test
    public void aModernConsumerGetsItsRecord() {
        consume("priced", "consumer", order()).close();
    }

    @Test
    public void aTopicHasDefaultSettings() {
        broker().send("scratch", "no key");
        assertEquals(List.of("no key"), valuesOf("scratch", 1));
    }

    @Test
    public void failsWhileTheApplicationWorks() {
        broker().send("orders", "slow");
        fail("on purpose");
    }

    @Test
    public void failsWithOpenConsumers() {
        String expected = order();
        consume("priced", "classic", expected);
        consume("priced", "consumer", expected);
        fail("on purpose");
    }

    @Test
    public void failsWithACompactedTopic() throws Exception {
        NewTopic topic = new NewTopic("scratch", 1, (short) 1).configs(Map.of("cleanup.policy", "compact"));
        Admin.create(Map.of("bootstrap.servers", broker().bootstrapServers())).createTopics(List.of(topic)).all().get();
        broker().send("scratch", "key", "a");
        consume("scratch", "classic", "a");
        fail("on purpose");
    }
}
