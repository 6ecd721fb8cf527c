import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.kstream.KStream;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.event.ConsumerStoppedEvent;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.KafkaMessageListenerContainer;
import org.springframework.kafka.listener.MessageListener;

/** The applications in Java. They follow the commands that runtimes.ts describes. */
public class Applications {
  public static void main(String[] args) throws Exception {
    // Streams applications that start together would race to create it, and the loser would fail.
    Files.createDirectories(Path.of(System.getProperty("java.io.tmpdir"), "kafka-streams"));
    var applications = new HashMap<String, Application>();
    var input = new BufferedReader(new InputStreamReader(System.in));
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      String[] fields = line.split(" ");
      String name = fields[0];
      switch (fields[1]) {
        case "start" -> applications.put(name, new Application(name, fields[2], fields[3]));
        case "send" -> applications.get(name).send(fields[2]);
        case "resume" -> applications.get(name).resume.release();
        default -> throw new IllegalArgumentException(line);
      }
    }
    Runtime.getRuntime().halt(0);
  }
}

class Application {
  final Semaphore resume = new Semaphore(0);
  private final Set<String> paused = ConcurrentHashMap.newKeySet();
  private final Map<String, Object> settings = new HashMap<>();
  /** A producer that waits for metadata must not delay the other applications. */
  private final ExecutorService sender = Executors.newSingleThreadExecutor();
  private final KafkaProducer<String, String> producer;
  private final String name;

  Application(String name, String kind, String bootstrap) {
    this.name = name;
    settings.put("bootstrap.servers", bootstrap);
    producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
    if (kind.endsWith("-consumer")) settings.put("group.protocol", "consumer");
    if (kind.endsWith("-streams")) settings.put("group.protocol", "streams");
    var thread = new Thread(() -> consume(kind), name);
    thread.setUncaughtExceptionHandler((ignored, error) -> fail("consumer", error));
    thread.start();
  }

  void send(String value) {
    sender.execute(() -> {
      try {
        producer.send(new ProducerRecord<>(name, value)).get();
      } catch (Exception error) {
        fail("producer", error);
      }
    });
  }

  private void consume(String kind) {
    switch (kind) {
      case "java-classic", "java-consumer" -> {
        var consumer = new KafkaConsumer<String, String>(consumerSettings());
        consumer.subscribe(List.of(name));
        pollForever(consumer::poll);
      }
      case "java-none" -> {
        var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
        consumer.assign(consumer.partitionsFor(name).stream().map(one -> new TopicPartition(name, one.partition())).toList());
        pollForever(consumer::poll);
      }
      case "java-share" -> {
        var consumer = new KafkaShareConsumer<String, String>(consumerSettings());
        consumer.subscribe(List.of(name));
        pollForever(consumer::poll);
      }
      case "spring-classic", "spring-consumer" -> startListener();
      case "stateless-classic", "stateless-streams" -> startStreams(false);
      case "stateful-classic", "stateful-streams" -> startStreams(true);
      default -> throw new IllegalArgumentException(kind);
    }
  }

  private Map<String, Object> consumerSettings() {
    settings.put("group.id", name);
    settings.put("key.deserializer", StringDeserializer.class);
    settings.put("value.deserializer", StringDeserializer.class);
    return settings;
  }

  private void pollForever(Function<Duration, ConsumerRecords<String, String>> poll) {
    while (true) poll.apply(Duration.ofSeconds(1)).forEach(record -> handle(record.value()));
  }

  private void startListener() {
    var properties = new ContainerProperties(name);
    properties.setMessageListener((MessageListener<String, String>) record -> handle(record.value()));
    var factory = new DefaultKafkaConsumerFactory<String, String>(consumerSettings());
    var container = new KafkaMessageListenerContainer<>(factory, properties);
    container.setApplicationEventPublisher(event -> {
      if (event instanceof ConsumerStoppedEvent) fail("consumer", event);
    });
    container.start();
  }

  /** The stateful topology counts values, so it has a repartition topic, a store and a changelog. */
  private void startStreams(boolean isStateful) {
    settings.put("application.id", name);
    settings.put("default.key.serde", Serdes.StringSerde.class);
    settings.put("default.value.serde", Serdes.StringSerde.class);
    var builder = new StreamsBuilder();
    KStream<String, String> input = builder.stream(name);
    if (isStateful) {
      // The cache would hold each result back until the next commit, for up to 30 s.
      settings.put("statestore.cache.max.bytes", 0);
      input.groupBy((key, value) -> value).count().toStream().foreach((value, count) -> handle(value));
    } else {
      input.foreach((key, value) -> handle(value));
    }
    var streams = new KafkaStreams(builder.build(), new StreamsConfig(settings));
    streams.setUncaughtExceptionHandler(error -> {
      fail("consumer", error + ", caused by " + error.getCause());
      return StreamThreadExceptionResponse.SHUTDOWN_CLIENT;
    });
    streams.start();
  }

  private void handle(String value) {
    System.out.println(name + " received " + value);
    if (value.startsWith("pause") && paused.add(value)) resume.acquireUninterruptibly();
  }

  private void fail(String client, Object cause) {
    System.out.println(name + " failed " + client + ": " + cause.toString().replace('\n', ' '));
  }
}
