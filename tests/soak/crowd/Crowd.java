import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Java clients with default settings. clients.ts describes the commands and events. */
public class Crowd {
    private final ExecutorService thread = Executors.newSingleThreadExecutor();
    private final Map<String, Object> settings = new HashMap<>();
    private final String name;
    private final String topic;
    private KafkaProducer<String, byte[]> producer;

    Crowd(String[] fields, String authority) {
        name = fields[0];
        topic = fields[4];
        settings.put("client.id", name);
        settings.put("bootstrap.servers", fields[2]);
        if (fields[3].equals("SSL")) {
            settings.put("security.protocol", "SSL");
            settings.put("ssl.truststore.type", "PEM");
            settings.put("ssl.truststore.location", authority);
        }
    }

    public static void main(String[] args) throws Exception {
        var clients = new HashMap<String, Crowd>();
        new BufferedReader(new InputStreamReader(System.in)).lines().forEach(line -> {
            var fields = line.split(" ");
            var client = clients.computeIfAbsent(fields[0], name -> new Crowd(fields, args[0]));
            client.thread.execute(() -> client.run(fields));
        });
        Runtime.getRuntime().halt(0);
    }

    private void run(String[] fields) {
        try {
            switch (fields[1]) {
                case "consume" -> consume();
                case "produce" -> connect();
                default -> send(Long.parseLong(fields[2]), Integer.parseInt(fields[3]), Integer.parseInt(fields[4]));
            }
        } catch (Throwable error) {
            report("failed " + error);
        }
    }

    private void consume() throws InterruptedException {
        settings.put("group.id", name);
        settings.put("auto.offset.reset", "earliest");
        var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new ByteArrayDeserializer());
        consumer.subscribe(List.of(topic));
        for (var isReady = false; ; ) {
            var records = consumer.poll(Duration.ofMillis(isReady ? 5000 : 100));
            if (!isReady && !consumer.assignment().isEmpty()) {
                isReady = true;
                report("ready");
            }
            if (records.isEmpty()) continue;
            long checksum = 0;
            for (var record : records) checksum += Long.parseLong(record.key()) + record.value().length;
            report("handled " + records.count() + " " + checksum);
            // The application works, and nothing reads the response to the next fetch meanwhile.
            Thread.sleep(Math.min(200, records.count()));
        }
    }

    private void connect() {
        producer = new KafkaProducer<>(settings, new StringSerializer(), new ByteArraySerializer());
        producer.partitionsFor(topic);
        report("ready");
    }

    private void send(long firstKey, int count, int size) {
        var value = new byte[size];
        for (long key = firstKey; key < firstKey + count; key++) {
            var handled = "handled 1 " + (key + size);
            producer.send(
                new ProducerRecord<>(topic, Long.toString(key), value),
                (metadata, error) -> report(error == null ? handled : "failed " + error));
        }
    }

    private void report(String event) {
        System.out.println(name + " " + event);
    }
}
