package pyralog.spring;

import java.util.Optional;
import java.util.function.Function;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.util.Assert;

/** The one broker of a test run with {@code spring.kafka.global.embedded.enabled=true}, which the drop-in starts. */
public final class GlobalBroker {
    private static final String PREFIX = "spring.kafka.embedded.";
    private static volatile EmbeddedPyralogBroker current;

    private GlobalBroker() {
    }

    /** The running broker, for its test controls. */
    public static EmbeddedPyralogBroker get() {
        EmbeddedPyralogBroker broker = current;
        Assert.state(broker != null, "No global broker is running: it needs pyralog-spring-dropin and "
                + "spring.kafka.global.embedded.enabled=true. If its start has failed, JUnit has logged the cause.");
        return broker;
    }

    /** Starts the broker that JUnit's configuration parameters describe, and returns the action that stops it. */
    public static Runnable start(Function<String, Optional<String>> parameters) {
        Function<String, Optional<String>> option = name -> parameters.apply(PREFIX + name).map(String::strip);
        EmbeddedPyralogBroker broker = new EmbeddedPyralogBroker(
                option.apply("count").map(Integer::parseInt).orElse(1),
                option.apply("partitions").map(Integer::parseInt).orElse(2),
                BrokerListeners.elements(option.apply("topics").orElse("")).toArray(String[]::new));
        broker.lenient();
        broker.kraft(option.apply("kraft").map(Boolean::parseBoolean).orElse(true));
        option.apply("ports").map(BrokerListeners::elements)
                .ifPresent(ports -> broker.kafkaPorts(ports.stream().mapToInt(Integer::parseInt).toArray()));
        option.apply("broker.properties.location").ifPresent(
                location -> broker.brokerProperties(BrokerAnnotation.settingsOf(Function.identity(), location)));
        parameters.apply(EmbeddedKafkaBroker.BROKER_LIST_PROPERTY).ifPresent(broker::brokerListProperty);
        broker.applyLiveClientsProperty(name -> parameters.apply(name).orElse("false"));
        broker.afterPropertiesSet();
        // A test may launch a test run of its own.
        EmbeddedPyralogBroker outer = current;
        current = broker;
        return () -> {
            current = outer;
            broker.destroy();
        };
    }
}
