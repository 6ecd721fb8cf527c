package pyralog.spring;

import java.util.List;
import org.springframework.beans.factory.support.DefaultSingletonBeanRegistry;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.MergedContextConfiguration;
import org.springframework.test.context.TestContextAnnotationUtils;

/** Gives the application context of a class with {@link EmbeddedPyralog} its broker. */
final class BrokerCustomizerFactory implements ContextCustomizerFactory {
    @Override
    public ContextCustomizer createContextCustomizer(Class<?> testClass, List<ContextConfigurationAttributes> config) {
        EmbeddedPyralog annotation = TestContextAnnotationUtils.findMergedAnnotation(testClass, EmbeddedPyralog.class);
        if (annotation == null) {
            return null;
        }
        SpringKafkaVersion.check("@EmbeddedPyralog");
        return new Customizer(annotation);
    }

    /** Classes with equal annotations share a cached context, and so its broker. */
    private record Customizer(EmbeddedPyralog annotation) implements ContextCustomizer {
        @Override
        public void customizeContext(ConfigurableApplicationContext context, MergedContextConfiguration config) {
            // It starts before the refresh, because the definitions of other beans refer to its addresses.
            EmbeddedPyralogBroker broker =
                    EmbeddedPyralogBroker.start(annotation, context.getEnvironment()::resolvePlaceholders);
            DefaultSingletonBeanRegistry beans = (DefaultSingletonBeanRegistry) context.getBeanFactory();
            beans.registerSingleton(EmbeddedKafkaBroker.BEAN_NAME, broker);
            // Registered first, it stops after all clients, and also if the refresh fails.
            beans.registerDisposableBean(EmbeddedKafkaBroker.BEAN_NAME, broker);
        }
    }
}
