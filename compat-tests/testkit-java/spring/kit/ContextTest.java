package kit;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Configuration;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.TestPropertySource;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;
import pyralog.junit.Fault;
import pyralog.spring.EmbeddedPyralog;
import pyralog.spring.EmbeddedPyralogBroker;

/** Surefire leaves out the nested classes, which this test runs. */
class ContextTest {
    @Configuration
    static class Empty {
    }

    @SpringJUnitConfig(Empty.class)
    @DirtiesContext
    @TestPropertySource(properties = "shop.topic=orders")
    @EmbeddedPyralog(topics = "${shop.topic}")
    static class InContext {
        @Test
        void fails(@Autowired EmbeddedPyralogBroker broker) {
            failWithFault(broker);
        }
    }

    @EmbeddedPyralog(topics = "orders")
    static class Plain {
        @Test
        void fails(EmbeddedPyralogBroker broker) {
            failWithFault(broker);
        }
    }

    private static void failWithFault(EmbeddedPyralogBroker broker) {
        broker.pyralog().fault(Fault.on("Fetch").close());
        throw new IllegalStateException(broker.getTopics().toString());
    }

    @Test
    void aFailureIsExplainedOnceAndTheBrokerEndsWithItsClass() {
        long processes = ProcessHandle.current().children().count();
        SummaryGeneratingListener listener = new SummaryGeneratingListener();
        LauncherFactory.create().execute(LauncherDiscoveryRequestBuilder.request()
                .selectors(DiscoverySelectors.selectClass(InContext.class), DiscoverySelectors.selectClass(Plain.class))
                .build(), listener);
        assertThat(listener.getSummary().getFailures()).hasSize(2).allSatisfy(failure -> {
            assertThat(failure.getException()).hasMessage("[orders]");
            assertThat(failure.getException().getSuppressed()).singleElement().asString().contains("Fetch");
        });
        assertThat(ProcessHandle.current().children().count()).isEqualTo(processes);
    }
}
