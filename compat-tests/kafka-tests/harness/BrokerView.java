package pyralog;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import kafka.server.SharedServer;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DescribeDelegationTokenRequestData;
import org.apache.kafka.common.message.DescribeDelegationTokenResponseData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData;
import org.apache.kafka.common.requests.DescribeDelegationTokenResponse;
import org.apache.kafka.common.security.scram.ScramCredential;
import org.apache.kafka.common.security.token.delegation.internals.DelegationTokenCache;
import org.apache.kafka.coordinator.group.GroupConfig;
import org.apache.kafka.metadata.BrokerState;
import org.apache.kafka.security.CredentialProvider;

/** Stands in for BrokerServer, and for those of its parts of which the tests need only a method or two. */
public final class BrokerView extends ServerView {
    public BrokerView(SharedServer shared) {
        super(shared);
    }

    public void shutdown(Duration timeout) throws Exception {
        shutdown();
    }

    public boolean isShutdown() {
        return node.inspector == null || !node.isRunning();
    }

    public BrokerState brokerState() {
        return isShutdown() ? BrokerState.NOT_RUNNING : BrokerState.RUNNING;
    }

    public Object metadataCache() {
        return new MetadataView(node);
    }

    public Object replicaManager() {
        return new ReplicasView(node);
    }

    public Object logManager() {
        return new ReplicasView(node);
    }

    public Object dataPlaneRequestProcessor() {
        return this;
    }

    public int brokerId() {
        return config().nodeId();
    }

    public boolean isConsumerGroupProtocolEnabled() {
        return config().getList("group.coordinator.rebalance.protocols").contains("consumer")
            && node.nearestInspector().featureLevel("group.version") > 0;
    }

    public Object groupCoordinator() {
        return this;
    }

    /** For tests that create `__consumer_offsets` themselves. */
    public Map<String, String> groupMetadataTopicConfigs() {
        return Map.of("cleanup.policy", "compact");
    }

    public Object groupConfigManager() {
        return this;
    }

    public Optional<GroupConfig> groupConfig(String group) {
        return Optional.of(new GroupConfig(node.nearestInspector().configs(ConfigResource.Type.GROUP, group, false)));
    }

    public DelegationTokenCache tokenCache() {
        DescribeDelegationTokenResponseData response =
            node.nearestInspector().send(new DescribeDelegationTokenRequestData().setOwners(null));
        var cache = new DelegationTokenCache(List.of());
        for (var token : new DescribeDelegationTokenResponse(response).tokens()) cache.updateCache(token, Map.of());
        return cache;
    }

    /** The tests only wait for a user to appear, so the credentials have no keys. */
    public CredentialProvider credentialProvider() {
        DescribeUserScramCredentialsResponseData response =
            node.nearestInspector().send(new DescribeUserScramCredentialsRequestData());
        var provider = new CredentialProvider(List.of("SCRAM-SHA-256", "SCRAM-SHA-512"), null);
        for (var user : response.results()) {
            for (var info : user.credentialInfos()) {
                var credential = new ScramCredential(null, null, null, info.iterations());
                provider.updateCredential(ScramMechanism.fromType(info.mechanism()), user.user(), credential);
            }
        }
        return provider;
    }
}
