package pyralog.spring;

import java.util.function.Consumer;
import org.springframework.context.ApplicationContext;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestExecutionListener;

/** Tells each broker in the application context when a test begins, and when it has failed. */
final class BrokerTestListener implements TestExecutionListener {
    @Override
    public void beforeTestMethod(TestContext test) {
        forEachBroker(test, EmbeddedPyralogBroker::beginTest);
    }

    @Override
    public void afterTestExecution(TestContext test) {
        Throwable failure = test.getTestException();
        if (failure != null) {
            forEachBroker(test, broker -> broker.explainFailure(failure));
        }
    }

    private static void forEachBroker(TestContext test, Consumer<EmbeddedPyralogBroker> action) {
        if (!test.hasApplicationContext() || !EmbeddedKafkaBroker.class.isInterface()) {
            return;
        }
        ApplicationContext context = test.getApplicationContext();
        for (Object bean : context.getBeansOfType(EmbeddedKafkaBroker.class, false, false).values()) {
            if (bean instanceof EmbeddedPyralogBroker broker) {
                action.accept(broker);
            }
        }
    }
}
