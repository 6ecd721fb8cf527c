import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * Prints `record TOPIC PARTITION OFFSET KEY VALUE` for each committed record of the topics, and
 * `offset TOPIC PARTITION OFFSET GROUP` for each offset that the groups have in them.
 * Arguments: bootstrap, topics, groups; both lists are separated by commas.
 */
public class ReadCommitted {
  static KafkaConsumer<String, String> consumer(String bootstrap, String group) {
    Map<String, Object> settings = Map.of("bootstrap.servers", bootstrap, "group.id", group,
        "isolation.level", "read_committed", "auto.offset.reset", "earliest", "enable.auto.commit", false);
    return new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
  }

  public static void main(String[] args) {
    Set<TopicPartition> partitions = new HashSet<>();
    StringBuilder lines = new StringBuilder();
    try (var consumer = consumer(args[0], "unused")) {
      for (String topic : args[1].split(","))
        for (var info : consumer.partitionsFor(topic)) partitions.add(new TopicPartition(topic, info.partition()));
      consumer.assign(partitions);
      consumer.seekToBeginning(partitions);
      var ends = consumer.endOffsets(partitions);
      while (partitions.stream().anyMatch(each -> consumer.position(each) < ends.get(each)))
        for (var each : consumer.poll(Duration.ofMillis(100)))
          lines.append("record %s %s %s %s %s\n".formatted(each.topic(), each.partition(), each.offset(), each.key(), each.value()));
    }
    for (String group : args[2].split(",")) {
      try (var consumer = consumer(args[0], group)) {
        consumer.committed(partitions).forEach((each, committed) -> {
          if (committed != null)
            lines.append("offset %s %s %s %s\n".formatted(each.topic(), each.partition(), committed.offset(), group));
        });
      }
    }
    System.out.print(lines);
  }
}
