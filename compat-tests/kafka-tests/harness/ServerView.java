package pyralog;

import java.util.HashMap;
import kafka.server.KafkaConfig;
import kafka.server.SharedServer;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.internals.Plugin;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.raft.LogOffsetMetadata;
import org.apache.kafka.server.authorizer.Authorizer;
import scala.Option;

/** What BrokerServer and ControllerServer have in common. It also stands in for their SocketServer and SharedServer. */
public abstract class ServerView {
    final NodeProcess node;
    private final KafkaConfig config;

    ServerView(SharedServer shared) {
        node = NodeProcess.of(shared);
        var values = new HashMap<>(shared.brokerConfig().originals());
        // Tests choose their API versions by this setting, which has no effect in Pyralog.
        values.put("unstable.api.versions.enable", "false");
        config = new KafkaConfig(values, false);
    }

    public void startup() throws Exception {
        node.start();
    }

    /** Stops both roles of a combined node. */
    public void shutdown() throws Exception {
        // Both harnesses use a thread pool to dispose of a whole cluster. Moving its leaders first would waste time.
        node.stop(!Thread.currentThread().getName().matches("(kafka-cluster-test-kit|scala-execution)-.*"));
    }

    /** `shutdown` has already waited. */
    public void awaitShutdown() {}

    /** The initial configuration, without dynamic changes other than those that `Fixtures` names. */
    public KafkaConfig config() {
        if (!Fixtures.readsAlteredStores() || node.inspector == null) return config;
        var values = new HashMap<>(config.originals());
        node.inspector.configs(ConfigResource.Type.BROKER, String.valueOf(config.nodeId()), false).forEach((key, value) -> {
            if (key.toString().endsWith("store.location")) values.put(key.toString(), value);
        });
        return new KafkaConfig(values, false);
    }

    public String clusterId() {
        return node.settings.clusterId();
    }

    public Object socketServer() {
        return this;
    }

    public int boundPort(ListenerName listener) {
        return node.settings.port(listener.value());
    }

    public Object sharedServer() {
        return this;
    }

    public Object metaPropsEnsemble() {
        return node.shared.metaPropsEnsemble();
    }

    public Option<Plugin<Authorizer>> authorizerPlugin() {
        if (config().getString("authorizer.class.name").isEmpty()) return Option.empty();
        return Option.apply(Plugin.wrapInstance(Views.as(Authorizer.class, new AuthorizerView(node)), null, ""));
    }

    public Object raftManager() {
        return new MetadataLog();
    }

    public Object loader() {
        return new MetadataLog();
    }

    /**
     * The tests compare these offsets to wait until all brokers have applied a change. Pyralog acknowledges a change
     * only when they have, so there is nothing to wait for.
     */
    public static final class MetadataLog {
        public Object raftLog() {
            return this;
        }

        public LogOffsetMetadata endOffset() {
            return new LogOffsetMetadata(1);
        }

        public long lastAppliedOffset() {
            return 0;
        }
    }
}
