package pyralog.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.core.annotation.AliasFor;
import org.springframework.test.context.aot.DisabledInAotMode;

/**
 * Takes the place of {@code @EmbeddedKafka}, and has the attributes of all its releases since 3.1. A Spring test gets
 * the bean {@code embeddedKafka}; any other Jupiter test gets the broker as a parameter.
 */
@Documented
@Inherited
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@ExtendWith(EmbeddedPyralogExtension.class)
@DisabledInAotMode
public @interface EmbeddedPyralog {
    @AliasFor("count")
    int value() default 1;

    /** The number of brokers. */
    @AliasFor("value")
    int count() default 1;

    /** Sets {@code controlled.shutdown.enable}. */
    boolean controlledShutdown() default false;

    /** One port for each broker; 0 picks a free one. */
    int[] ports() default {0};

    /** The number of partitions of {@link #topics}, and the default of {@code num.partitions}. */
    int partitions() default 2;

    /** Topics to create, with a replica on each broker. They may contain placeholders. */
    String[] topics() default {};

    /** Settings as {@code key=value}. They may contain placeholders. */
    String[] brokerProperties() default {};

    /** A resource with settings, which {@link #brokerProperties} overrides. */
    String brokerPropertiesLocation() default "";

    /** The system property that gets the addresses, besides {@code spring.embedded.kafka.brokers}. */
    String bootstrapServersProperty() default "spring.kafka.bootstrap-servers";

    /** The time limit for adding topics, in seconds. */
    int adminTimeout() default 10;

    /** See {@link pyralog.junit.PyralogOptions#liveClients}. */
    boolean liveClients() default false;

    /** If false, a port that is taken fails the start. Otherwise the broker uses a free one. */
    boolean kraft() default true;

    /** It has no effect, since there is no ZooKeeper. */
    int zookeeperPort() default 0;

    /** It has no effect, since there is no ZooKeeper. */
    int zkConnectionTimeout() default 18_000;

    /** It has no effect, since there is no ZooKeeper. */
    int zkSessionTimeout() default 18_000;
}
