package pyralog;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.stream.Collectors;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.metadata.LeaderAndIsr;
import org.apache.kafka.metadata.LeaderRecoveryState;

/** Stands in for a broker's MetadataCache, with its Metadata responses. */
public record MetadataView(NodeProcess node) {
    private List<MetadataResponseData.MetadataResponsePartition> partitions(String topic) {
        return node.nearestInspector().metadata(List.of(topic)).topics().find(topic).partitions();
    }

    Optional<MetadataResponseData.MetadataResponsePartition> partition(String topic, int index) {
        return partitions(topic).stream().filter(each -> each.partitionIndex() == index).findFirst();
    }

    public boolean contains(String topic) {
        return !partitions(topic).isEmpty();
    }

    public Optional<Integer> numPartitions(String topic) {
        return Optional.of(partitions(topic).size()).filter(count -> count > 0);
    }

    public Optional<LeaderAndIsr> getLeaderAndIsr(String topic, int index) {
        return partition(topic, index).map(each ->
            new LeaderAndIsr(each.leaderId(), each.leaderEpoch(), each.isrNodes(), LeaderRecoveryState.RECOVERED, 0));
    }

    public boolean hasAliveBroker(int id) {
        return node.nearestInspector().metadata(List.of()).brokers().find(id) != null;
    }

    public Optional<Node> getAliveBrokerNode(int id, ListenerName listener) {
        return node.cluster().stream()
            .filter(each -> each.inspector != null && each.shared.brokerConfig().nodeId() == id && hasAliveBroker(id))
            .map(each -> new Node(id, "localhost", each.settings.port(listener.value())))
            .findFirst();
    }

    public Optional<Node> getPartitionLeaderEndpoint(String topic, int index, ListenerName listener) {
        return partition(topic, index).map(each -> getAliveBrokerNode(each.leaderId(), listener).orElse(Node.noNode()));
    }

    public Map<Integer, Node> getPartitionReplicaEndpoints(TopicPartition partition, ListenerName listener) {
        return partition(partition.topic(), partition.partition()).stream()
            .flatMap(each -> each.replicaNodes().stream())
            .flatMap(id -> getAliveBrokerNode(id, listener).stream())
            .collect(Collectors.toMap(Node::id, each -> each));
    }

    public Properties topicConfig(String topic) {
        return node.nearestInspector().configs(ConfigResource.Type.TOPIC, topic, true);
    }
}
