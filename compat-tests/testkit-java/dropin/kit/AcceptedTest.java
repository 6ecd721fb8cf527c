package kit;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.kafka.test.EmbeddedKafkaBrokerFactory;
import org.springframework.kafka.test.context.EmbeddedKafka;
import pyralog.junit.PyralogBroker;
import pyralog.spring.EmbeddedPyralogBroker;

/** Annotations as projects write them for Spring's ZooKeeper and KRaft brokers. */
class AcceptedTest {
    private static final int PARTITIONS = 3;

    @TempDir Path folder;

    /** $A and $B are free ports, and $TAKEN is in use. An expected port of 0 stands for any. */
    record Case(String ports, String expectedPorts, List<String> warnings, List<String> properties) {
        Case(String ports, String expectedPorts, List<String> warnings, String... properties) {
            this(ports, expectedPorts, warnings, List.of(properties));
        }
    }

    static Stream<Case> cases() {
        return Stream.of(
                new Case("0", "$A", List.of(), "listeners=PLAINTEXT://localhost:$A", "port=$A"),
                new Case("0", "0", List.of("group.id", "min.cleanable.dirty.ratio", "1048576", "num.io.threads",
                        "shop.Policy", "zookeeper.session", "--odd", "broker.id", "port=none"),
                        "group.id=test", "min.cleanable.dirty.ratio=0.01", "log.segment.bytes=10", "num.io.threads=1",
                        "create.topic.policy.class.name=shop.Policy", "zookeeper.session.timeout.ms=9000",
                        "log.message.format.version=2.8", "--odd", "broker.id=-1", "port=none"),
                new Case("$B,0,$A", "$B,0,$A", List.of("broker.id", "process.roles", "controller.quorum.voters"),
                        "broker.id=1", "process.roles=broker,controller", "controller.quorum.voters=1@localhost:1"),
                new Case("$TAKEN", "0", List.of("$TAKEN is not available", "advertised.listeners"),
                        "listeners=PLAINTEXT://localhost:$TAKEN", "advertised.listeners=PLAINTEXT://localhost:$TAKEN"),
                new Case("$A", "$B", List.of("$A is ignored"), "listeners=PLAINTEXT://127.0.0.1:$B"),
                new Case("0", "$B", List.of(), "listeners=REMOTE://localhost:$A, PLAINTEXT://localhost:$B",
                        "advertised.listeners=REMOTE://localhost:$A,PLAINTEXT://localhost:$B",
                        "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,REMOTE:PLAINTEXT"),
                new Case("0", "$A", List.of("no controller listener", "inter.broker.listener.name"),
                        "listeners=CONTROLLER://localhost:$B,PLAINTEXT://localhost:$A",
                        "inter.broker.listener.name=EXTERNAL"),
                new Case("0,0", "$A,0", List.of("cannot share", "advertised.listeners"),
                        "listeners=EXTERNAL://localhost:$A,OTHER://localhost:$B,CONTROLLER://localhost:0",
                        "advertised.listeners=EXTERNAL://localhost:$A"),
                new Case("0", "$A", List.of("expected NAME://host:port", "first data directory"),
                        "listeners=PLAINTEXT://localhost:$A, port=$A", "log.dirs=$FOLDER/a,$FOLDER/b"),
                new Case("0", "0", List.of("is not writable"), "log.dir=$FOLDER/file/data",
                        "listener.security.protocol.map=EXTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT",
                        "inter.broker.listener.name=EXTERNAL", "transaction.state.log.replication.factor=3"));
    }

    @ParameterizedTest
    @MethodSource("cases")
    void startsAndWarnsAboutWhatHasNoEffect(Case input) throws Exception {
        Files.createFile(folder.resolve("file"));
        try (ServerSocket taken = listen()) {
            UnaryOperator<String> fill = variables(taken);
            int[] ports = numbers(fill.apply(input.ports));
            try (PyralogBroker broker = start(ports, input.properties.stream().map(fill).toArray(String[]::new))) {
                int[] expected = numbers(fill.apply(input.expectedPorts));
                assertThat(broker.nodes()).hasSameSizeAs(expected)
                        .allSatisfy(node -> assertThat(expected[node.nodeId()]).isIn(0, node.port()));
                assertThat(broker.warnings()).hasSameSizeAs(input.warnings);
                input.warnings.forEach(text -> assertThat(broker.warnings().toString()).contains(fill.apply(text)));
                sendToEachPartition(broker, Map.of());
            }
        }
    }

    @Test
    void saslUsersComeFromTheJaasFileOfThisJvm() throws Exception {
        String module = "org.apache.kafka.common.security.plain.PlainLoginModule required ";
        Path file = Files.writeString(folder.resolve("jaas"), "KafkaServer { " + module + "user_shop=\"secret\"; };");
        System.setProperty("java.security.auth.login.config", file.toString());
        try (PyralogBroker broker = start(new int[1], "listeners=SASL_PLAINTEXT://localhost:0",
                "sasl.enabled.mechanisms=PLAIN", "security.inter.broker.protocol=SASL_PLAINTEXT",
                "sasl.mechanism.inter.broker.protocol=PLAIN")) {
            sendToEachPartition(broker, Map.of("security.protocol", "SASL_PLAINTEXT", "sasl.mechanism", "PLAIN",
                    "sasl.jaas.config", module + "username=\"shop\" password=\"secret\";"));
        } finally {
            System.clearProperty("java.security.auth.login.config");
        }
    }

    private static PyralogBroker start(int[] ports, String... properties) {
        Map<String, Object> attributes = Map.of("count", ports.length, "ports", ports, "kraft", true,
                "topics", new String[] {"orders"}, "partitions", PARTITIONS, "brokerProperties", properties);
        EmbeddedKafka annotation = AnnotationUtils.synthesizeAnnotation(attributes, EmbeddedKafka.class, null);
        return ((EmbeddedPyralogBroker) EmbeddedKafkaBrokerFactory.create(annotation)).pyralog();
    }

    private static void sendToEachPartition(PyralogBroker broker, Map<String, Object> security) throws Exception {
        Map<String, Object> config = new HashMap<>(security);
        config.put("bootstrap.servers", broker.bootstrapServers());
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            for (int partition = 0; partition < PARTITIONS; partition++) {
                assertThat(producer.send(new ProducerRecord<>("orders", partition, "7", "a")).get().offset()).isZero();
            }
        }
    }

    private UnaryOperator<String> variables(ServerSocket taken) throws IOException {
        try (ServerSocket a = listen(); ServerSocket b = listen()) {
            return text -> text.replace("$A", "" + a.getLocalPort()).replace("$B", "" + b.getLocalPort())
                    .replace("$TAKEN", "" + taken.getLocalPort()).replace("$FOLDER", folder.toString());
        }
    }

    private static ServerSocket listen() throws IOException {
        return new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
    }

    private static int[] numbers(String list) {
        return Stream.of(list.split(",")).mapToInt(Integer::parseInt).toArray();
    }
}
