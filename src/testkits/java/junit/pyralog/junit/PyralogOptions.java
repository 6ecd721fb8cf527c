package pyralog.junit;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** The options of a broker. By default it is one node, in memory, on free ports of 127.0.0.1. */
public final class PyralogOptions {
    private final Map<String, String> config = new LinkedHashMap<>();
    private final List<String> seedLines = new ArrayList<>();
    private final List<String> further = new ArrayList<>();
    private final List<String> warnings = new ArrayList<>();
    private int nodes = 1;
    private int port;
    private String nodePorts;
    private boolean hasLiveClients;
    private Path dataParent;
    private Duration startTimeout = Duration.ofSeconds(60);

    /** The nodes of a cluster have the ids 0, 1 and so on. */
    public PyralogOptions nodes(int count) {
        nodes = count;
        return this;
    }

    /** The port of the first node; the others take the ports after it. 0 picks free ports. */
    public PyralogOptions port(int first) {
        port = first;
        nodePorts = null;
        return this;
    }

    /** Starts one node on each of these ports. 0 picks a free port. */
    public PyralogOptions ports(int... ports) {
        nodes(ports.length).port(ports.length == 1 ? ports[0] : 0);
        if (ports.length > 1) {
            nodePorts = Arrays.stream(ports).mapToObj(String::valueOf).collect(Collectors.joining(","));
        }
        return this;
    }

    /**
     * For an application that stays connected between tests. A reset then clears the broker without restarting it or
     * rewinding offsets, and advancing the clock keeps the sessions of live consumers.
     */
    public PyralogOptions liveClients() {
        hasLiveClients = true;
        return this;
    }

    /** A setting as in {@code server.properties}. */
    public PyralogOptions config(String key, Object value) {
        config.put(key, Objects.requireNonNull(value, key).toString());
        return this;
    }

    /** A topic that exists at the start and after each reset. */
    public PyralogOptions topic(String name, int partitions) {
        return seed(Map.of("topic", name, "partitions", partitions));
    }

    /** One line of seed data, which is loaded at the start and at each reset. */
    public PyralogOptions seed(Map<String, ?> line) {
        seedLines.add(Json.write(line));
        return this;
    }

    /** A JSON Lines file with seed data. */
    public PyralogOptions seed(Path file) {
        return args("--seed", file.toString());
    }

    /** Serves the schema registry at {@link PyralogBroker#registryUrl}. */
    public PyralogOptions registry() {
        return args("--registry-port", "0");
    }

    /** Serves the HTTP API at {@link PyralogBroker#restUrl}. */
    public PyralogOptions rest() {
        return args("--rest-port", "0");
    }

    /** Stores the data in a new folder of this directory instead of memory. Closing the broker deletes that folder. */
    public PyralogOptions onDisk(Path directory) {
        dataParent = directory;
        return this;
    }

    /** Further arguments for {@code pyralog start}, such as {@code "--as-version", "3.6"}. */
    public PyralogOptions args(String... arguments) {
        further.addAll(List.of(arguments));
        return this;
    }

    public PyralogOptions startTimeout(Duration timeout) {
        startTimeout = timeout;
        return this;
    }

    /** Adds to {@link PyralogBroker#warnings}. It is for adapters that cannot translate all of their options. */
    public PyralogOptions warning(String message) {
        warnings.add(message);
        return this;
    }

    List<String> warnings() {
        return warnings;
    }

    Duration startTimeout() {
        return startTimeout;
    }

    String adminToken() {
        return config.get("admin.token");
    }

    /** Returns a new folder for the seed file and the data, or null if the broker needs none. */
    Path createFolder() throws IOException {
        if (dataParent != null) {
            return Files.createTempDirectory(Files.createDirectories(dataParent), "pyralog-");
        }
        return seedLines.isEmpty() ? null : Files.createTempDirectory("pyralog-");
    }

    /** Writes the seed file into the folder, and returns the arguments of {@code pyralog start}. */
    List<String> prepare(Path folder) throws IOException {
        List<String> arguments = new ArrayList<>(addresses());
        arguments.addAll(List.of("--test-controls", "loopback"));
        arguments.addAll(
                dataParent == null ? List.of("--memory") : List.of("--data-dir", folder.resolve("data").toString()));
        if (nodes != 1) {
            arguments.addAll(List.of("--nodes", String.valueOf(nodes)));
        }
        if (nodePorts != null) {
            arguments.addAll(List.of("--node-ports", nodePorts));
        }
        if (hasLiveClients) {
            arguments.add("--live-clients");
        }
        if (!config.containsKey("admin.port") && !has("--admin-port")) {
            arguments.addAll(List.of("--admin-port", "0"));
        }
        if (System.getenv("PYRALOG_LOG_LEVEL") == null && !has("--log-level")) {
            arguments.addAll(List.of("--log-level", "warn"));
        }
        config.forEach((key, value) -> arguments.addAll(List.of("--override", key + "=" + value)));
        if (!seedLines.isEmpty()) {
            arguments.addAll(List.of("--seed", Files.write(folder.resolve("seed"), seedLines).toString()));
        }
        arguments.addAll(further);
        return arguments;
    }

    private List<String> addresses() {
        List<String> arguments = new ArrayList<>();
        String listeners = config.get("listeners");
        if (listeners == null || nodes != 1) {
            arguments.addAll(List.of("--port", String.valueOf(port)));
        }
        if (listeners == null) {
            arguments.addAll(has("--host") ? List.of() : List.of("--host", "127.0.0.1"));
            return arguments;
        }
        boolean hasFixedPort = Pattern.compile(":[1-9]\\d*\\s*(,|$)").matcher(listeners).find();
        if (nodes != 1 && hasFixedPort) {
            throw new PyralogException("listeners=" + listeners + ": " + nodes + " nodes cannot share a port; use 0");
        }
        if (nodes == 1 && port != 0 && !Pattern.compile(":" + port + "\\s*(,|$)").matcher(listeners).find()) {
            throw new PyralogException("listeners=" + listeners + " contradicts the port " + port + "; set only one");
        }
        if (!config.containsKey("admin.host")) {
            arguments.addAll(List.of("--override", "admin.host=127.0.0.1"));
        }
        return arguments;
    }

    private boolean has(String option) {
        return further.stream().anyMatch(argument -> argument.equals(option) || argument.startsWith(option + "="));
    }
}
