package pyralog.spring;

import java.lang.module.ModuleDescriptor.Version;
import org.springframework.kafka.test.context.EmbeddedKafka;
import pyralog.junit.PyralogException;

/** The release of spring-kafka-test on the class path. This class loads with any of them. */
public final class SpringKafkaVersion {
    /** null if the library was repackaged without its manifest. */
    private static final String VERSION = EmbeddedKafka.class.getPackage().getImplementationVersion();

    private SpringKafkaVersion() {
    }

    /** Call this before {@link EmbeddedPyralogBroker} is loaded, which would fail with an obscure error. */
    public static void check(String feature) {
        if (isBefore(3, 1)) {
            throw new PyralogException(requirement(feature, "3.1 (Spring Boot 3.2)"));
        }
    }

    static boolean isBefore(int major, int minor) {
        return VERSION != null && Version.parse(VERSION).compareTo(Version.parse(major + "." + minor)) < 0;
    }

    static String requirement(String feature, String release) {
        return feature + " needs spring-kafka-test " + release + " or newer, but this project has " + VERSION + ".";
    }
}
