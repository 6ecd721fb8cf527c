import com.google.protobuf.Message;
import com.google.protobuf.Mixin;
import io.apicurio.registry.serde.protobuf.ProtobufKafkaDeserializer;
import io.apicurio.registry.serde.protobuf.ProtobufKafkaSerializer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/** Writes one Protobuf record to each topic, or prints all. Arguments: write|read BOOTSTRAP URL TOPIC[,NAME=VALUE]... */
public class Framings {
  /** It is not the first message of its file. */
  static final Mixin FIRST = Mixin.newBuilder().setName("first").build();

  static String describe(Message message) {
    return message.getClass().getSimpleName() + " " + message.getDescriptorForType().getName() + " " + message.getAllFields().values();
  }

  static void write(String topic, Map<String, Object> config) throws Exception {
    try (var producer = new KafkaProducer<Message, Message>(config)) {
      producer.send(new ProducerRecord<>(topic, 0, FIRST, FIRST)).get();
    }
  }

  static void read(String topic, Map<String, Object> config) {
    try (var consumer = new KafkaConsumer<Message, Message>(config)) {
      var partition = new TopicPartition(topic, 0);
      consumer.assign(List.of(partition));
      consumer.seek(partition, 0);
      long end = consumer.endOffsets(List.of(partition)).get(partition);
      while (consumer.position(partition) < end) {
        for (var record : consumer.poll(Duration.ofSeconds(1))) {
          System.out.println(topic + ": " + describe(record.key()) + " " + describe(record.value()));
        }
      }
    }
  }

  public static void main(String[] args) {
    for (int at = 3; at < args.length; at++) {
      String[] words = args[at].split("[,=]");
      Map<String, Object> config = new HashMap<>(
          Map.of("bootstrap.servers", args[1], "apicurio.registry.url", args[2], "apicurio.registry.auto-register", "true"));
      for (int word = 1; word < words.length; word += 2) config.put("apicurio.registry." + words[word], words[word + 1]);
      for (String side : List.of("key", "value")) {
        config.put(side + ".serializer", ProtobufKafkaSerializer.class);
        config.put(side + ".deserializer", ProtobufKafkaDeserializer.class);
      }
      try {
        if (args[0].equals("write")) write(words[0], config);
        else read(words[0], config);
      } catch (Exception failure) {
        System.out.println(words[0] + ": " + failure + ", " + failure.getCause());
      }
    }
    // The HTTP client's threads would keep the process alive.
    System.exit(0);
  }
}
