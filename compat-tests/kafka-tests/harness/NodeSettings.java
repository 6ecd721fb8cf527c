package pyralog;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import kafka.server.KafkaConfig;
import kafka.server.SharedServer;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.Endpoint;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.metadata.UserScramCredentialRecord;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.security.auth.KafkaPrincipalBuilder;
import org.apache.kafka.common.security.auth.PlaintextAuthenticationContext;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.metadata.bootstrap.BootstrapMetadata;
import scala.jdk.javaapi.CollectionConverters;

/** Turns the configuration that a test made for a node of Kafka into a properties file. See also `Fixtures`. */
final class NodeSettings {
    private static final String AUTHORIZER = "authorizer.class.name";
    private static final String JAAS_FILE = "java.security.auth.login.config";
    private static final String PRINCIPAL_BUILDER = "principal.builder.class";
    /** Below the ephemeral range. The JVM has a network namespace of its own, so they are free. */
    private static final AtomicInteger PORTS_USED = new AtomicInteger();

    /** Null unless the node is a controller. */
    BootstrapMetadata bootstrap;

    private final SharedServer shared;
    private final KafkaConfig config;
    private final Map<String, Integer> ports = new ConcurrentHashMap<>();
    private final List<LoginProxy> proxies = new ArrayList<>();
    private final Properties values = new Properties();

    NodeSettings(SharedServer shared) {
        this.shared = shared;
        config = shared.brokerConfig();
    }

    String clusterId() {
        return shared.metaPropsEnsemble().clusterId().orElseThrow();
    }

    boolean hasRole(String role) {
        return config.getList("process.roles").contains(role);
    }

    List<Endpoint> listeners() {
        return CollectionConverters.asJava(config.listeners());
    }

    /** The port at which clients reach a listener. It stays the same when the node restarts. */
    int port(String listener) {
        return ports.computeIfAbsent(listener, name -> {
            int port = listeners().stream().filter(each -> each.listener().equals(name) && each.port() > 0)
                .map(Endpoint::port).findFirst().orElseGet(NodeSettings::freePort);
            // The harness may have bound a socket for this listener already, and published its port.
            try (var socket = shared.socketFactory().openServerSocket(name, new InetSocketAddress(port), -1, -1)) {
                return socket.socket().getLocalPort();
            } catch (IOException error) {
                throw new UncheckedIOException(error);
            }
        });
    }

    private static int freePort() {
        return 10_000 + PORTS_USED.getAndIncrement() % 20_000;
    }

    Path write() throws Exception {
        values.clear();
        config.originals().forEach((key, value) -> {
            if (value != null) values.put(key, text(value));
        });
        // These tests ignore the rejection of their tiered topic, and would wait for it until their timeout.
        if (values.getProperty("remote.log.storage.manager.class.name", "").endsWith(".LocalTieredStorage")) {
            throw new IllegalStateException("The test needs the plugin LocalTieredStorage.");
        }
        // An earlier test may have deleted its file and left the property.
        if (new File(System.getProperty(JAAS_FILE, "")).isFile()) {
            values.put(JAAS_FILE, System.getProperty(JAAS_FILE));
        }
        Fixtures.substitute(values);
        setDirectory();
        setListeners();
        setVoters();
        setScramUsers();
        setOAuth();
        append("super.users", ";", "User:" + Inspector.USER);
        if (values.getProperty(AUTHORIZER, "").isEmpty()) values.put(AUTHORIZER, "none");
        // Many clusters share a busy machine.
        values.put("cluster.heartbeat.interval.ms", "250");
        values.put("cluster.silence.limit.ms", "8000");
        values.put("journal.file.bytes", "2097152");
        Path file = Files.createTempFile("node", ".properties");
        try (var out = Files.newBufferedWriter(file)) {
            values.store(out, null);
        }
        return file;
    }

    private static String text(Object value) {
        if (value instanceof Password password) return password.value();
        if (value instanceof Class<?> type) return type.getName();
        if (value instanceof List<?> list) return String.join(",", list.stream().map(NodeSettings::text).toList());
        return value.toString();
    }

    private void append(String key, String separator, String value) {
        values.merge(key, value, (old, added) -> old + separator + added);
    }

    /** Pyralog has one directory, and does not need what Kafka's formatter wrote into it. */
    private void setDirectory() throws IOException {
        String directory = hasRole("broker") ? config.logDirs().get(0) : config.metadataLogDir();
        Utils.delete(new File(directory, "__cluster_metadata-0"));
        values.put("log.dirs", directory);
        values.put("cluster.id", clusterId());
    }

    private void setVoters() {
        if (config.quorumConfig().voters().isEmpty()) return;
        values.remove("controller.quorum.voters");
        shared.controllerQuorumVotersFuture().join().forEach((id, address) ->
            append("controller.quorum.voters", ",", id + "@" + address.getHostString() + ":" + address.getPort()));
    }

    /** The formatter keeps only hashes, so the passwords are taken from the test's JAAS file. */
    private void setScramUsers() throws IOException {
        if (bootstrap == null || !values.containsKey(JAAS_FILE)) return;
        String jaas = Files.readString(Path.of(values.getProperty(JAAS_FILE)));
        for (var record : bootstrap.records()) {
            if (!(record.message() instanceof UserScramCredentialRecord user)) continue;
            var login = Pattern.compile("username=\"" + user.name() + "\"[^;]*password=\"(.*?)\"|password=\"(.*?)\""
                + "[^;]*username=\"" + user.name() + "\"").matcher(jaas);
            if (!login.find()) throw new Views.InternalsUnavailable("the formatter's credential of " + user.name());
            append("initial.scram.users", ";", "%s=[name=%s,password=%s]".formatted(
                ScramMechanism.fromType(user.mechanism()).mechanismName(),
                user.name(),
                Objects.requireNonNullElse(login.group(1), login.group(2))));
        }
    }

    /** Pyralog accepts unsecured tokens only on request, and does not start brokers that could not replicate. */
    private void setOAuth() {
        if (!hasRole("broker") || !config.saslMechanismInterBrokerProtocol().equals("OAUTHBEARER")) return;
        String prefix = config.interBrokerListenerName().saslMechanismConfigPrefix("OAUTHBEARER") + "sasl.";
        String classes = "org.apache.kafka.common.security.oauthbearer.";
        String keys = values.getProperty(prefix + "oauthbearer.jwks.endpoint.url");
        if (keys == null) {
            values.putIfAbsent(prefix + "server.callback.handler.class",
                classes + "internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler");
            return;
        }
        values.put(prefix + "login.callback.handler.class", classes + "OAuthBearerLoginCallbackHandler");
        values.put(prefix + "oauthbearer.token.endpoint.url", keys.replace("/jwks", "/token"));
        values.put(prefix + "oauthbearer.client.credentials.client.id", "broker");
        values.put(prefix + "oauthbearer.client.credentials.client.secret", Inspector.PASSWORD);
    }

    private void setListeners() throws Exception {
        var protocols = new TreeMap<String, String>();
        config.effectiveListenerSecurityProtocolMap().forEach((name, type) -> protocols.put(name.value(), type.name));
        Map<String, String> users = usersOfPrincipalBuilder();
        values.remove("listeners");
        values.remove("advertised.listeners");
        for (Endpoint each : listeners()) {
            String name = each.listener();
            int port = port(name);
            if (users.containsKey(name)) {
                port = freePort();
                proxies.add(new LoginProxy(port(name), port, users.get(name)));
                requireLogin(name, users.get(name), protocols);
            }
            append("listeners", ",", address(name, each.host(), port));
        }
        if (hasRole("broker")) {
            for (Endpoint each : CollectionConverters.asJava(config.effectiveAdvertisedBrokerListeners())) {
                int port = each.port() > 0 ? each.port() : port(each.listener());
                append("advertised.listeners", ",", address(each.listener(), each.host(), port));
            }
            addListener(Inspector.LISTENER);
            requireLogin(Inspector.LISTENER, Inspector.USER, protocols);
        }
        if (!users.isEmpty()) {
            addListener("LINKS");
            protocols.put("LINKS", "PLAINTEXT");
            values.put("inter.broker.listener.name", "LINKS");
        }
        values.remove("listener.security.protocol.map");
        protocols.forEach((name, type) -> append("listener.security.protocol.map", ",", name + ":" + type));
    }

    private static String address(String listener, String host, int port) {
        return listener + "://" + Objects.requireNonNullElse(host, "") + ":" + port;
    }

    private void addListener(String name) {
        append("listeners", ",", address(name, "localhost", port(name)));
        append("advertised.listeners", ",", address(name, "localhost", port(name)));
    }

    private void requireLogin(String listener, String user, Map<String, String> protocols) {
        String prefix = new ListenerName(listener).configPrefix();
        protocols.put(listener, "SASL_PLAINTEXT");
        values.put(prefix + "sasl.enabled.mechanisms", "PLAIN");
        values.put(prefix + "plain.sasl.jaas.config",
            "%s required user_%s=\"%s\";".formatted(PlainLoginModule.class.getName(), user, Inspector.PASSWORD));
    }

    /**
     * Kafka's authorization tests assign a user to each PLAINTEXT listener with a Java class. A proxy that logs in as
     * that user has the same effect, and leaves only the nodes themselves anonymous. Other builders stay in the file.
     */
    private Map<String, String> usersOfPrincipalBuilder() throws Exception {
        if (!values.getProperty(PRINCIPAL_BUILDER, "").contains(".AbstractAuthorizerIntegrationTest$")) return Map.of();
        var builder = Utils.newInstance((String) values.remove(PRINCIPAL_BUILDER), KafkaPrincipalBuilder.class);
        append("super.users", ";", "User:ANONYMOUS");
        return listeners().stream().map(Endpoint::listener)
            .filter(name -> !config.controllerListenerNames().contains(name))
            .collect(Collectors.toMap(name -> name, name ->
                builder.build(new PlaintextAuthenticationContext(InetAddress.getLoopbackAddress(), name)).getName()));
    }

    void closeProxies() throws IOException {
        for (LoginProxy proxy : proxies) proxy.close();
        proxies.clear();
    }
}
