import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Consumers of kafka-clients 2.0, as audience.ts describes them. */
public class OldConsumers {
  public static void main(String[] arguments) throws Exception {
    Thread.setDefaultUncaughtExceptionHandler((thread, error) -> {
      error.printStackTrace();
      Runtime.getRuntime().halt(1);
    });
    for (var name : List.of(arguments).subList(2, arguments.length))
      new Thread(() -> consume(arguments[0], arguments[1], name)).start();
    System.in.read();
    Runtime.getRuntime().halt(0);
  }

  static void consume(String bootstrap, String topic, String name) {
    Map<String, Object> settings = Map.of(
        "bootstrap.servers", bootstrap,
        "client.id", name,
        "group.id", name,
        "auto.offset.reset", "earliest",
        "metadata.max.age.ms", 1000);
    var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of(topic));
    while (true)
      for (var record : consumer.poll(Duration.ofSeconds(1))) System.out.println("read " + name + " " + record.value());
  }
}
