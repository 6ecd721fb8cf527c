import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Writes to all partitions in turn with a producer on its defaults, until standard input closes. Then prints the time
 * of every acknowledgement as JSON. Arguments: bootstrap servers, topic, records per second.
 */
public class SteadyProducer {
  private static int failedCount = 0;

  public static void main(String[] args) throws Exception {
    String topic = args[1];
    long rate = Long.parseLong(args[2]);
    var serializer = new ByteArraySerializer();
    var producer = new KafkaProducer<>(Map.<String, Object>of("bootstrap.servers", args[0]), serializer, serializer);
    List<List<Long>> ackMs = new ArrayList<>();
    producer.partitionsFor(topic).forEach(partition -> ackMs.add(new ArrayList<>()));
    var inputClosed = CompletableFuture.runAsync(SteadyProducer::drainInput);
    System.out.println("writing");
    long startMs = System.currentTimeMillis();
    for (long count = 0; !inputClosed.isDone(); count++) {
      long earlyMs = startMs + count * 1000 / rate - System.currentTimeMillis();
      if (earlyMs > 0) Thread.sleep(earlyMs);
      int partition = (int) (count % ackMs.size());
      producer.send(new ProducerRecord<>(topic, partition, null, new byte[100]), (metadata, error) -> {
        if (error == null) ackMs.get(partition).add(System.currentTimeMillis() - startMs);
        else failedCount++;
      });
    }
    long endMs = System.currentTimeMillis();
    producer.close();
    System.out.printf(
        "{\"startMs\":%s,\"endMs\":%s,\"failedCount\":%s,\"ackMs\":%s}%n", startMs, endMs, failedCount, ackMs);
  }

  private static void drainInput() {
    try {
      System.in.readAllBytes();
    } catch (IOException error) {
      throw new UncheckedIOException(error);
    }
  }
}
