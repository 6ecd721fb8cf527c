package kit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.core.annotation.AnnotationUtils;
import pyralog.spring.EmbeddedPyralog;
import pyralog.spring.EmbeddedPyralogBroker;

class AttributesTest {
    private static void with(Map<String, Object> attributes, Consumer<EmbeddedPyralogBroker> check) {
        EmbeddedPyralogBroker broker = EmbeddedPyralogBroker.start(
                AnnotationUtils.synthesizeAnnotation(attributes, EmbeddedPyralog.class, null),
                text -> text.replace("${size}", "4321"));
        try {
            check.accept(broker);
        } finally {
            broker.destroy();
        }
    }

    private static Map<String, Object> properties(String... lines) {
        return Map.of("brokerProperties", lines);
    }

    private static Config configOf(EmbeddedPyralogBroker broker) {
        ConfigResource node = new ConfigResource(ConfigResource.Type.BROKER, "0");
        return broker.doWithAdminFunction(admin ->
                admin.describeConfigs(List.of(node)).all().toCompletionStage().toCompletableFuture().join().get(node));
    }

    private static int freePort() throws IOException {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return socket.getLocalPort();
        }
    }

    @Test
    void eachWayToNameAPortIsApplied() throws IOException {
        int port = freePort();
        for (Map<String, Object> attributes : List.<Map<String, Object>>of(
                Map.of("ports", new int[] {port}, "kraft", false),
                properties("port=" + port),
                properties("listeners=PLAINTEXT://localhost:" + port, "port=" + port),
                properties("listeners=EXTERNAL://localhost:" + port + ",CONTROLLER://localhost:0"))) {
            with(attributes, broker -> {
                assertThat(broker.getBrokersAsString()).endsWith(":" + port);
                assertThat(configOf(broker).get("num.partitions").value()).isEqualTo("2");
            });
        }
    }

    @Test
    void propertiesOverrideTheirFile(@TempDir Path folder) throws IOException {
        Path file = Files.writeString(folder.resolve("b.properties"), "num.partitions=5\nmessage.max.bytes=${size}");
        with(Map.of("brokerPropertiesLocation", file.toUri().toString(), "controlledShutdown", true,
                "brokerProperties", new String[] {"num.partitions: 7", ""}), broker -> {
            Config config = configOf(broker);
            assertThat(List.of("num.partitions", "message.max.bytes", "controlled.shutdown.enable"))
                    .map(key -> config.get(key).value()).containsExactly("7", "4321", "true");
        });
    }

    @Test
    void aLogDirectoryHoldsTheDataUntilTheEnd(@TempDir Path folder) {
        with(properties("log.dir=" + folder), broker -> assertThat(folder).isDirectoryRecursivelyContaining(
                path -> path.endsWith("identity")));
        assertThat(folder).isEmptyDirectory();
    }

    @Test
    void attributesWithoutEffectGetAWarning() {
        with(Map.of("zookeeperPort", 2181, "zkSessionTimeout", 1, "zkConnectionTimeout", 1, "count", 10), broker ->
                assertThat(broker.pyralog().warnings()).hasSize(4).contains(
                        "The attribute zookeeperPort has no effect: Pyralog has no ZooKeeper.",
                        "count=10 is out of range, so 9 brokers are started."));
    }

    @Test
    void withoutKraftAPortThatIsTakenFailsTheStart() throws IOException {
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            int port = taken.getLocalPort();
            assertThatThrownBy(() -> with(Map.of("ports", new int[] {port}, "kraft", false), broker -> { }))
                    .hasMessageContaining(String.valueOf(port));
        }
    }

    @Test
    void whatCannotBeAppliedIsRejected() {
        Map.<Map<String, Object>, String>of(
                properties("num.partition=3"), "did you mean num.partitions?",
                Map.of("count", 2, "ports", new int[] {9092}), "expected one for each of 2 brokers",
                Map.of("brokerPropertiesLocation", "classpath:absent"), "Cannot read brokerPropertiesLocation",
                Map.of("topics", new String[] {"no spaces"}), "no spaces",
                properties("num.partitions=many"), "num.partitions")
                .forEach((attributes, message) -> assertThatThrownBy(() -> with(attributes, broker -> { }))
                        .hasMessageContaining(message));
    }
}
