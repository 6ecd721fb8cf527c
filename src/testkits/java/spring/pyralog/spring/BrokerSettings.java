package pyralog.spring;

import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import pyralog.junit.PyralogException;
import pyralog.junit.PyralogOptions;

/** Translates the ports and properties of Spring's embedded Kafka, and adds the defaults that it has. */
final class BrokerSettings {
    private BrokerSettings() {
    }

    static PyralogOptions optionsOf(int[] ports, int partitions, Map<String, String> properties) {
        int count = ports.length;
        Map<String, String> settings = new TreeMap<>(properties);
        PyralogOptions options = new PyralogOptions().nodes(count).port(firstPort(ports, settings));
        String directory = settings.getOrDefault("log.dirs", settings.get("log.dir"));
        settings.keySet().removeAll(Arrays.asList("port", "log.dirs", "log.dir"));
        if (directory != null) {
            if (directory.contains(",")) {
                throw new PyralogException("log.dirs=" + directory + ": only one data directory is supported");
            }
            options.onDisk(Path.of(directory.strip()));
        }
        if (count == 1 && !settings.containsKey("broker.id")) {
            settings.putIfAbsent("node.id", "0");
        }
        // Spring's KRaft broker defines these two listeners, so tests name them without declaring them.
        String listeners = settings.getOrDefault("listeners", "");
        if (listeners.contains("EXTERNAL://") && listeners.contains("CONTROLLER://")) {
            settings.putIfAbsent("listener.security.protocol.map", "EXTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT");
            settings.putIfAbsent("controller.listener.names", "CONTROLLER");
            settings.putIfAbsent("inter.broker.listener.name", "EXTERNAL");
        }
        settings.putIfAbsent("num.partitions", String.valueOf(partitions));
        settings.putIfAbsent("group.initial.rebalance.delay.ms", "0");
        settings.putIfAbsent("offsets.topic.replication.factor", String.valueOf(count));
        settings.putIfAbsent("transaction.state.log.replication.factor", String.valueOf(Math.min(3, count)));
        settings.forEach(options::config);
        return options;
    }

    private static int firstPort(int[] ports, Map<String, String> settings) {
        for (int node = 1; node < ports.length; node++) {
            if (ports[node] != (ports[0] == 0 ? 0 : ports[0] + node)) {
                throw new PyralogException(
                        "ports " + Arrays.toString(ports) + ": expected all 0, or consecutive ports");
            }
        }
        // As in the releases of Kafka that had this setting, it counts only if nothing else names a port.
        String port = settings.get("port");
        if (ports[0] != 0 || port == null || settings.containsKey("listeners")) {
            return ports[0];
        }
        try {
            return Integer.parseInt(port.strip());
        } catch (NumberFormatException e) {
            throw new PyralogException("port=" + port + ": expected a whole number", e);
        }
    }
}
