import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.*;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.quota.*;
import org.apache.kafka.common.resource.*;
import org.apache.kafka.common.serialization.*;

/**
 * `Moving ADDRESS STEP...` runs these steps against a broker. `write`: the records and offsets that a move must keep.
 * `secure`: an ACL, a user and a quota. `print`: all records and offsets. `settings`: what ZooKeeper would have.
 * `more`: further records and a group offset. `continue`: one more transaction, and the offset of its record.
 */
public class Moving {
  static final TopicPartition TRIMMED = new TopicPartition("trimmed", 0);
  static final TopicPartition COMPACTED = new TopicPartition("compacted", 0);
  static final List<String> TOPICS = List.of("compacted", "plain", "trimmed", "txn");
  static String address;

  public static void main(String[] args) throws Exception {
    address = args[0];
    Admin admin = Admin.create(Map.of("bootstrap.servers", address, "default.api.timeout.ms", 120_000));
    for (String step : List.of(args).subList(1, args.length)) {
      switch (step) {
        case "write" -> write(admin);
        case "secure" -> secure(admin);
        case "more" -> more(admin);
        case "print" -> print(admin);
        case "settings" -> settings(admin);
        case "continue" -> System.out.println("continued at " + transaction(producer("open"), "later", true));
        default -> throw new IllegalArgumentException(step);
      }
    }
    System.out.flush();
    // Closing the producers would abort the open transaction.
    Runtime.getRuntime().halt(0);
  }

  static void write(Admin admin) throws Exception {
    var eager = Map.of("cleanup.policy", "compact", "segment.ms", "100", "min.cleanable.dirty.ratio", "0");
    admin.createTopics(List.of(
        new NewTopic("plain", 3, (short) -1).configs(Map.of("retention.ms", "999999999")),
        new NewTopic("trimmed", 1, (short) -1),
        new NewTopic("compacted", 1, (short) -1).configs(eager),
        new NewTopic("txn", 1, (short) -1))).all().get();
    var producer = producer(null);
    for (String topic : TOPICS) producer.partitionsFor(topic);
    for (int number = 0; number < 30; number++) {
      producer.send(new ProducerRecord<>("plain", number % 2, "k" + number, "v" + number));
      producer.send(new ProducerRecord<>("trimmed", null, "v" + number));
      producer.send(new ProducerRecord<>("compacted", number == 4 ? "once" : "k" + number % 2, "v" + number));
      // Batches of three.
      if (number % 3 == 2) producer.flush();
    }
    long laterMs = System.currentTimeMillis() + 1_000;
    producer.send(new ProducerRecord<>("compacted", 0, laterMs, "rolls", "the segment"));
    producer.flush();
    admin.deleteRecords(Map.of(TRIMMED, RecordsToDelete.beforeOffset(10))).all().get();
    var transactional = producer("done");
    transaction(transactional, "committed", true);
    transaction(transactional, "aborted", false);
    transaction(transactional, "committed too", true);
    var member = consumer("read_committed", "readers");
    member.subscribe(List.of("trimmed"));
    while (member.poll(Duration.ofMillis(100)).isEmpty()) continue;
    member.commitSync(Map.of(TRIMMED, new OffsetAndMetadata(20, Optional.of(0), "note")));
    member.close();
    while (read(COMPACTED, "read_uncommitted").size() > 4) Thread.sleep(200);
    transaction(producer("open"), "open", null);
  }

  static void more(Admin admin) throws Exception {
    var producer = producer(null);
    for (int number = 0; number < 6; number++) producer.send(new ProducerRecord<>("plain", number % 3, "more", "v" + number));
    producer.flush();
    admin.deleteRecords(Map.of(TRIMMED, RecordsToDelete.beforeOffset(13))).all().get();
    admin.alterConsumerGroupOffsets("readers", Map.of(TRIMMED, new OffsetAndMetadata(22, "later"))).all().get();
  }

  /** Also commits the record's offset for a group. `isCommit` null leaves the transaction open. */
  static long transaction(Producer<String, String> producer, String value, Boolean isCommit) throws Exception {
    producer.beginTransaction();
    var sent = producer.send(new ProducerRecord<>("txn", null, value));
    producer.flush();
    var offsets = Map.of(new TopicPartition("txn", 0), new OffsetAndMetadata(sent.get().offset()));
    try (var member = consumer("read_committed", "copiers")) {
      producer.sendOffsetsToTransaction(offsets, member.groupMetadata());
    }
    if (isCommit == Boolean.TRUE) producer.commitTransaction();
    if (isCommit == Boolean.FALSE) producer.abortTransaction();
    return sent.get().offset();
  }

  static void secure(Admin admin) throws Exception {
    var pattern = new ResourcePattern(ResourceType.TOPIC, "secret-", PatternType.PREFIXED);
    var entry = new AccessControlEntry("User:ada", "*", AclOperation.READ, AclPermissionType.ALLOW);
    admin.createAcls(List.of(new AclBinding(pattern, entry))).all().get();
    var info = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 5_000);
    admin.alterUserScramCredentials(List.of(new UserScramCredentialUpsertion("ada", info, "secret"))).all().get();
    var limit = new ClientQuotaAlteration.Op("producer_byte_rate", 12_345.0);
    var entity = new ClientQuotaEntity(Map.of("user", "ada"));
    admin.alterClientQuotas(List.of(new ClientQuotaAlteration(entity, List.of(limit)))).all().get();
  }

  static void print(Admin admin) throws Exception {
    System.out.println("cluster " + admin.describeCluster().clusterId().get());
    for (var topic : new TreeMap<>(admin.describeTopics(TOPICS).allTopicNames().get()).values()) {
      for (int index = 0; index < topic.partitions().size(); index++) {
        var partition = new TopicPartition(topic.name(), index);
        for (String isolation : List.of("read_uncommitted", "read_committed"))
          System.out.println(partition + " " + isolation + " " + read(partition, isolation) + " " + topic.topicId());
      }
    }
    for (String group : List.of("copiers", "readers")) {
      admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get()
          .forEach((partition, at) -> System.out.println(group + " " + partition + " " + at.offset() + " " + at.metadata()));
    }
    // A wrong leader epoch of the committed offset would stall this consumer.
    var member = consumer("read_committed", "readers");
    member.assign(List.of(TRIMMED));
    ConsumerRecords<String, String> records;
    do records = member.poll(Duration.ofMillis(100)); while (records.isEmpty());
    System.out.println("readers resume at " + records.iterator().next().offset());
  }

  static void settings(Admin admin) throws Exception {
    for (String topic : TOPICS) {
      var resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
      var own = admin.describeConfigs(List.of(resource)).all().get().get(resource).entries().stream()
          .filter(entry -> entry.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG);
      System.out.println(topic + " " + own.map(entry -> entry.name() + "=" + entry.value()).sorted().toList());
    }
    System.out.println(admin.describeAcls(AclBindingFilter.ANY).values().get());
    System.out.println(admin.describeUserScramCredentials().all().get());
    System.out.println(admin.describeClientQuotas(ClientQuotaFilter.all()).entities().get());
  }

  static List<String> read(TopicPartition partition, String isolation) {
    try (var consumer = consumer(isolation, null)) {
      consumer.assign(List.of(partition));
      long endOffset = consumer.endOffsets(List.of(partition)).get(partition);
      List<String> records = new ArrayList<>();
      while (consumer.position(partition) < endOffset) {
        for (var record : consumer.poll(Duration.ofMillis(100)))
          records.add(record.offset() + ":" + record.key() + "=" + record.value() + "@" + record.timestamp());
      }
      return records;
    }
  }

  static Producer<String, String> producer(String transactionalId) {
    Map<String, Object> settings = new HashMap<>(Map.of("bootstrap.servers", address, "linger.ms", 20_000));
    settings.putAll(Map.of("compression.type", "gzip", "max.block.ms", 120_000));
    if (transactionalId != null)
      settings.putAll(Map.of("transactional.id", transactionalId, "transaction.timeout.ms", 900_000));
    var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
    if (transactionalId != null) producer.initTransactions();
    return producer;
  }

  static Consumer<String, String> consumer(String isolation, String group) {
    Map<String, Object> settings = new HashMap<>(Map.of("bootstrap.servers", address, "isolation.level", isolation));
    settings.putAll(Map.of("auto.offset.reset", "earliest", "enable.auto.commit", false, "fetch.max.wait.ms", 20));
    if (group != null) settings.put("group.id", group);
    return new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
  }
}
