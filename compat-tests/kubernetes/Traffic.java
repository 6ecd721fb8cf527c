import java.io.FileReader;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import java.util.Scanner;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Writes each line of its input to the next partition of `orders`, and reads that topic. Arguments: settings, group. */
public class Traffic {
  public static void main(String[] args) throws Exception {
    var settings = new Properties();
    settings.load(new FileReader(args[0]));
    var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
    settings.put("group.id", args[1]);
    settings.put("auto.offset.reset", "earliest");
    var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    var reader = new Thread(() -> {
      consumer.subscribe(List.of("orders"));
      while (true)
        for (var record : consumer.poll(Duration.ofSeconds(1))) System.out.println("read " + record.value());
    });
    reader.setDaemon(true);
    reader.start();
    int partitions = producer.partitionsFor("orders").size();
    var input = new Scanner(System.in);
    for (int count = 0; input.hasNextLine(); count++) {
      long startNs = System.nanoTime();
      producer.send(new ProducerRecord<>("orders", count % partitions, null, input.nextLine()), (metadata, error) ->
          System.out.println(error == null ? "acknowledged " + (System.nanoTime() - startNs) / 1_000_000 : "failed " + error));
    }
    producer.close();
  }
}
