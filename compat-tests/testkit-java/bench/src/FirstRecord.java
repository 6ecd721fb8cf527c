import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.kafka.test.EmbeddedKafkaKraftBroker;
import pyralog.spring.EmbeddedPyralogBroker;

/**
 * Prints lines of "NAME MILLISECONDS". The arguments are "pyralog" or "kafka" and the number of resets, or "running"
 * and the address of a new broker.
 */
final class FirstRecord {
    private FirstRecord() {
    }

    public static void main(String[] args) throws Exception {
        if (args[0].equals("running")) {
            long start = System.nanoTime();
            send(args[1], () -> print("first", start));
            return;
        }
        for (String name : new String[] {"first", "second"}) {
            long start = System.nanoTime();
            EmbeddedKafkaBroker broker = args[0].equals("pyralog")
                    ? new EmbeddedPyralogBroker(1, 2, "orders")
                    : new EmbeddedKafkaKraftBroker(1, 2, "orders");
            broker.afterPropertiesSet();
            print(name + "-ready", start);
            send(broker.getBrokersAsString(), () -> print(name, start));
            for (int left = name.equals("second") ? Integer.parseInt(args[1]) : 0; left > 0; left--) {
                long before = System.nanoTime();
                ((EmbeddedPyralogBroker) broker).pyralog().reset();
                print("reset", before);
                send(broker.getBrokersAsString(), () -> { });
            }
            broker.destroy();
        }
        System.exit(0);
    }

    private static void send(String servers, Runnable acknowledged) throws Exception {
        Map<String, Object> config = Map.of("bootstrap.servers", servers);
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            long offset = producer.send(new ProducerRecord<>("orders", 0, "7", "two shirts")).get().offset();
            acknowledged.run();
            if (offset != 0) {
                throw new IllegalStateException("The topic was not empty: the record has offset " + offset);
            }
        }
    }

    private static void print(String name, long since) {
        System.out.println(name + " " + (System.nanoTime() - since) / 1e6);
    }
}
