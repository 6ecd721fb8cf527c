package kit;

import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import pyralog.junit.PyralogBroker;

final class Clients {
    private Clients() {
    }

    /** Returns the offset of a new record in partition 0. */
    static long send(PyralogBroker broker, String topic, String compression) throws Exception {
        Map<String, Object> config =
                Map.of("bootstrap.servers", broker.bootstrapServers(), "compression.type", compression);
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            return producer.send(new ProducerRecord<>(topic, 0, "7", "two shirts")).get().offset();
        }
    }

    static long send(PyralogBroker broker, String topic) throws Exception {
        return send(broker, topic, "none");
    }
}
