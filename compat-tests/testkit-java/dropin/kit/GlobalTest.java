package kit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import pyralog.junit.PyralogBroker;
import pyralog.spring.GlobalBroker;

/** Surefire leaves out the nested class, which this test runs. */
class GlobalTest {
    static class WithoutAnnotation {
        @Test
        void hasTheBroker() {
            PyralogBroker broker = GlobalBroker.get().pyralog();
            assertThat(broker.nodes()).hasSize(2);
            assertThat(broker.bootstrapServers()).isEqualTo(System.getProperty("shop.brokers"))
                    .isEqualTo(System.getProperty("spring.embedded.kafka.brokers"));
            assertThat(broker.explainTopic("payments")).contains("payments-2");
            assertThat(broker.warnings()).singleElement().asString().contains("group.id");
            assertThat(ProcessHandle.of(broker.pid()).orElseThrow().info().arguments().orElseThrow())
                    .contains("--live-clients");
        }
    }

    @Test
    void theGlobalBrokerLivesAsLongAsTheTestRun(@TempDir Path folder) throws IOException {
        Path file = Files.writeString(folder.resolve("broker.properties"), "group.id=test");
        long processes = ProcessHandle.current().children().count();
        SummaryGeneratingListener listener = new SummaryGeneratingListener();
        LauncherFactory.create().execute(LauncherDiscoveryRequestBuilder.request()
                .selectors(DiscoverySelectors.selectClass(WithoutAnnotation.class))
                .configurationParameters(Map.of(
                        "spring.kafka.global.embedded.enabled", "true",
                        "spring.kafka.embedded.count", "2",
                        "spring.kafka.embedded.ports", "0,0",
                        "spring.kafka.embedded.topics", "orders,payments",
                        "spring.kafka.embedded.partitions", "3",
                        "spring.kafka.embedded.broker.properties.location", file.toUri().toString(),
                        "spring.embedded.kafka.brokers.property", "shop.brokers",
                        "pyralog.liveClients", "true"))
                .build(), listener);
        assertThat(listener.getSummary().getFailures()).map(failure -> failure.getException()).isEmpty();
        assertThat(listener.getSummary().getTestsSucceededCount()).isOne();
        assertThat(ProcessHandle.current().children().count()).isEqualTo(processes);
        assertThatThrownBy(GlobalBroker::get).hasMessageContaining("No global broker is running");
    }
}
