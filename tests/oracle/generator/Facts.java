import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;

import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor;
import org.apache.kafka.clients.producer.internals.BuiltInPartitioner;
import org.apache.kafka.common.Cluster;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ConsumerProtocolAssignment;
import org.apache.kafka.common.message.ConsumerProtocolSubscription;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.network.ClientInformation;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.utils.internals.AppInfoParser;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.apache.kafka.common.requests.ApiVersionsResponse;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.coordinator.group.GroupConfig;
import org.apache.kafka.coordinator.group.api.assignor.GroupAssignment;
import org.apache.kafka.coordinator.group.api.assignor.PartitionAssignor;
import org.apache.kafka.coordinator.group.api.assignor.SubscribedTopicDescriber;
import org.apache.kafka.coordinator.group.api.assignor.SubscriptionType;
import org.apache.kafka.coordinator.group.modern.Assignment;
import org.apache.kafka.coordinator.group.modern.GroupSpecImpl;
import org.apache.kafka.coordinator.group.modern.MemberSubscriptionAndAssignmentImpl;
import org.apache.kafka.server.common.Feature;
import org.apache.kafka.server.common.FeatureVersion;
import org.apache.kafka.server.common.MetadataVersion;
import org.apache.kafka.server.config.AbstractKafkaConfig;
import org.apache.kafka.server.config.ConfigSynonym;
import org.apache.kafka.server.config.DynamicBrokerConfig;
import org.apache.kafka.server.config.QuotaConfig;
import org.apache.kafka.server.config.ServerTopicConfigSynonyms;
import org.apache.kafka.server.metrics.ClientMetricsConfigs;
import org.apache.kafka.storage.internals.log.LogConfig;

import java.io.BufferedWriter;
import java.io.File;
import java.io.InputStream;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;

/** Writes all test vectors (see ../README.md). The only argument is the output directory. */
public final class Facts {
    static Path out;

    public static void main(String[] args) throws Exception {
        out = Path.of(args[0]);
        Files.createDirectories(out);
        wire();
        headers();
        frames();
        refusals();
        groupRecords();
        consumerProtocol();
        otherMessages();
        Batches.run(out);
        errors();
        apiKeys();
        configs();
        features();
        murmur2();
        coordinatorPartitions();
        assignors();
        definitions();
        ObjectNode dropped = Messages.JSON.createObjectNode();
        Messages.DROPPED.forEach(dropped::put);
        ObjectNode about = Messages.JSON.createObjectNode();
        about.put("kafkaVersion", AppInfoParser.getVersion()).set("casesNotKept", dropped);
        pretty("about.json", about);
    }

    static BufferedWriter lines(String name) throws Exception {
        Path path = out.resolve(name);
        Files.createDirectories(path.getParent());
        return Files.newBufferedWriter(path, StandardCharsets.UTF_8);
    }

    static void line(BufferedWriter writer, JsonNode node) throws Exception {
        writer.write(Messages.JSON.writeValueAsString(node));
        writer.write('\n');
    }

    static void pretty(String name, JsonNode node) throws Exception {
        Files.writeString(out.resolve(name), Messages.JSON.writerWithDefaultPrettyPrinter().writeValueAsString(node) + "\n");
    }

    static ObjectNode object() {
        return Messages.JSON.createObjectNode();
    }

    // ---- requests and responses ------------------------------------------------------------------

    static String kebab(ApiKeys api) {
        return api.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    static Class<?> dataClass(String name) throws ClassNotFoundException {
        return Class.forName("org.apache.kafka.common.message." + name + "Data");
    }

    static Messages.Kind kind(ApiKeys api, boolean request) throws Exception {
        ApiMessage blank = request ? api.messageType.newRequest() : api.messageType.newResponse();
        String name = blank.getClass().getSimpleName().replaceAll("Data$", "");
        return new Messages.Kind(blank.getClass(), Messages.definition("common/message/" + name + ".json"));
    }

    static void wire() throws Exception {
        for (ApiKeys api : ApiKeys.values()) {
            if (!api.hasValidVersion()) continue;
            for (boolean request : new boolean[] {true, false}) {
                Messages.Kind kind = kind(api, request);
                short stable = api.latestVersion(false);
                try (BufferedWriter writer = lines(String.format("wire/%02d-%s-%s.jsonl", api.id, kebab(api), request ? "request" : "response"))) {
                    for (short v = api.oldestVersion(); v <= api.latestVersion(true); v++) {
                        for (Messages.Fixture fixture : Messages.fixtures(kind, v, v == api.oldestVersion() || v == stable)) {
                            ObjectNode node = object();
                            node.put("version", v).put("case", fixture.name());
                            node.put("headerVersion", request ? api.requestHeaderVersion(v) : api.responseHeaderVersion(v));
                            if (v > stable) node.put("unstable", true);
                            node.set("json", fixture.json());
                            if (!fixture.unknownTags().isEmpty()) node.set("unknownTaggedFields", fixture.unknownTags());
                            node.put("hex", Messages.HEX.formatHex(fixture.bytes()));
                            line(writer, node);
                        }
                    }
                }
            }
        }
    }

    static void headers() throws Exception {
        Messages.Kind request = new Messages.Kind(RequestHeaderData.class, Messages.definition("common/message/RequestHeader.json"));
        Messages.Kind response = new Messages.Kind(ResponseHeaderData.class, Messages.definition("common/message/ResponseHeader.json"));
        try (BufferedWriter writer = lines("headers.jsonl")) {
            for (ApiKeys api : ApiKeys.values()) {
                if (!api.hasValidVersion()) continue;
                for (short v = api.oldestVersion(); v <= api.latestVersion(true); v++) {
                    short requestVersion = api.requestHeaderVersion(v);
                    short responseVersion = api.responseHeaderVersion(v);
                    String[] clients = {"client-1", null, "", "größe-日本語"};
                    String[] names = {"plain", "null-client-id", "empty-client-id", "unicode"};
                    for (int i = 0; i < clients.length; i++) {
                        RequestHeaderData data = new RequestHeaderData().setRequestApiKey(api.id).setRequestApiVersion(v)
                            .setCorrelationId(i == 3 ? Integer.MAX_VALUE : i == 2 ? -1 : 7 + v).setClientId(clients[i]);
                        header(writer, api, v, request, requestVersion, names[i], data);
                    }
                    if (request.flexible(requestVersion))
                        header(writer, api, v, request, requestVersion, "unknown-tags", new RequestHeaderData().setRequestApiKey(api.id)
                            .setRequestApiVersion(v).setCorrelationId(5).setClientId("c"));
                    header(writer, api, v, response, responseVersion, "plain", new ResponseHeaderData().setCorrelationId(7 + v));
                    if (response.flexible(responseVersion))
                        header(writer, api, v, response, responseVersion, "unknown-tags", new ResponseHeaderData().setCorrelationId(5));
                }
            }
        }
    }

    static void header(BufferedWriter writer, ApiKeys api, short apiVersion, Messages.Kind kind, short version, String name, Message data) throws Exception {
        ArrayNode tags = Messages.JSON.createArrayNode();
        if (name.equals("unknown-tags")) Messages.addUnknownTags(kind.definition, kind.definition.get("fields"), version, data, "$", tags);
        ObjectNode node = object();
        node.put("api", api.name()).put("key", api.id).put("version", apiVersion).put("direction", kind.dataClass == RequestHeaderData.class ? "request" : "response");
        node.put("headerVersion", version).put("case", name);
        node.set("json", (JsonNode) kind.toJson.invoke(null, data, version, true));
        if (!tags.isEmpty()) node.set("unknownTaggedFields", tags);
        line(writer, node.put("hex", Messages.HEX.formatHex(Messages.write(data, version))));
    }

    // ---- whole requests ---------------------------------------------------------------------------

    /** Complete frames as sent on a connection: size, header and body. */
    static void frames() throws Exception {
        try (BufferedWriter writer = lines("frames.jsonl")) {
            for (ApiKeys api : ApiKeys.values()) {
                if (!api.hasValidVersion()) continue;
                short v = api.latestVersion(false);
                Message request = message(kind(api, true), v);
                Message response = message(kind(api, false), v);
                RequestHeaderData header = new RequestHeaderData().setRequestApiKey(api.id).setRequestApiVersion(v).setCorrelationId(42).setClientId("client-1");
                frame(writer, api, v, "request", "populated-1", RequestUtils.serialize(header, api.requestHeaderVersion(v), request, v));
                frame(writer, api, v, "response", "populated-1", RequestUtils.serialize(new ResponseHeaderData().setCorrelationId(42), api.responseHeaderVersion(v), response, v));
            }
            // A broker's response to each version of ApiVersions, and to an unsupported version.
            for (short v = ApiKeys.API_VERSIONS.oldestVersion(); v <= ApiKeys.API_VERSIONS.latestVersion(); v++) {
                ApiVersionsResponseData data = new ApiVersionsResponseData().setApiKeys(ApiVersionsResponse.filterApis(ApiMessageType.ListenerType.BROKER, false, false));
                frame(writer, ApiKeys.API_VERSIONS, v, "response", "all-apis-of-a-broker-without-telemetry", RequestUtils.serialize(new ResponseHeaderData().setCorrelationId(42), (short) 0, data, v));
            }
            ByteBuffer unknown = RequestUtils.serialize(new RequestHeaderData().setRequestApiKey(ApiKeys.API_VERSIONS.id).setRequestApiVersion((short) 99).setCorrelationId(42).setClientId("client-1"),
                (short) 2, message(kind(ApiKeys.API_VERSIONS, true), ApiKeys.API_VERSIONS.latestVersion()), ApiKeys.API_VERSIONS.latestVersion());
            frame(writer, ApiKeys.API_VERSIONS, (short) 99, "request", "unsupported-version", unknown.duplicate());
            RequestContext context = context(unknown);
            ApiVersionsResponseData rejection = ((ApiVersionsRequest) context.parseRequest(unknown).request).getErrorResponse(0, Errors.UNSUPPORTED_VERSION.exception()).data();
            frame(writer, ApiKeys.API_VERSIONS, (short) 0, "response", "unsupported-version", RequestUtils.serialize(new ResponseHeaderData().setCorrelationId(42), (short) 0, rejection, (short) 0));
        }
    }

    static Message message(Messages.Kind kind, short version) throws Exception {
        Messages.Fixture fixture = Messages.fixture(kind, version, kind.definition.get("fields").isEmpty() ? "defaults" : "populated-1");
        Message message = kind.blank();
        message.read(new ByteBufferAccessor(ByteBuffer.wrap(fixture.bytes())), version);
        return message;
    }

    static void frame(BufferedWriter writer, ApiKeys api, short version, String direction, String name, ByteBuffer bytes) throws Exception {
        ByteBuffer all = ByteBuffer.allocate(4 + bytes.remaining()).putInt(bytes.remaining()).put(bytes);
        line(writer, object().put("api", api.name()).put("key", api.id).put("version", version).put("direction", direction).put("case", name).put("hex", Messages.HEX.formatHex(all.array())));
    }

    /** Parses the header and leaves the buffer positioned at the body. */
    static RequestContext context(ByteBuffer request) throws Exception {
        return new RequestContext(RequestHeader.parse(request), "c", InetAddress.getByAddress(new byte[] {127, 0, 0, 1}), KafkaPrincipal.ANONYMOUS,
            new ListenerName("PLAINTEXT"), SecurityProtocol.PLAINTEXT, ClientInformation.EMPTY, false);
    }

    /** Malformed requests (header and body, no size) and whether Kafka parses them. If not, a broker closes the connection. */
    static void refusals() throws Exception {
        try (BufferedWriter writer = lines("refusals.jsonl")) {
            for (ApiKeys api : ApiKeys.values()) {
                Messages.Kind kind = api.hasValidVersion() ? kind(api, true) : null;
                short latest = api.hasValidVersion() ? api.latestVersion(false) : 0;
                short headerVersion = api.hasValidVersion() ? api.requestHeaderVersion(latest) : 1;
                byte[] body = kind == null ? new byte[0] : Messages.fixture(kind, latest, kind.definition.get("fields").isEmpty() ? "defaults" : "populated-1").bytes();
                if (kind == null || api.oldestVersion() > 0) refusal(writer, api.name(), api.id, (short) 0, headerVersion, "version-0-is-gone", body);
                if (kind == null) continue;
                refusal(writer, api.name(), api.id, (short) (api.latestVersion(true) + 1), headerVersion, "version-after-the-latest", body);
                refusal(writer, api.name(), api.id, (short) -1, headerVersion, "version-minus-1", body);
                refusal(writer, api.name(), api.id, latest, headerVersion, "good", body);
                refusal(writer, api.name(), api.id, latest, headerVersion, "one-byte-more", java.util.Arrays.copyOf(body, body.length + 1));
                refusal(writer, api.name(), api.id, latest, headerVersion, "no-body", new byte[0]);
                if (body.length > 0) refusal(writer, api.name(), api.id, latest, headerVersion, "one-byte-less", java.util.Arrays.copyOf(body, body.length - 1));
                byte[] ones = new byte[body.length];
                java.util.Arrays.fill(ones, (byte) 0xff);
                if (body.length > 1) refusal(writer, api.name(), api.id, latest, headerVersion, "all-ff", ones);
                refusal(writer, api.name(), api.id, latest, headerVersion, "all-zero", new byte[body.length]);
            }
            refusal(writer, "none", (short) 999, (short) 0, (short) 1, "unknown-key", new byte[0]);
            refusal(writer, "none", (short) -1, (short) 0, (short) 1, "negative-key", new byte[0]);
        }
    }

    static void refusal(BufferedWriter writer, String api, short key, short version, short headerVersion, String name, byte[] body) throws Exception {
        RequestHeaderData header = new RequestHeaderData().setRequestApiKey(key).setRequestApiVersion(version).setCorrelationId(42).setClientId("client-1");
        byte[] head = Messages.write(header, headerVersion);
        ByteBuffer bytes = ByteBuffer.allocate(head.length + body.length).put(head).put(body).flip();
        ObjectNode node = object().put("api", api).put("key", key).put("version", version).put("case", name).put("hex", Messages.HEX.formatHex(bytes.array()));
        String stage = "header";
        try {
            RequestContext context = context(bytes);
            // The listener checks this before it parses the body. Every version of ApiVersions passes.
            if (!context.header.apiKey().isVersionEnabled(version, false)) {
                node.put("parsed", false).put("refusedBy", "listener");
            } else {
                stage = "body";
                context.parseRequest(bytes);
                node.put("parsed", true).put("bytesLeft", bytes.remaining());
            }
        } catch (Throwable e) {
            Throwable cause = e.getCause() == null ? e : e.getCause();
            node.put("parsed", false).put("refusedBy", stage).put("exception", e.getClass().getSimpleName()).put("cause", cause.getClass().getSimpleName()).put("message", cause.getMessage());
        }
        line(writer, node);
    }

    // ---- records of the internal topics ------------------------------------------------------------

    static void groupRecords() throws Exception {
        try (BufferedWriter writer = lines("group-records.jsonl")) {
            for (var type : org.apache.kafka.coordinator.group.generated.CoordinatorRecordType.values())
                record(writer, "__consumer_offsets", type.name(), type.id(), type.newRecordKey(), type.newRecordValue(), type.lowestSupportedVersion(), type.highestSupportedVersion());
            for (var type : org.apache.kafka.coordinator.transaction.generated.CoordinatorRecordType.values())
                record(writer, "__transaction_state", type.name(), type.id(), type.newRecordKey(), type.newRecordValue(), type.lowestSupportedVersion(), type.highestSupportedVersion());
            for (var type : org.apache.kafka.coordinator.share.generated.CoordinatorRecordType.values())
                record(writer, "__share_group_state", type.name(), type.id(), type.newRecordKey(), type.newRecordValue(), type.lowestSupportedVersion(), type.highestSupportedVersion());
        }
    }

    static void record(BufferedWriter writer, String topic, String name, short id, ApiMessage key, ApiMessage value, short lowest, short highest) throws Exception {
        for (boolean isKey : new boolean[] {true, false}) {
            Class<?> dataClass = (isKey ? key : value).getClass();
            Messages.Kind kind = new Messages.Kind(dataClass, Messages.definition("common/message/" + dataClass.getSimpleName() + ".json"));
            for (short v = isKey ? 0 : lowest; v <= (isKey ? 0 : highest); v++) {
                for (Messages.Fixture fixture : Messages.fixtures(kind, v, true)) {
                    ObjectNode node = object();
                    node.put("topic", topic).put("record", name).put("type", id).put("part", isKey ? "key" : "value").put("message", kind.name);
                    if (!isKey) node.put("version", v);
                    node.put("case", fixture.name()).set("json", fixture.json());
                    if (!fixture.unknownTags().isEmpty()) node.set("unknownTaggedFields", fixture.unknownTags());
                    // A key starts with the record type and a value with its version, both int16.
                    ByteBuffer bytes = ByteBuffer.allocate(2 + fixture.bytes().length).putShort(isKey ? id : v).put(fixture.bytes());
                    if (fixture.name().equals("defaults")) {
                        byte[] apache = isKey ? MessageUtil.toCoordinatorTypePrefixedBytes(key) : MessageUtil.toVersionPrefixedBytes(v, value);
                        if (!java.util.Arrays.equals(apache, bytes.array())) throw new IllegalStateException(kind.name + " prefix");
                    }
                    line(writer, node.put("hex", Messages.HEX.formatHex(bytes.array())));
                }
            }
        }
    }

    static void consumerProtocol() throws Exception {
        try (BufferedWriter writer = lines("consumer-protocol.jsonl")) {
            for (Class<?> dataClass : List.of(ConsumerProtocolSubscription.class, ConsumerProtocolAssignment.class))
                plain(writer, dataClass, "common/message/" + dataClass.getSimpleName() + ".json", true);
        }
    }

    static void otherMessages() throws Exception {
        try (BufferedWriter writer = lines("other-messages.jsonl")) {
            for (String name : List.of("AbortedTxn", "DefaultPrincipalData", "EndTxnMarker", "KRaftVersionRecord", "LeaderChangeMessage",
                    "SnapshotHeaderRecord", "SnapshotFooterRecord", "VotersRecord", "ControlRecordTypeSchema"))
                plain(writer, Class.forName("org.apache.kafka.common.message." + name), "common/message/" + name + ".json", false);
            plain(writer, Class.forName("org.apache.kafka.raft.generated.QuorumStateData"), "common/message/QuorumStateData.json", false);
            String storage = "org.apache.kafka.server.log.remote.metadata.storage.generated.";
            for (String name : List.of("ProducerSnapshot", "RemoteLogSegmentMetadataRecord", "RemoteLogSegmentMetadataUpdateRecord",
                    "RemoteLogSegmentMetadataSnapshotRecord", "RemotePartitionDeleteMetadataRecord"))
                plain(writer, Class.forName(storage + name), "message/" + name + ".json", false);
            for (var type : org.apache.kafka.common.metadata.MetadataRecordType.values()) {
                Class<?> dataClass = type.newMetadataRecord().getClass();
                String file = dataClass.getSimpleName().replace("ZkMigrationStateRecord", "ZkMigrationRecord");
                plain(writer, dataClass, "common/metadata/" + file + ".json", false);
            }
        }
    }

    static void plain(BufferedWriter writer, Class<?> dataClass, String resource, boolean prefix) throws Exception {
        Messages.Kind kind = new Messages.Kind(dataClass, Messages.definition(resource));
        for (short v = kind.lowest(); v <= kind.highest(); v++) {
            for (Messages.Fixture fixture : Messages.fixtures(kind, v, true)) {
                ObjectNode node = object();
                node.put("message", dataClass.getSimpleName()).put("version", v).put("case", fixture.name()).set("json", fixture.json());
                if (!fixture.unknownTags().isEmpty()) node.set("unknownTaggedFields", fixture.unknownTags());
                String version = prefix ? String.format("%04x", v) : "";
                line(writer, node.put("hex", version + Messages.HEX.formatHex(fixture.bytes())));
            }
        }
    }

    // ---- tables --------------------------------------------------------------------------------

    static void errors() throws Exception {
        ArrayNode all = Messages.JSON.createArrayNode();
        List<Errors> sorted = new ArrayList<>(List.of(Errors.values()));
        sorted.sort(Comparator.comparingInt(Errors::code));
        for (Errors error : sorted) {
            Exception exception = error.exception();
            ObjectNode node = all.addObject().put("code", error.code()).put("name", error.name()).put("message", error.message());
            node.put("retriable", exception instanceof RetriableException).put("exception", exception == null ? null : exception.getClass().getSimpleName());
            ArrayNode parents = node.putArray("superclasses");
            for (Class<?> c = exception == null ? null : exception.getClass().getSuperclass(); c != null && c.getName().startsWith("org.apache.kafka"); c = c.getSuperclass())
                parents.add(c.getSimpleName());
        }
        pretty("errors.json", all);
    }

    static void apiKeys() throws Exception {
        ArrayNode all = Messages.JSON.createArrayNode();
        for (ApiKeys api : ApiKeys.values()) {
            ObjectNode node = all.addObject().put("key", api.id).put("name", api.name()).put("message", api.name);
            node.put("removed", !api.hasValidVersion());
            ArrayNode scope = node.putArray("scope");
            for (ApiMessageType.ListenerType listener : api.messageType.listeners()) scope.add(listener.name());
            node.put("clusterAction", api.clusterAction).put("forwardable", api.forwardable).put("requiresDelayedAllocation", api.requiresDelayedAllocation);
            if (!api.hasValidVersion()) continue;
            node.put("oldestVersion", api.oldestVersion()).put("latestStableVersion", api.latestVersion(false)).put("latestVersion", api.latestVersion(true));
            for (boolean request : new boolean[] {true, false}) {
                String flexible = kind(api, request).definition.path("flexibleVersions").asText("none");
                node.set(request ? "requestFlexibleFrom" : "responseFlexibleFrom",
                    flexible.equals("none") ? Messages.NODES.nullNode() : Messages.NODES.numberNode(Integer.parseInt(flexible.replaceAll("[-+].*", ""))));
            }
            ArrayNode versions = node.putArray("versions");
            for (short v = api.oldestVersion(); v <= api.latestVersion(true); v++)
                versions.addObject().put("version", v).put("requestHeader", api.requestHeaderVersion(v)).put("responseHeader", api.responseHeaderVersion(v))
                    .put("stable", v <= api.latestVersion(false)).put("deprecated", api.isVersionDeprecated(v));
            // The version range that each listener type advertises in its ApiVersions response.
            ObjectNode advertised = node.putObject("advertised");
            for (ApiMessageType.ListenerType listener : api.messageType.listeners()) {
                Optional<ApiVersionsResponseData.ApiVersion> range = api.toApiVersionForApiResponse(false, listener);
                range.ifPresent(r -> advertised.putObject(listener.name()).put("min", r.minVersion()).put("max", r.maxVersion()));
            }
        }
        pretty("api-keys.json", all);
    }

    static void features() throws Exception {
        ObjectNode node = object();
        ObjectNode metadata = node.putObject("metadata.version");
        metadata.put("minimumLevel", MetadataVersion.MINIMUM_VERSION.featureLevel()).put("latestProductionLevel", MetadataVersion.latestProduction().featureLevel())
            .put("latestTestingLevel", MetadataVersion.latestTesting().featureLevel());
        ArrayNode versions = metadata.putArray("levels");
        for (MetadataVersion v : MetadataVersion.VERSIONS) versions.addObject().put("level", v.featureLevel()).put("release", v.version());
        for (Feature feature : Feature.PRODUCTION_FEATURES) {
            ObjectNode f = node.putObject(feature.featureName());
            f.put("minimumLevel", feature.minimumProduction()).put("latestProductionLevel", feature.latestProduction()).put("latestTestingLevel", feature.latestTesting());
            f.put("defaultLevelAtLatestProductionMetadata", feature.defaultLevel(MetadataVersion.latestProduction()));
            ArrayNode levels = f.putArray("levels");
            for (FeatureVersion v : feature.featureVersions()) {
                ObjectNode level = levels.addObject().put("level", v.featureLevel()).put("bootstrapMetadata", v.bootstrapMetadataVersion().version());
                ObjectNode needs = level.putObject("dependencies");
                new TreeMap<>(v.dependencies()).forEach(needs::put);
            }
        }
        pretty("features.json", node);
    }

    // ---- configs -------------------------------------------------------------------------------

    static ArrayNode config(ConfigDef def, java.util.function.BiConsumer<String, ObjectNode> more) {
        ArrayNode all = Messages.JSON.createArrayNode();
        for (ConfigDef.ConfigKey key : new TreeMap<>(def.configKeys()).values()) {
            ObjectNode node = all.addObject().put("name", key.name).put("type", key.type.name());
            node.put("hasDefault", key.hasDefault()).put("default", key.hasDefault() ? ConfigDef.convertToString(key.defaultValue, key.type) : null);
            node.put("importance", key.importance.name());
            node.put("validValues", key.validator == null ? null : validator(key));
            node.put("internal", key.internalConfig);
            node.put("doc", key.documentation);
            more.accept(key.name, node);
        }
        return all;
    }

    static String validator(ConfigDef.ConfigKey key) {
        String text = key.validator.toString();
        return text.contains("$$Lambda") || text.matches(".*@[0-9a-f]+$") ? "custom: " + key.validator.getClass().getSimpleName().replaceAll("\\$\\$Lambda.*", " lambda") : text;
    }

    static void configs() throws Exception {
        Map<String, List<ConfigSynonym>> synonyms = ServerTopicConfigSynonyms.ALL_TOPIC_CONFIG_SYNONYMS;
        ConfigDef broker = AbstractKafkaConfig.CONFIG_DEF;
        Map<String, String> modes = DynamicBrokerConfig.dynamicConfigUpdateModes();
        pretty("topic-configs.json", config(LogConfig.configDefCopy(), (name, node) -> {
            List<ConfigSynonym> list = synonyms.getOrDefault(name, List.of());
            node.put("serverDefaultName", list.isEmpty() ? null : ServerTopicConfigSynonyms.TOPIC_CONFIG_SYNONYMS.get(name));
            ArrayNode array = node.putArray("synonyms");
            for (ConfigSynonym synonym : list) {
                String unit = synonym.converter() == ConfigSynonym.HOURS_TO_MILLISECONDS ? "hours" : synonym.converter() == ConfigSynonym.MINUTES_TO_MILLISECONDS ? "minutes" : "same";
                array.addObject().put("name", synonym.name()).put("unit", unit);
            }
        }));
        pretty("broker-configs.json", config(broker, (name, node) -> {
            node.put("updateMode", modes.getOrDefault(name, "read-only"));
            ArrayNode array = node.putArray("synonyms");
            for (String synonym : DynamicBrokerConfig.brokerConfigSynonyms(name, true)) array.add(synonym);
        }));
        pretty("group-configs.json", config(GroupConfig.CONFIG_DEF, (name, node) -> node.put("serverDefaultName", GroupConfig.brokerSynonym(name).orElse(null))));
        pretty("client-metrics-configs.json", config(ClientMetricsConfigs.configDef(), (name, node) -> { }));
        ObjectNode quotas = object();
        quotas.set("userAndClient", config(QuotaConfig.userAndClientQuotaConfigs(), (name, node) -> { }));
        quotas.set("user", config(QuotaConfig.scramMechanismsPlusUserAndClientQuotaConfigs(), (name, node) -> { }));
        quotas.set("ip", config(QuotaConfig.ipConfigs(), (name, node) -> { }));
        pretty("quota-configs.json", quotas);
    }

    // ---- hashing -------------------------------------------------------------------------------

    static final String[] STRINGS = {"", "a", "ab", "abc", "abcd", "abcde", "kafka", "orders", "payments-eu-1", "größe", "日本語", "emoji-😀", "nul-\u0000-inside",
        "21", "foobar", "a-little-bit-long-string", "a-little-bit-longer-string", "lkjh234lh9fiuh90y23oiuhsafujhadof229phr9h19h89h8", "polygenelubricants", "0", "-1", "my-group", "console-consumer-12345", "connect-cluster"};

    static void murmur2() throws Exception {
        List<byte[]> keys = new ArrayList<>();
        for (String s : STRINGS) keys.add(s.getBytes(StandardCharsets.UTF_8));
        Random random = new Random(42);
        for (int n = 0; n < 40; n++) {
            byte[] bytes = new byte[n];
            random.nextBytes(bytes);
            keys.add(bytes);
        }
        for (int n : new int[] {64, 127, 128, 255, 1000}) {
            byte[] bytes = new byte[n];
            random.nextBytes(bytes);
            keys.add(bytes);
        }
        for (byte b : new byte[] {0, -1, 127, -128}) keys.add(new byte[] {b, b, b, b, b});
        try (BufferedWriter writer = lines("murmur2.jsonl")) {
            for (byte[] key : keys) {
                ObjectNode node = object().put("keyHex", Messages.HEX.formatHex(key)).put("murmur2", Utils.murmur2(key));
                ObjectNode partitions = node.putObject("partition");
                for (int n : new int[] {1, 2, 3, 5, 6, 10, 12, 50, 100, 1000}) partitions.put(Integer.toString(n), BuiltInPartitioner.partitionForKey(key, n));
                line(writer, node);
            }
        }
    }

    static void coordinatorPartitions() throws Exception {
        Set<String> names = new LinkedHashSet<>(List.of(STRINGS));
        Random random = new Random(43);
        for (int i = 0; i < 60; i++) names.add("group-" + Long.toString(random.nextLong(), 36));
        names.add("x".repeat(300));
        try (BufferedWriter writer = lines("coordinator-partition.jsonl")) {
            for (String name : names) {
                ObjectNode node = object().put("id", name).put("javaHashCode", name.hashCode());
                for (int n : new int[] {50, 1, 3, 16}) node.put("of" + n, Utils.abs(name.hashCode()) % n);
                line(writer, node);
            }
        }
    }

    // ---- assignors -----------------------------------------------------------------------------

    record Group(String name, Map<String, Integer> topics, Map<String, List<String>> members, Map<String, Map<String, List<Integer>>> owned) { }

    static List<Group> groups() {
        List<Group> all = new ArrayList<>();
        all.add(group("one-member", Map.of("t1", 3), "m1:t1"));
        all.add(group("two-members-even", Map.of("t1", 4), "m1:t1", "m2:t1"));
        all.add(group("two-members-odd", Map.of("t1", 3), "m1:t1", "m2:t1"));
        all.add(group("more-members-than-partitions", Map.of("t1", 2), "m1:t1", "m2:t1", "m3:t1", "m4:t1"));
        all.add(group("two-topics-copartitioned", Map.of("t1", 3, "t2", 3), "m1:t1,t2", "m2:t1,t2"));
        all.add(group("two-topics-different-sizes", Map.of("t1", 5, "t2", 2), "m1:t1,t2", "m2:t1,t2", "m3:t1,t2"));
        all.add(group("different-subscriptions", Map.of("t1", 3, "t2", 4), "m1:t1", "m2:t1,t2", "m3:t2"));
        all.add(group("disjoint-subscriptions", Map.of("t1", 3, "t2", 4), "m1:t1", "m2:t2"));
        all.add(group("no-subscription", Map.of("t1", 3), "m1:", "m2:t1"));
        all.add(group("many", Map.of("t1", 7, "t2", 5, "t3", 1), "a:t1,t2,t3", "b:t1,t2,t3", "c:t1,t2,t3", "d:t1,t2,t3"));
        all.add(group("uneven-subscriptions", Map.of("t1", 1, "t2", 2, "t3", 3), "c0:t1", "c1:t1,t2", "c2:t1,t2,t3"));
        all.add(group("member-joins", Map.of("t1", 4), "m1:t1=0,1,2,3", "m2:t1"));
        all.add(group("member-left", Map.of("t1", 6), "m1:t1=0,1", "m2:t1=2,3"));
        all.add(group("partitions-added", Map.of("t1", 6), "m1:t1=0,1", "m2:t1=2"));
        all.add(group("keeps-balanced", Map.of("t1", 4), "m1:t1=1,3", "m2:t1=0,2"));
        all.add(group("third-joins-two-topics", Map.of("t1", 3, "t2", 3), "m1:t1,t2=t1/0,t1/1,t2/0", "m2:t1,t2=t1/2,t2/1,t2/2", "m3:t1,t2"));
        all.add(group("subscription-changed", Map.of("t1", 2, "t2", 2), "m1:t2=t1/0,t2/0", "m2:t1,t2=t1/1,t2/1"));
        all.add(group("both-claim-one", Map.of("t1", 3), "m1:t1=0,1", "m2:t1=1,2"));
        all.add(group("names-not-in-order", Map.of("t1", 4, "t2", 2), "zeta:t1,t2", "alpha:t1,t2", "mid:t1,t2"));
        all.add(group("single-partition-topics", Map.of("t1", 1, "t2", 1, "t3", 1, "t4", 1), "m1:t1,t2,t3,t4", "m2:t1,t2,t3,t4"));
        all.add(group("five-by-sixteen", Map.of("t1", 16), "m1:t1", "m2:t1", "m3:t1", "m4:t1", "m5:t1"));
        return all;
    }

    /** "member:topic,topic=owned,owned" where owned is topic/partition, or a partition of the only topic. */
    static Group group(String name, Map<String, Integer> topics, String... members) {
        Map<String, List<String>> subscriptions = new LinkedHashMap<>();
        Map<String, Map<String, List<Integer>>> owned = new LinkedHashMap<>();
        for (String text : members) {
            String member = text.substring(0, text.indexOf(':'));
            String[] halves = text.substring(text.indexOf(':') + 1).split("=");
            List<String> subscribed = halves[0].isEmpty() ? List.of() : List.of(halves[0].split(","));
            subscriptions.put(member, subscribed);
            Map<String, List<Integer>> mine = new TreeMap<>();
            if (halves.length > 1) for (String p : halves[1].split(",")) {
                int slash = p.indexOf('/');
                mine.computeIfAbsent(slash < 0 ? subscribed.get(0) : p.substring(0, slash), t -> new ArrayList<>()).add(Integer.parseInt(p.substring(slash + 1)));
            }
            owned.put(member, mine);
        }
        return new Group(name, new TreeMap<>(topics), subscriptions, owned);
    }

    static void assignors() throws Exception {
        try (BufferedWriter writer = lines("assignors.jsonl")) {
            for (Group group : groups()) {
                for (String name : List.of("RangeAssignor", "RoundRobinAssignor", "StickyAssignor", "CooperativeStickyAssignor"))
                    line(writer, client(group, name));
                for (String name : List.of("RangeAssignor", "UniformAssignor", "SimpleAssignor")) line(writer, server(group, name));
            }
        }
    }

    static ObjectNode describe(Group group, String side, String name) {
        ObjectNode node = object().put("side", side).put("assignor", name).put("case", group.name);
        node.set("topics", Messages.JSON.valueToTree(group.topics));
        ObjectNode members = node.putObject("members");
        group.members.forEach((member, topics) -> {
            ObjectNode m = members.putObject(member);
            m.set("subscribed", Messages.JSON.valueToTree(topics));
            m.set("owned", Messages.JSON.valueToTree(group.owned.get(member)));
        });
        return node;
    }

    static ObjectNode client(Group group, String name) throws Exception {
        ConsumerPartitionAssignor assignor = (ConsumerPartitionAssignor) Class.forName("org.apache.kafka.clients.consumer." + name).getConstructor().newInstance();
        ObjectNode node = describe(group, "client", assignor.name());
        Node broker = new Node(1, "h", 9092);
        List<PartitionInfo> partitions = new ArrayList<>();
        group.topics.forEach((topic, n) -> {
            for (int p = 0; p < n; p++) partitions.add(new PartitionInfo(topic, p, broker, new Node[] {broker}, new Node[] {broker}));
        });
        Cluster cluster = new Cluster("c", List.of(broker), partitions, Set.of(), Set.of());
        Map<String, ConsumerPartitionAssignor.Subscription> subscriptions = new HashMap<>();
        boolean claimsTwice = group.name.equals("both-claim-one");
        ObjectNode generations = object();
        int generation = 5;
        for (String member : group.members.keySet()) {
            List<TopicPartition> owned = new ArrayList<>();
            group.owned.get(member).forEach((topic, list) -> list.forEach(p -> owned.add(new TopicPartition(topic, p))));
            int mine = owned.isEmpty() ? -1 : generation;
            if (claimsTwice) generation++;
            generations.put(member, mine);
            ByteBuffer userData = null;
            if (name.equals("CooperativeStickyAssignor")) userData = ByteBuffer.allocate(4).putInt(0, mine);
            // The client's sticky assignor reads a member's previous assignment only from its user data.
            if (name.equals("StickyAssignor") && !owned.isEmpty()) userData = stickyUserData(group.owned.get(member), mine);
            if (userData != null) ((ObjectNode) node.get("members").get(member)).put("userDataHex", Messages.HEX.formatHex(userData.array()));
            subscriptions.put(member, new ConsumerPartitionAssignor.Subscription(group.members.get(member), userData, owned, mine, Optional.empty()));
        }
        node.set("generations", generations);
        Map<String, ConsumerPartitionAssignor.Assignment> result = assignor.assign(cluster, new ConsumerPartitionAssignor.GroupSubscription(subscriptions)).groupAssignment();
        ObjectNode assignment = node.putObject("assignment");
        new TreeMap<>(result).forEach((member, a) -> {
            ArrayNode list = assignment.putArray(member);
            a.partitions().forEach(tp -> list.add(tp.toString()));
        });
        return node;
    }

    /** Schema v1 of the sticky assignor: previous assignment by topic, then the generation. */
    static ByteBuffer stickyUserData(Map<String, List<Integer>> owned, int generation) {
        int size = 8;
        for (String topic : owned.keySet()) size += 6 + topic.length() + 4 * owned.get(topic).size();
        ByteBuffer buffer = ByteBuffer.allocate(size).putInt(owned.size());
        owned.forEach((topic, partitions) -> {
            buffer.putShort((short) topic.length()).put(topic.getBytes(StandardCharsets.UTF_8)).putInt(partitions.size());
            partitions.forEach(buffer::putInt);
        });
        return buffer.putInt(generation).flip();
    }

    static ObjectNode server(Group group, String name) throws Exception {
        PartitionAssignor assignor = (PartitionAssignor) Class.forName("org.apache.kafka.coordinator.group.assignor." + name).getConstructor().newInstance();
        ObjectNode node = describe(group, name.equals("SimpleAssignor") ? "server-share" : "server", assignor.name());
        Map<String, Uuid> ids = new TreeMap<>();
        Map<Uuid, String> names = new HashMap<>();
        ObjectNode topicIds = node.putObject("topicIds");
        int i = 1;
        for (String topic : group.topics.keySet()) {
            Uuid id = new Uuid(0x1000L, i++);
            ids.put(topic, id);
            names.put(id, topic);
            topicIds.put(topic, id.toString());
        }
        Map<String, MemberSubscriptionAndAssignmentImpl> members = new TreeMap<>();
        Map<Uuid, Map<Integer, String>> inverted = new HashMap<>();
        Set<Set<String>> kinds = new HashSet<>();
        for (String member : group.members.keySet()) {
            Set<Uuid> subscribed = new LinkedHashSet<>();
            for (String topic : group.members.get(member)) subscribed.add(ids.get(topic));
            kinds.add(new HashSet<>(group.members.get(member)));
            Map<Uuid, Set<Integer>> owned = new HashMap<>();
            group.owned.get(member).forEach((topic, list) -> {
                owned.put(ids.get(topic), new TreeSet<>(list));
                list.forEach(p -> inverted.computeIfAbsent(ids.get(topic), t -> new HashMap<>()).put(p, member));
            });
            members.put(member, new MemberSubscriptionAndAssignmentImpl(Optional.empty(), Optional.empty(), subscribed, new Assignment(owned)));
        }
        SubscriptionType type = kinds.size() == 1 ? SubscriptionType.HOMOGENEOUS : SubscriptionType.HETEROGENEOUS;
        node.put("subscriptionType", type.name());
        SubscribedTopicDescriber describer = new SubscribedTopicDescriber() {
            public int numPartitions(Uuid topic) {
                return names.containsKey(topic) ? group.topics.get(names.get(topic)) : -1;
            }

            public Set<String> racksForPartition(Uuid topic, int partition) {
                return Set.of();
            }
        };
        try {
            GroupAssignment result = assignor.assign(new GroupSpecImpl(members, type, inverted), describer);
            ObjectNode assignment = node.putObject("assignment");
            new TreeMap<>(result.members()).forEach((member, a) -> {
                List<String> list = new ArrayList<>();
                a.partitions().forEach((topic, partitions) -> partitions.forEach(p -> list.add(names.get(topic) + "-" + p)));
                Collections.sort(list);
                ArrayNode array = assignment.putArray(member);
                list.forEach(array::add);
            });
        } catch (RuntimeException e) {
            node.put("error", e.getClass().getSimpleName() + ": " + e.getMessage());
        }
        return node;
    }

    // ---- message definitions -------------------------------------------------------------------

    static void definitions() throws Exception {
        Path dir = out.resolve("messages");
        Files.createDirectories(dir);
        StringBuilder sources = new StringBuilder();
        for (String path : new TreeSet<>(List.of(System.getProperty("java.class.path").split(File.pathSeparator)))) {
            String jarName = new File(path).getName();
            if (!jarName.startsWith("kafka") || !jarName.endsWith(".jar")) continue;
            try (JarFile jar = new JarFile(path)) {
                for (JarEntry entry : Collections.list(jar.entries())) {
                    String name = entry.getName();
                    boolean message = name.matches("(common/)?(message|metadata)/[^/]+\\.json");
                    boolean license = jarName.startsWith("kafka-clients") && (name.equals("LICENSE") || name.equals("NOTICE"));
                    if (!message && !license) continue;
                    Path target = dir.resolve(name.substring(name.lastIndexOf('/') + 1));
                    try (InputStream in = jar.getInputStream(entry)) {
                        byte[] bytes = in.readAllBytes();
                        if (message && sources.indexOf(target.getFileName() + "\t") >= 0 && Files.exists(target) && !java.util.Arrays.equals(bytes, Files.readAllBytes(target)))
                            throw new IllegalStateException("two files named " + target.getFileName());
                        Files.write(target, bytes);
                    }
                    if (message) sources.append(target.getFileName()).append("\t").append(jarName).append("!/").append(name).append("\n");
                }
            }
        }
        List<String> sorted = new ArrayList<>(sources.toString().lines().toList());
        Collections.sort(sorted);
        Files.write(dir.resolve("SOURCES.txt"), sorted);
    }
}
