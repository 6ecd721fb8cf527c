package org.springframework.kafka.test;

import java.util.function.Function;
import org.springframework.kafka.test.context.EmbeddedKafka;
import pyralog.spring.EmbeddedPyralogBroker;

/**
 * Makes {@code @EmbeddedKafka} start Pyralog. Spring's factory has no extension point, so this class takes its place
 * by preceding it on the class path.
 */
public final class EmbeddedKafkaBrokerFactory {
    private EmbeddedKafkaBrokerFactory() {
    }

    public static EmbeddedKafkaBroker create(EmbeddedKafka annotation) {
        return create(annotation, Function.identity());
    }

    public static EmbeddedKafkaBroker create(EmbeddedKafka annotation, Function<String, String> placeholders) {
        return EmbeddedPyralogBroker.start(annotation, placeholders);
    }
}
