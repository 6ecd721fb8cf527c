package org.springframework.kafka.test.junit;

import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestPlan;
import pyralog.spring.GlobalBroker;
import pyralog.spring.SpringKafkaVersion;

/**
 * Makes Spring's global embedded broker a Pyralog. spring-kafka-test registers a listener of this name with JUnit, and
 * this class takes its place by preceding it on the class path. Tests may refer to the constants.
 */
public class GlobalEmbeddedKafkaTestExecutionListener implements TestExecutionListener {
    public static final String LISTENER_ENABLED_PROPERTY_NAME = "spring.kafka.global.embedded.enabled";
    public static final String COUNT_PROPERTY_NAME = "spring.kafka.embedded.count";
    public static final String PORTS_PROPERTY_NAME = "spring.kafka.embedded.ports";
    public static final String TOPICS_PROPERTY_NAME = "spring.kafka.embedded.topics";
    public static final String PARTITIONS_PROPERTY_NAME = "spring.kafka.embedded.partitions";
    public static final String KRAFT_PROPERTY_NAME = "spring.kafka.embedded.kraft";
    public static final String BROKER_PROPERTIES_LOCATION_PROPERTY_NAME =
            "spring.kafka.embedded.broker.properties.location";

    private Runnable stop;

    @Override
    public void testPlanExecutionStarted(TestPlan plan) {
        if (plan.getConfigurationParameters().getBoolean(LISTENER_ENABLED_PROPERTY_NAME).orElse(false)) {
            SpringKafkaVersion.check("Pyralog's global broker");
            stop = GlobalBroker.start(plan.getConfigurationParameters()::get);
        }
    }

    @Override
    public void testPlanExecutionFinished(TestPlan plan) {
        if (stop != null) {
            stop.run();
            stop = null;
        }
    }
}
