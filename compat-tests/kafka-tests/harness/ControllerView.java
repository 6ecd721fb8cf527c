package pyralog;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import kafka.server.SharedServer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.controller.ResultOrError;
import org.apache.kafka.metadata.KafkaConfigSchema;
import org.apache.kafka.metadata.bootstrap.BootstrapMetadata;
import org.apache.kafka.test.TestUtils;

/** Stands in for ControllerServer and its Controller. */
public final class ControllerView extends ServerView {
    public ControllerView(SharedServer shared, KafkaConfigSchema schema, BootstrapMetadata bootstrap) {
        super(shared);
        node.settings.bootstrap = bootstrap;
    }

    public CompletableFuture<Integer> socketServerFirstBoundPortFuture() {
        return CompletableFuture.completedFuture(node.settings.port(config().controllerListenerNames().get(0)));
    }

    public Object controller() {
        return this;
    }

    public boolean isActive() {
        if (!node.isRunning()) return false;
        return config().quorumConfig().voters().size() == 1
            || node.nearestInspector().quorum().leaderId() == config().nodeId();
    }

    public CompletableFuture<Void> waitForReadyBrokers(int count) throws InterruptedException {
        TestUtils.waitForCondition(
            () -> count == 0 || node.nearestInspector().metadata(List.of()).brokers().size() >= count,
            "Fewer than " + count + " brokers are ready.");
        return CompletableFuture.completedFuture(null);
    }

    public CompletableFuture<Map<String, Uuid>> findAllTopicIds(Object context) {
        return CompletableFuture.completedFuture(node.nearestInspector().metadata(null).topics().stream()
            .collect(Collectors.toMap(topic -> topic.name(), topic -> topic.topicId())));
    }

    public CompletableFuture<Map<String, ResultOrError<Uuid>>> findTopicIds(Object context, Collection<String> names) {
        return findAllTopicIds(context).thenApply(ids -> names.stream().collect(Collectors.toMap(
            name -> name,
            name -> ids.containsKey(name)
                ? new ResultOrError<>(ids.get(name))
                : new ResultOrError<>(Errors.UNKNOWN_TOPIC_OR_PARTITION, name))));
    }
}
