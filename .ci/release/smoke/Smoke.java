import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import pyralog.junit.PyralogBroker;

/** Sends a record through the installed kit. The argument names the program that must run the broker. */
final class Smoke {
    private Smoke() {
    }

    public static void main(String[] arguments) throws Exception {
        try (PyralogBroker broker = PyralogBroker.start()) {
            // The fallback to Node would hide an executable that is missing or does not start.
            String program = ProcessHandle.of(broker.pid()).orElseThrow().info().command().orElseThrow();
            if (!Path.of(program).getFileName().toString().startsWith(arguments[0])) {
                throw new AssertionError("The broker runs on " + program + " instead of " + arguments[0]);
            }
            Map<String, Object> config = Map.of("bootstrap.servers", broker.bootstrapServers());
            try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
                    var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
                var sent = producer.send(new ProducerRecord<>("greetings", "hello")).get();
                var partition = new TopicPartition(sent.topic(), sent.partition());
                consumer.assign(List.of(partition));
                consumer.seek(partition, sent.offset());
                var records = consumer.poll(Duration.ofMinutes(1)).records(partition);
                if (records.size() != 1 || !records.getFirst().value().equals("hello")) {
                    throw new AssertionError("Consumed " + records + " instead of hello");
                }
            }
            System.out.println("ok a record passes through " + program);
        }
    }
}
