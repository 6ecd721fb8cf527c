package pyralog.spring;

import org.junit.jupiter.api.Disabled;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestDescriptor;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.launcher.PostDiscoveryFilter;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.util.ClassUtils;
import pyralog.junit.PyralogException;

/**
 * Names a release of Spring that is too old for the drop-in. Such a release never calls the drop-in, and fails with
 * NoClassDefFoundError instead. Of JUnit's hooks that need no registration, only a filter can fail the run before that.
 */
public final class VersionCheck implements PostDiscoveryFilter {
    private static final String SPRING = "org.springframework.kafka.test.";

    @Override
    public FilterResult apply(TestDescriptor test) {
        // Before 3.2, a class of this name can only be the drop-in's.
        if (SpringKafkaVersion.isBefore(3, 2) && isPresent(SPRING + "EmbeddedKafkaBrokerFactory") && hasBroker(test)) {
            String problem = SpringKafkaVersion.requirement("pyralog-spring-dropin", "3.2 (Spring Boot 3.3)");
            if (!isPresent("kafka.server.KafkaConfig")) {
                throw new PyralogException(problem);
            }
            System.getLogger("pyralog").log(System.Logger.Level.WARNING,
                    problem + " " + test.getDisplayName() + " therefore runs on Kafka.");
        }
        return FilterResult.included(null);
    }

    private static boolean hasBroker(TestDescriptor test) {
        if (!(test.getSource().orElse(null) instanceof ClassSource source)) {
            return false;
        }
        MergedAnnotations annotations = MergedAnnotations.from(source.getJavaClass(), SearchStrategy.TYPE_HIERARCHY);
        return annotations.isPresent(SPRING + "context.EmbeddedKafka") && !annotations.isPresent(Disabled.class);
    }

    private static boolean isPresent(String name) {
        return ClassUtils.isPresent(name, VersionCheck.class.getClassLoader());
    }
}
