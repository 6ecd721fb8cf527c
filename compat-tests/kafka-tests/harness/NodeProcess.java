package pyralog;

import java.io.File;
import java.io.FileInputStream;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import kafka.server.SharedServer;

/** The `pyralog start` process of one node. The broker and the controller of a combined node share it. */
final class NodeProcess {
    /** Null if the tests run on Kafka. */
    static final String COMMAND = System.getProperty("pyralog.command");
    /** The output of the current test and its nodes. */
    static final File LOG = new File(System.getProperty("java.io.tmpdir"), "test.log");

    private static final Map<SharedServer, NodeProcess> ALL = new ConcurrentHashMap<>();
    private static final long START_TIMEOUT_MS = 60_000;

    final SharedServer shared;
    final NodeSettings settings;
    /** Null while the node is not a running broker. */
    volatile Inspector inspector;
    private volatile Process process;
    private boolean hasSetFeatures;

    private NodeProcess(SharedServer shared) {
        this.shared = shared;
        settings = new NodeSettings(shared);
    }

    static NodeProcess of(SharedServer shared) {
        return ALL.computeIfAbsent(shared, NodeProcess::new);
    }

    /** Returns whether the test has created any node. */
    static boolean killAll() throws Exception {
        boolean hadNodes = !ALL.isEmpty();
        for (NodeProcess node : ALL.values()) {
            if (node.process != null) node.process.destroyForcibly();
            node.stop(false);
        }
        ALL.clear();
        return hadNodes;
    }

    List<NodeProcess> cluster() {
        return ALL.values().stream().filter(node -> node.settings.clusterId().equals(settings.clusterId())).toList();
    }

    /** A controller has no listener for an inspector, so any broker responds in its place. */
    Inspector nearestInspector() {
        return Stream.concat(Stream.of(this), cluster().stream()).map(node -> node.inspector).filter(Objects::nonNull)
            .findFirst().orElseThrow(() -> new Views.InternalsUnavailable("the state of a cluster without brokers"));
    }

    boolean isRunning() {
        return process != null && process.isAlive();
    }

    synchronized void start() throws Exception {
        if (isRunning()) return;
        long logStart = LOG.length();
        String file = settings.write().toString();
        process = new ProcessBuilder(System.getProperty("pyralog.node"), COMMAND, "start", file, "--ready-json")
            .redirectError(ProcessBuilder.Redirect.appendTo(LOG))
            .start();
        long deadlineMs = System.currentTimeMillis() + START_TIMEOUT_MS;
        // A blocking read would ignore the interrupt with which JUnit ends a test.
        while (process.getInputStream().available() == 0) {
            if (process.waitFor(20, TimeUnit.MILLISECONDS) || System.currentTimeMillis() > deadlineMs) {
                stop(false);
                throw new IllegalStateException("The node did not start: " + errorsSince(logStart));
            }
        }
        if (!settings.hasRole("broker")) return;
        inspector = new Inspector(settings.port(Inspector.LISTENER));
        for (NodeProcess node : cluster()) node.setFeaturesOnce(inspector);
    }

    /** A new Pyralog cluster has the highest feature levels, whereas Kafka's has those that it was formatted with. */
    private void setFeaturesOnce(Inspector broker) {
        synchronized (settings) {
            if (settings.bootstrap == null || hasSetFeatures) return;
            hasSetFeatures = true;
            broker.lowerFeatures(settings.bootstrap);
        }
    }

    private static List<String> errorsSince(long position) throws IOException {
        try (var in = new FileInputStream(LOG)) {
            in.skipNBytes(position);
            return new String(in.readAllBytes()).lines().filter(line -> line.startsWith("pyralog: ")).toList();
        }
    }

    synchronized void stop(boolean isGraceful) throws Exception {
        if (inspector != null) inspector.close();
        inspector = null;
        if (process == null) return;
        if (isGraceful) process.destroy();
        else process.destroyForcibly();
        process.waitFor();
        settings.closeProxies();
    }
}
