package pyralog.spring;

import java.io.IOException;
import java.io.StringReader;
import java.lang.annotation.Annotation;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.TreeMap;
import java.util.function.Function;
import org.springframework.core.annotation.AnnotationAttributes;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.core.io.DefaultResourceLoader;
import org.springframework.core.io.support.PropertiesLoaderUtils;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import pyralog.junit.PyralogException;

/** Reads the attributes by name, because those of {@code @EmbeddedKafka} differ between its releases. */
final class BrokerAnnotation {
    private static final List<String> ZOOKEEPER = List.of("zookeeperPort", "zkConnectionTimeout", "zkSessionTimeout");
    private static final List<String> APPLIED = List.of("value", "count", "controlledShutdown", "ports", "partitions",
            "topics", "brokerProperties", "brokerPropertiesLocation", "bootstrapServersProperty", "adminTimeout",
            "kraft");

    private BrokerAnnotation() {
    }

    /** Call this before {@link EmbeddedPyralogBroker} is loaded, which would fail with an obscure error. */
    static void checkSpringKafka() {
        if (!EmbeddedKafkaBroker.class.isInterface()) {
            throw new PyralogException("@EmbeddedPyralog needs spring-kafka-test 3.1 (Spring Boot 3.2) or newer");
        }
    }

    static EmbeddedPyralogBroker brokerOf(Annotation annotation, Function<String, String> placeholders) {
        AnnotationAttributes attributes = AnnotationUtils.getAnnotationAttributes(null, annotation);
        for (String name : attributes.keySet()) {
            Object byDefault = AnnotationUtils.getDefaultValue(annotation, name);
            if (!APPLIED.contains(name) && !Objects.deepEquals(attributes.get(name), byDefault)) {
                String reason = ZOOKEEPER.contains(name) ? "Pyralog has no ZooKeeper" : "Pyralog does not support it";
                throw new PyralogException("Remove the attribute " + name + ": " + reason);
            }
        }
        int count = attributes.<Integer>getNumber("count");
        String[] topics = Arrays.stream(attributes.getStringArray("topics")).map(placeholders).toArray(String[]::new);
        EmbeddedPyralogBroker broker =
                new EmbeddedPyralogBroker(count, attributes.<Integer>getNumber("partitions"), topics)
                        .adminTimeout(attributes.<Integer>getNumber("adminTimeout"))
                        .brokerProperties(settingsOf(attributes, placeholders));
        int[] ports = (int[]) attributes.get("ports");
        if (!Arrays.equals(ports, new int[] {0})) {
            broker.kafkaPorts(ports);
        }
        String property = attributes.getString("bootstrapServersProperty");
        return property.isBlank() ? broker : broker.brokerListProperty(property);
    }

    private static Map<String, String> settingsOf(
            AnnotationAttributes attributes, Function<String, String> placeholders) {
        Properties properties = new Properties();
        properties.put("controlled.shutdown.enable", String.valueOf(attributes.getBoolean("controlledShutdown")));
        String location = placeholders.apply(attributes.getString("brokerPropertiesLocation"));
        try {
            if (!location.isBlank()) {
                PropertiesLoaderUtils.loadProperties(new DefaultResourceLoader().getResource(location))
                        .forEach((key, value) -> properties.put(key, placeholders.apply((String) value)));
            }
            for (String line : attributes.getStringArray("brokerProperties")) {
                properties.load(new StringReader(placeholders.apply(line)));
            }
        } catch (IOException e) {
            throw new PyralogException("Cannot read brokerPropertiesLocation " + location + ": " + e.getMessage(), e);
        }
        Map<String, String> settings = new TreeMap<>();
        properties.forEach((key, value) -> settings.put((String) key, (String) value));
        return settings;
    }
}
