package pyralog;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Properties;
import org.apache.kafka.clients.admin.FeatureUpdate;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.UpdateFeaturesRequestData;
import org.apache.kafka.common.message.UpdateFeaturesResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.DescribeConfigsResponse;
import org.apache.kafka.common.requests.DescribeQuorumRequest;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.metadata.bootstrap.BootstrapMetadata;

/**
 * A super user's connection to one broker, over which the views read its state. Kafka's admin client would choose the
 * broker itself, and the tests would report its thread as a leak.
 */
final class Inspector {
    static final String LISTENER = "INSPECTOR";
    static final String USER = "inspector";
    static final String PASSWORD = "secret";

    private final int port;
    private Socket socket;

    Inspector(int port) {
        this.port = port;
    }

    static Socket logIn(int port, String user) throws IOException {
        var socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.setTcpNoDelay(true);
        socket.setSoTimeout(60_000);
        exchange(socket, new SaslHandshakeRequestData().setMechanism("PLAIN"));
        exchange(socket, new SaslAuthenticateRequestData().setAuthBytes(Utils.utf8("\0" + user + "\0" + PASSWORD)));
        return socket;
    }

    private static ApiMessage exchange(Socket socket, ApiMessage request) throws IOException {
        ApiKeys key = ApiKeys.forId(request.apiKey());
        var header = new RequestHeader(key, key.latestVersion(false), USER, 0);
        ByteBuffer body = RequestUtils.serialize(header.data(), header.headerVersion(), request, header.apiVersion());
        ByteBuffer frame = ByteBuffer.allocate(Integer.BYTES + body.remaining()).putInt(body.remaining()).put(body);
        socket.getOutputStream().write(frame.array());
        var in = new DataInputStream(socket.getInputStream());
        return AbstractResponse.parseResponse(ByteBuffer.wrap(in.readNBytes(in.readInt())), header).data();
    }

    @SuppressWarnings("unchecked")
    synchronized <Response extends ApiMessage> Response send(ApiMessage request) {
        boolean isNew = socket == null;
        try {
            if (isNew) socket = logIn(port, USER);
            return (Response) exchange(socket, request);
        } catch (IOException error) {
            close();
            if (isNew) throw new UncheckedIOException(error);
            // The test may have configured a short life for connections.
            return send(request);
        }
    }

    synchronized void close() {
        Utils.closeQuietly(socket, LISTENER);
        socket = null;
    }

    /** With null for all topics. */
    MetadataResponseData metadata(List<String> topics) {
        return send(new MetadataRequestData()
            .setAllowAutoTopicCreation(false)
            .setTopics(topics == null ? null : MetadataRequest.convertToMetadataRequestTopic(topics)));
    }

    DescribeQuorumResponseData.PartitionData quorum() {
        DescribeQuorumResponseData response =
            send(DescribeQuorumRequest.singletonRequest(Topic.CLUSTER_METADATA_TOPIC_PARTITION));
        return response.topics().get(0).partitions().get(0);
    }

    short featureLevel(String name) {
        ApiVersionsResponseData response =
            send(new ApiVersionsRequestData().setClientSoftwareName(USER).setClientSoftwareVersion("1"));
        var feature = response.finalizedFeatures().find(name);
        return feature == null ? 0 : feature.maxVersionLevel();
    }

    void lowerFeatures(BootstrapMetadata bootstrap) {
        for (String name : List.of("transaction.version", "group.version", "share.version", "streams.version")) {
            if (bootstrap.featureLevel(name) >= featureLevel(name)) continue;
            var request = new UpdateFeaturesRequestData();
            request.featureUpdates().add(new UpdateFeaturesRequestData.FeatureUpdateKey()
                .setFeature(name)
                .setMaxVersionLevel(bootstrap.featureLevel(name))
                .setUpgradeType(FeatureUpdate.UpgradeType.SAFE_DOWNGRADE.code()));
            UpdateFeaturesResponseData response = send(request);
            Errors.forCode(response.errorCode()).maybeThrow();
        }
    }

    /** The settings of a topic or group, without those that have no value. */
    Properties configs(ConfigResource.Type type, String name, boolean onlyTopicOverrides) {
        DescribeConfigsResponseData response = send(new DescribeConfigsRequestData().setResources(List.of(
            new DescribeConfigsRequestData.DescribeConfigsResource()
                .setResourceType(type.id()).setResourceName(name).setConfigurationKeys(null))));
        var values = new Properties();
        for (var each : response.results().get(0).configs()) {
            boolean isOverride = each.configSource() == DescribeConfigsResponse.ConfigSource.TOPIC_CONFIG.id();
            if (each.value() != null && (isOverride || !onlyTopicOverrides)) values.put(each.name(), each.value());
        }
        return values;
    }
}
