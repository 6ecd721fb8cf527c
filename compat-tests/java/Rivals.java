import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Follows the commands that tests/chaos/rivals/clients.ts describes. Argument: bootstrap. */
public class Rivals {
  static final int PARTITIONS = 3;
  static final int ABORT_EVERY = 5;
  static final Map<String, Rivals> running = new ConcurrentHashMap<>();

  final String name;
  final Map<String, Object> settings = new HashMap<>();
  final BlockingQueue<String[]> commands = new LinkedBlockingQueue<>();

  Rivals(String name, String bootstrap) {
    this.name = name;
    settings.putAll(Map.of("bootstrap.servers", bootstrap, "client.id", name, "metric.reporters", ""));
  }

  public static void main(String[] args) {
    for (Scanner lines = new Scanner(System.in); lines.hasNextLine(); ) {
      String[] fields = lines.nextLine().split(" ");
      if (fields[1].equals("produce") || fields[1].equals("join")) {
        Rivals rival = new Rivals(fields[0], args[0]);
        running.put(rival.name, rival);
        new Thread(() -> rival.run(fields)).start();
      } else {
        Rivals rival = running.get(fields[0]);
        if (rival != null) rival.commands.add(fields);
      }
    }
    Runtime.getRuntime().halt(0);
  }

  void run(String[] fields) {
    String reason = "stopped";
    try {
      if (fields[1].equals("produce")) produce(fields[2], fields[3]);
      else join(fields[2], fields[3], fields[4], fields.length > 5 ? fields[5] : null);
    } catch (Exception error) {
      reason = reasonOf(error);
    }
    running.remove(name);
    report("ended", reason);
  }

  static String reasonOf(Throwable error) {
    return error.getCause() == null ? error.getClass().getSimpleName() : reasonOf(error.getCause());
  }

  void report(String event, Object detail) {
    System.out.println(name + " " + event + " " + detail);
  }

  void produce(String topic, String transactionalId) {
    settings.put("transactional.id", transactionalId);
    var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
    try {
      producer.initTransactions();
      for (int number = 1; commands.isEmpty(); number++) {
        producer.beginTransaction();
        for (int partition = 0; partition < PARTITIONS; partition++)
          producer.send(new ProducerRecord<>(topic, partition, null, name + "/" + number));
        if (number % ABORT_EVERY == 0) {
          producer.flush();
          producer.abortTransaction();
        } else {
          report("committing", number);
          producer.commitTransaction();
          report("committed", number);
        }
      }
    } finally {
      // A graceful close would abort the open transaction, which is left to the successor.
      producer.close(Duration.ZERO);
    }
  }

  void join(String topic, String group, String protocol, String instanceId) throws InterruptedException {
    settings.putAll(Map.of("group.id", group, "group.protocol", protocol, "enable.auto.commit", false));
    if (instanceId != null) settings.put("group.instance.id", instanceId);
    try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      // With a listener, the client does not rejoin before the next poll.
      consumer.subscribe(List.of(topic), new ConsumerRebalanceListener() {
        public void onPartitionsAssigned(Collection<TopicPartition> partitions) {}

        public void onPartitionsRevoked(Collection<TopicPartition> partitions) {}
      });
      while (consumer.assignment().isEmpty()) consumer.poll(Duration.ofMillis(20));
      report("assigned", "");
      for (String[] command = commands.take(); command[1].equals("commit"); command = commands.take()) {
        try {
          consumer.commitSync(Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(Long.parseLong(command[2]))));
          report("accepted", "");
        } catch (KafkaException error) {
          report("refused", reasonOf(error));
        }
      }
    }
  }
}
