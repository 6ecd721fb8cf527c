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
import org.springframework.util.SystemPropertyUtils;
import pyralog.junit.PyralogException;

/** Reads the attributes by name, because those of {@code @EmbeddedKafka} differ between its releases. */
final class BrokerAnnotation {
    private static final List<String> ZOOKEEPER = List.of("zookeeperPort", "zkConnectionTimeout", "zkSessionTimeout");
    private static final List<String> APPLIED = List.of("value", "count", "controlledShutdown", "ports", "partitions",
            "topics", "brokerProperties", "brokerPropertiesLocation", "bootstrapServersProperty", "adminTimeout",
            "kraft", "liveClients");

    private BrokerAnnotation() {
    }

    static EmbeddedPyralogBroker brokerOf(Annotation annotation, Function<String, String> placeholders) {
        AnnotationAttributes attributes = AnnotationUtils.getAnnotationAttributes(null, annotation);
        int count = attributes.<Integer>getNumber("count");
        String[] topics = Arrays.stream(attributes.getStringArray("topics")).map(placeholders).toArray(String[]::new);
        EmbeddedPyralogBroker broker =
                new EmbeddedPyralogBroker(count, attributes.<Integer>getNumber("partitions"), topics)
                        .adminTimeout(attributes.<Integer>getNumber("adminTimeout"));
        for (String name : attributes.keySet()) {
            Object byDefault = AnnotationUtils.getDefaultValue(annotation, name);
            if (!APPLIED.contains(name) && !Objects.deepEquals(attributes.get(name), byDefault)) {
                String reason = ZOOKEEPER.contains(name) ? "Pyralog has no ZooKeeper." : "Pyralog does not support it.";
                broker.warn("The attribute " + name + " has no effect: " + reason);
            }
        }
        if (!(annotation instanceof EmbeddedPyralog own)) {
            broker.lenient();
        } else if (own.liveClients()) {
            broker.liveClients();
        }
        // Without an application context, placeholders remain for the system properties to resolve.
        broker.applyLiveClientsProperty(
                name -> SystemPropertyUtils.resolvePlaceholders(placeholders.apply("${" + name + ":false}")));
        broker.kraft(!Boolean.FALSE.equals(attributes.get("kraft")));
        if (attributes.getBoolean("controlledShutdown")) {
            broker.brokerProperty("controlled.shutdown.enable", true);
        }
        String location = placeholders.apply(attributes.getString("brokerPropertiesLocation"));
        broker.brokerProperties(settingsOf(placeholders, location, attributes.getStringArray("brokerProperties")));
        int[] ports = (int[]) attributes.get("ports");
        if (!Arrays.equals(ports, new int[] {0})) {
            broker.kafkaPorts(ports);
        }
        String property = attributes.getString("bootstrapServersProperty");
        return property.isBlank() ? broker : broker.brokerListProperty(property);
    }

    /** The lines override the resource at the location, which may be blank. */
    static Map<String, String> settingsOf(Function<String, String> placeholders, String location, String... lines) {
        Properties properties = new Properties();
        try {
            if (!location.isBlank()) {
                PropertiesLoaderUtils.loadProperties(new DefaultResourceLoader().getResource(location))
                        .forEach((key, value) -> properties.put(key, placeholders.apply((String) value)));
            }
            for (String line : lines) {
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
