package pyralog;

import java.io.File;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import kafka.cluster.Partition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.metadata.LeaderAndIsr;
import org.apache.kafka.storage.internals.log.LogConfig;
import org.apache.kafka.storage.internals.log.UnifiedLog;
import scala.Option;
import scala.jdk.javaapi.OptionConverters;

/** Stands in for a broker's ReplicaManager and LogManager. */
public final class ReplicasView {
    private final NodeProcess node;

    ReplicasView(NodeProcess node) {
        this.node = node;
    }

    private Optional<Replica> replica(TopicPartition partition) {
        if (node.inspector == null) return Optional.empty();
        DescribeLogDirsResponseData response = node.inspector.send(new DescribeLogDirsRequestData().setTopics(null));
        return response.results().get(0).topics().stream()
            .filter(topic -> topic.name().equals(partition.topic()))
            .flatMap(topic -> topic.partitions().stream())
            .filter(each -> each.partitionIndex() == partition.partition())
            .findFirst()
            .map(each -> new Replica(partition));
    }

    public MetadataView metadataCache() {
        return new MetadataView(node);
    }

    public Object logManager() {
        return this;
    }

    public List<File> liveLogDirs() {
        return List.of(new File(node.shared.brokerConfig().logDirs().get(0)));
    }

    public Option<Partition> onlinePartition(TopicPartition partition) {
        return OptionConverters.toScala(replica(partition).map(each -> Views.as(Partition.class, each)));
    }

    public Optional<UnifiedLog> getLog(TopicPartition partition) {
        if (node.inspector == null) throw new Views.InternalsUnavailable("the logs of a stopped broker");
        return replica(partition).map(each -> Views.as(UnifiedLog.class, each));
    }

    public Optional<UnifiedLog> getLog(TopicPartition partition, boolean isFuture) {
        return isFuture ? Optional.empty() : getLog(partition);
    }

    public Option<UnifiedLog> localLog(TopicPartition partition) {
        return OptionConverters.toScala(getLog(partition));
    }

    /** Stands in for a Partition and its UnifiedLog. */
    public final class Replica {
        private final TopicPartition partition;

        Replica(TopicPartition partition) {
            this.partition = partition;
        }

        private LeaderAndIsr state() {
            return metadataCache().getLeaderAndIsr(partition.topic(), partition.partition()).orElseThrow();
        }

        public int getLeaderEpoch() {
            return state().leaderEpoch();
        }

        public Option<Integer> leaderReplicaIdOpt() {
            return Option.apply(state().leader());
        }

        public Option<UnifiedLog> leaderLogIfLocal() {
            return state().leader() == node.shared.brokerConfig().nodeId() ? localLog(partition) : Option.empty();
        }

        public LogConfig config() {
            return new LogConfig(node.inspector.configs(ConfigResource.Type.TOPIC, partition.topic(), false));
        }

        public long logStartOffset() {
            return offset(ListOffsetsRequest.EARLIEST_TIMESTAMP);
        }

        public long logEndOffset() {
            return offset(ListOffsetsRequest.LATEST_TIMESTAMP);
        }

        private long offset(long timestamp) {
            var wanted = new ListOffsetsRequestData.ListOffsetsPartition()
                .setPartitionIndex(partition.partition()).setTimestamp(timestamp);
            ListOffsetsResponseData response = node.inspector.send(new ListOffsetsRequestData()
                .setReplicaId(ListOffsetsRequest.DEBUGGING_REPLICA_ID)
                .setTopics(ListOffsetsRequest.toListOffsetsTopics(Map.of(partition, wanted))));
            return response.topics().get(0).partitions().get(0).offset();
        }
    }
}
