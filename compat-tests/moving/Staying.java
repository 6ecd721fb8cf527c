import java.nio.file.*;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.kstream.*;
import org.apache.kafka.streams.state.Stores;

/**
 * `Staying ADDRESS FOLDER`: a producer, and a member of each type of group, that stay up while the broker is replaced.
 * Prints `waiting` after the records 0 to 9, and sends 10 to 19 once FOLDER has a file `continue`. Then it prints what
 * each group has processed. The members of the groups `paused-*` are closed during the move.
 */
public class Staying {
  static final String TOPIC = "staying";
  static final Duration POLL = Duration.ofMillis(100);
  static final Map<String, List<String>> processed = new ConcurrentSkipListMap<>();
  static String address;

  public static void main(String[] args) throws Exception {
    address = args[0];
    Admin admin = Admin.create(settings(Map.of()));
    admin.createTopics(List.of(new NewTopic(TOPIC, 1, (short) 1), new NewTopic("counts", 1, (short) 1))).all().get();
    var earliest = new AlterConfigOp(new ConfigEntry("share.auto.offset.reset", "earliest"), AlterConfigOp.OpType.SET);
    for (String group : List.of("share", "paused-share"))
      admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.GROUP, group), List.of(earliest))).all().get();
    var producer = new KafkaProducer<>(settings(Map.of("linger.ms", 20_000)), new StringSerializer(), new StringSerializer());
    send(producer, 0);
    inBackground(() -> consume("classic", "classic", TOPIC, null));
    inBackground(() -> consume("consumer", "consumer", TOPIC, null));
    inBackground(() -> share("share", null));
    inBackground(() -> consume("streams", "classic", "counts", null));
    count(args[1]);
    consume("paused-consumer", "consumer", TOPIC, "9");
    share("paused-share", "9");
    await(() -> hasEveryGroup("9"));
    var members = members(admin);
    System.out.println("waiting");

    await(() -> Files.exists(Path.of(args[1], "continue")));
    send(producer, 10);
    consume("paused-consumer", "consumer", TOPIC, "19");
    share("paused-share", "19");
    await(() -> hasEveryGroup("19"));
    processed.forEach((group, values) -> System.out.println("= " + group + ": " + String.join(" ", values)));
    var membersNow = members(admin);
    System.out.println("= members: " + (membersNow.equals(members) ? "the same" : members + ", then " + membersNow));
    System.out.println("done");
    Runtime.getRuntime().halt(0);
  }

  static void send(Producer<String, String> producer, int first) {
    for (int number = first; number < first + 10; number++) producer.send(new ProducerRecord<>(TOPIC, "key", "" + number));
    producer.flush();
  }

  /** `last` null never returns. */
  static void consume(String group, String protocol, String topic, String last) {
    var own = settings(Map.of("group.id", group.equals("streams") ? "counts" : group, "group.protocol", protocol));
    own.putAll(Map.of("auto.offset.reset", "earliest", "enable.auto.commit", false, "isolation.level", "read_committed"));
    try (var consumer = new KafkaConsumer<>(own, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of(topic));
      while (!processedBy(group).contains(last)) {
        var records = consumer.poll(POLL);
        if (!records.isEmpty()) consumer.commitSync();
        for (var record : records) processedBy(group).add(record.value());
      }
    }
  }

  /** A member that is closed after record 9 releases record 3, so that the group's state has more than a start offset. */
  static void share(String group, String last) {
    var own = settings(Map.of("group.id", group, "share.acknowledgement.mode", "explicit"));
    try (var consumer = new KafkaShareConsumer<>(own, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of(TOPIC));
      while (!processedBy(group).contains(last)) {
        List<String> accepted = new ArrayList<>();
        for (var record : consumer.poll(POLL)) {
          boolean isReleased = "9".equals(last) && record.offset() == 3;
          consumer.acknowledge(record, isReleased ? AcknowledgeType.RELEASE : AcknowledgeType.ACCEPT);
          if (!isReleased) accepted.add(record.value());
        }
        if (!accepted.isEmpty()) consumer.commitSync();
        processedBy(group).addAll(accepted);
      }
    }
  }

  /** Writes to `counts` how many records have preceded each one. */
  static void count(String folder) {
    var builder = new StreamsBuilder();
    builder.stream(TOPIC, Consumed.with(Serdes.String(), Serdes.String()))
        .groupByKey()
        .count(Materialized.<String, Long>as(Stores.inMemoryKeyValueStore("seen")).withCachingDisabled())
        .toStream()
        .mapValues(count -> "" + (count - 1))
        .to("counts", Produced.with(Serdes.String(), Serdes.String()));
    var own = settings(Map.of("application.id", "streams", "group.protocol", "streams", "state.dir", folder));
    own.put("processing.guarantee", "exactly_once_v2");
    new KafkaStreams(builder.build(), new StreamsConfig(own)).start();
  }

  static List<String> members(Admin admin) throws Exception {
    List<String> ids = new ArrayList<>();
    for (var group : new TreeMap<>(admin.describeConsumerGroups(List.of("classic", "consumer")).all().get()).values())
      group.members().forEach(member -> ids.add(member.consumerId()));
    admin.describeShareGroups(List.of("share")).all().get().get("share").members().forEach(member -> ids.add(member.consumerId()));
    admin.describeStreamsGroups(List.of("streams")).all().get().get("streams").members().forEach(member -> ids.add(member.memberId()));
    if (ids.size() != 4) throw new IllegalStateException("the groups have the members " + ids);
    return ids;
  }

  static List<String> processedBy(String group) {
    return processed.computeIfAbsent(group, name -> new CopyOnWriteArrayList<>());
  }

  static boolean hasEveryGroup(String value) {
    return processed.size() == 6 && processed.values().stream().allMatch(values -> values.contains(value));
  }

  static void await(BooleanSupplier condition) throws InterruptedException {
    while (!condition.getAsBoolean()) Thread.sleep(50);
  }

  static void inBackground(Runnable work) {
    var thread = new Thread(work);
    thread.setDaemon(true);
    thread.start();
  }

  static Map<String, Object> settings(Map<String, Object> more) {
    Map<String, Object> all = new HashMap<>(more);
    all.put("bootstrap.servers", address);
    return all;
  }
}
