package pyralog.spring;

import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.function.Supplier;

/**
 * The first Kafka client of a JVM takes longer to load its classes than the broker takes to start, so both happen at
 * the same time.
 */
final class ClientClasses {
    /** Every client needs the first three, whose initializers load hundreds of others. */
    private static final List<String> NAMES = List.of("common.protocol.ApiKeys", "common.protocol.Errors",
            "clients.NetworkClient", "clients.producer.ProducerConfig", "clients.producer.KafkaProducer");

    private ClientClasses() {
    }

    /** Waits for the classes too: two threads that initialize classes which refer to each other can deadlock. */
    static <T> T loadDuring(Supplier<T> start) {
        Thread loader = Thread.ofPlatform().name("pyralog-client-classes").daemon().start(ClientClasses::load);
        T result = start.get();
        try {
            // The limit matters if the caller is itself a class initializer that one of these classes waits for.
            loader.join(5000);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return result;
    }

    private static void load() {
        try {
            for (String name : NAMES) {
                Class.forName("org.apache.kafka." + name);
            }
            // Clients register their metrics there.
            ManagementFactory.getPlatformMBeanServer();
        } catch (ClassNotFoundException | LinkageError e) {
            // A client that needs the class reports the error itself.
        }
    }
}
