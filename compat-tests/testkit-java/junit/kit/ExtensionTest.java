package kit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.Map;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;
import pyralog.junit.PyralogBroker;
import pyralog.junit.PyralogTest;

/** Surefire leaves out the nested classes, which these tests run. */
class ExtensionTest {
    @PyralogTest(config = "message.max.bytes=20")
    static class Failing {
        @Test
        void sendsTooMuch(PyralogBroker broker) throws Exception {
            Clients.send(broker, "orders");
        }
    }

    @PyralogTest(topics = "orders")
    static class Parallel {
        @RepeatedTest(4)
        void isAlone(PyralogBroker broker) throws Exception {
            assertEquals(0, Clients.send(broker, "orders"));
            assertEquals(1, Clients.send(broker, "orders"));
        }
    }

    private static TestExecutionSummary run(Class<?> tests, Map<String, String> parameters) {
        SummaryGeneratingListener listener = new SummaryGeneratingListener();
        LauncherFactory.create().execute(LauncherDiscoveryRequestBuilder.request()
                .selectors(DiscoverySelectors.selectClass(tests))
                .configurationParameters(parameters).build(), listener);
        assertEquals(0, ProcessHandle.current().children().count());
        return listener.getSummary();
    }

    @Test
    void aFailureHasTheBrokersExplanation() {
        StringWriter trace = new StringWriter();
        run(Failing.class, Map.of()).getFailures().get(0).getException().printStackTrace(new PrintWriter(trace));
        assertTrue(trace.toString().matches("(?s).*Suppressed: Pyralog explains:.*orders.*"), trace.toString());
    }

    @Test
    void parallelTestsTakeTurns() {
        Map<String, String> parallel = Map.of(
                "junit.jupiter.execution.parallel.enabled", "true",
                "junit.jupiter.execution.parallel.mode.default", "concurrent",
                "junit.jupiter.execution.parallel.config.dynamic.factor", "4");
        assertEquals(4, run(Parallel.class, parallel).getTestsSucceededCount());
    }
}
