package pyralog.junit;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Gives a test class a broker that is reset before each test. Tests, lifecycle methods and constructors get it as a
 * parameter of type {@link PyralogBroker}. For other options, register a {@link PyralogExtension}.
 */
@Documented
@Inherited
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@ExtendWith(PyralogExtension.class)
public @interface PyralogTest {
    int nodes() default 1;

    /** Topics that exist in each test. */
    String[] topics() default {};

    /** The number of partitions of each of {@link #topics}. */
    int partitions() default 1;

    /** Settings as in {@code server.properties}, such as {@code "auto.create.topics.enable=false"}. */
    String[] config() default {};

    /** The paths of JSON Lines files with seed data. */
    String[] seeds() default {};

    boolean registry() default false;

    boolean rest() default false;

    /** See {@link PyralogOptions#liveClients}. */
    boolean liveClients() default false;

    /** Further arguments for {@code pyralog start}. */
    String[] args() default {};
}
