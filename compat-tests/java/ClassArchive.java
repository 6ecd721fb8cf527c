import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import kafka.server.KafkaConfig;
import kafka.server.KafkaRaftServer;
import kafka.tools.StorageTool;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.tools.TopicCommand;

/**
 * Uses a broker, the clients and a tool once, so that the JVM can archive their classes for faster starts.
 * The arguments are an empty folder and two free ports.
 */
public class ClassArchive {
  public static void main(String[] args) throws Exception {
    String broker = "127.0.0.1:" + args[1];
    String controller = "127.0.0.1:" + args[2];
    String file = Files.write(Path.of(args[0], "server.properties"), List.of(
        "node.id=1",
        "process.roles=broker,controller",
        "listeners=PLAINTEXT://" + broker + ",CONTROLLER://" + controller,
        "controller.listener.names=CONTROLLER",
        "controller.quorum.voters=1@" + controller,
        "log.dirs=" + Path.of(args[0], "data").toString().replace('\\', '/'),
        "offsets.topic.replication.factor=1",
        "offsets.topic.num.partitions=1",
        "group.initial.rebalance.delay.ms=0")).toString();
    StorageTool.execute(new String[] {"format", "--cluster-id=" + Uuid.randomUuid(), "-c", file}, System.out);
    var server = new KafkaRaftServer(KafkaConfig.fromProps(Utils.loadProps(file), false), Time.SYSTEM);
    server.startup();
    // The archive is written after the hooks. A thread that links a lambda after that crashes the JVM.
    Runtime.getRuntime().addShutdownHook(new Thread(server::shutdown));

    Map<String, Object> settings = Map.of("bootstrap.servers", broker, "group.id", "g", "auto.offset.reset", "earliest");
    try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
        var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      producer.send(new ProducerRecord<>("t", "value")).get();
      consumer.subscribe(List.of("t"));
      consumer.poll(Duration.ofMinutes(1));
    }
    // The tool ends the process.
    TopicCommand.main("--bootstrap-server", broker, "--describe");
  }
}
