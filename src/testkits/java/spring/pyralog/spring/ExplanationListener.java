package pyralog.spring;

import org.springframework.context.ApplicationContext;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestExecutionListener;

/** Adds the explanation of each broker in the application context to a test's failure. */
final class ExplanationListener implements TestExecutionListener {
    @Override
    public void afterTestExecution(TestContext test) {
        Throwable failure = test.getTestException();
        if (failure == null || !test.hasApplicationContext() || !EmbeddedKafkaBroker.class.isInterface()) {
            return;
        }
        ApplicationContext context = test.getApplicationContext();
        for (Object bean : context.getBeansOfType(EmbeddedKafkaBroker.class, false, false).values()) {
            if (bean instanceof EmbeddedPyralogBroker broker) {
                broker.explainFailure(failure);
            }
        }
    }
}
