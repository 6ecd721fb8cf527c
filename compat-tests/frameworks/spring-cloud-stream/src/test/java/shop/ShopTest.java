package shop;

import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import org.junit.jupiter.api.BeforeEach;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Bean;
import pyralog.junit.PyralogBroker;
import pyralog.spring.EmbeddedPyralog;
import pyralog.spring.EmbeddedPyralogBroker;

@SpringBootTest(properties = {
    "spring.cloud.stream.kafka.binder.min-partition-count=4",
    "spring.cloud.stream.bindings.price-in-0.destination=orders",
    "spring.cloud.stream.bindings.price-in-0.group=pricing",
    "spring.cloud.stream.bindings.price-out-0.destination=priced",
    "spring.cloud.stream.bindings.price-out-0.producer.partition-count=4",
    "spring.cloud.stream.bindings.price-out-0.producer.partition-key-expression=3"})
@EmbeddedPyralog(liveClients = true)
class ShopTest extends ShopCases {
    @Autowired EmbeddedPyralogBroker embedded;

    @Override
    protected PyralogBroker broker() {
        return embedded.pyralog();
    }

    @BeforeEach
    void reset() {
        broker().reset();
    }

    @SpringBootApplication
    static class Pricing {
        @Bean
        Function<String, String> price() {
            return order -> {
                LockSupport.parkNanos(order.equals("slow") ? 1_000_000_000 : 0);
                return "priced " + order;
            };
        }
    }
}
