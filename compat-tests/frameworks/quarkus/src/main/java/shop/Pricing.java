package shop;

import io.quarkus.runtime.StartupEvent;
import io.smallrye.reactive.messaging.annotations.Blocking;
import jakarta.enterprise.context.ApplicationScoped;
import jakarta.enterprise.event.Observes;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.eclipse.microprofile.config.inject.ConfigProperty;
import org.eclipse.microprofile.reactive.messaging.Incoming;
import org.eclipse.microprofile.reactive.messaging.Outgoing;

@ApplicationScoped
public class Pricing {
    @ConfigProperty(name = "kafka.bootstrap.servers")
    String servers;

    void declareTopic(@Observes StartupEvent event) throws Exception {
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", servers))) {
            admin.createTopics(List.of(new NewTopic("priced", 4, (short) 1))).all().get();
        }
    }

    @Incoming("orders")
    @Outgoing("priced")
    @Blocking
    public String price(String order) throws InterruptedException {
        Thread.sleep(order.equals("slow") ? 1_000 : 0);
        return "priced " + order;
    }
}
