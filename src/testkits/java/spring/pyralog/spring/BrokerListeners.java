package pyralog.spring;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Reconciles the ways in which a Spring test names addresses. Spring's brokers ignore some of them, depending on the
 * release and on {@code kraft}, so working tests have addresses that contradict each other or cannot be bound.
 */
final class BrokerListeners {
    private static final Pattern LISTENER = Pattern.compile("(.+)://(.*):(\\d{1,5})");
    private static final List<String> PROTOCOLS = List.of("PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL");
    /** The names that Spring's ZooKeeper and KRaft brokers give their listener for clients. */
    private static final List<String> BOOTSTRAP_NAMES = List.of("PLAINTEXT", "EXTERNAL");
    private static final String ADVERTISED = "advertised.listeners";
    private static final String PROTOCOL_MAP = "listener.security.protocol.map";
    private static final String LOOPBACK = "127.0.0.1";

    private final Map<String, String> settings;
    private final Consumer<String> warn;
    private final Set<Integer> claimed = new HashSet<>();

    private record Listener(String name, String host, int port) {
        @Override
        public String toString() {
            return name + "://" + host + ":" + port;
        }
    }

    BrokerListeners(Map<String, String> settings, Consumer<String> warn) {
        this.settings = settings;
        this.warn = warn;
    }

    /**
     * Rewrites the settings of listeners, and returns the bootstrap port of each broker.
     *
     * @param needsPorts whether an address that cannot be bound fails the start, instead of being replaced
     */
    int[] resolve(int[] wanted, boolean needsPorts) {
        List<Listener> listeners = clientListeners(wanted[0]);
        List<Listener> advertised = parse(ADVERTISED);
        int[] ports = wanted.clone();
        if (listeners.getFirst().port != 0) {
            ports[0] = listeners.getFirst().port;
        }
        if (wanted[0] != 0 && wanted[0] != ports[0]) {
            warn.accept("The port " + wanted[0] + " is ignored, because listeners has " + ports[0] + ".");
        }
        boolean isCluster = ports.length > 1;
        listeners.replaceAll(one -> new Listener(one.name, usableHost(one.host, isCluster), one.port));
        Listener first = listeners.getFirst();
        int requested = ports[0];
        Arrays.setAll(ports, node -> needsPorts ? ports[node] : claim(first.host, ports[node]));
        ports[0] = withLegacyPort(ports[0], requested);

        List<Listener> bound = new ArrayList<>(List.of(new Listener(first.name, first.host, isCluster ? 0 : ports[0])));
        for (Listener other : listeners.subList(1, listeners.size())) {
            if (isCluster && other.port != 0) {
                warn.accept("The brokers cannot share " + other + ", so each uses a free port.");
            }
            int port = isCluster ? 0 : needsPorts ? other.port : claim(other.host, other.port);
            bound.add(new Listener(other.name, other.host, port));
        }
        settings.put("listeners", join(bound));
        advertise(advertised, bound, needsPorts && !isCluster);
        mapProtocols(bound);
        settings.remove("controller.listener.names");
        return ports;
    }

    /** The listener for {@code bootstrap.servers} is the first. */
    private List<Listener> clientListeners(int port) {
        List<Listener> listeners = parse("listeners");
        if (listeners.isEmpty()) {
            String names = settings.get(PROTOCOL_MAP) + "," + settings.get(ADVERTISED);
            boolean isExternal = names.contains("EXTERNAL:") && !names.contains("PLAINTEXT:");
            listeners.add(new Listener(isExternal ? "EXTERNAL" : "PLAINTEXT", LOOPBACK, 0));
        }
        listeners.sort(Comparator.comparing((Listener one) -> port == 0 || one.port != port)
                .thenComparing(one -> !BOOTSTRAP_NAMES.contains(one.name))
                .thenComparing(one -> BOOTSTRAP_NAMES.indexOf(one.name)));
        return listeners;
    }

    /** Leaves out the listeners of controllers, because the nodes reach each other through those of clients. */
    private List<Listener> parse(String key) {
        List<String> controllers = elements(settings.getOrDefault("controller.listener.names", "CONTROLLER"));
        List<Listener> listeners = new ArrayList<>();
        for (String text : elements(settings.getOrDefault(key, ""))) {
            Matcher match = LISTENER.matcher(text);
            if (!match.matches()) {
                warn.accept(text + " in " + key + " is ignored: expected NAME://host:port.");
            } else if (controllers.stream().noneMatch(match.group(1)::equalsIgnoreCase)) {
                listeners.add(new Listener(
                        match.group(1).toUpperCase(Locale.ROOT), match.group(2), Integer.parseInt(match.group(3))));
            } else if (!text.endsWith(":0")) {
                warn.accept(text + " in " + key + " is ignored: Pyralog needs no controller listener.");
            }
        }
        return listeners;
    }

    /** As in the releases of Kafka that had the setting {@code port}, it counts only if nothing else names a port. */
    private int withLegacyPort(int port, int requested) {
        String legacy = settings.remove("port");
        if (legacy == null || legacy.equals(String.valueOf(requested))) {
            return port;
        }
        if (requested == 0 && !settings.containsKey("listeners") && legacy.matches("\\d{1,5}")) {
            return claim(LOOPBACK, Integer.parseInt(legacy));
        }
        warn.accept("port=" + legacy + " is ignored, as it is by Kafka.");
        return port;
    }

    private String usableHost(String host, boolean isCluster) {
        // Spring gives its clients this address, and Node might bind ::1 alone.
        if (host.equals("localhost")) {
            return LOOPBACK;
        }
        if (List.of("", "0.0.0.0", "[::]", LOOPBACK).contains(host) || !isCluster && canBind(host, 0)) {
            return host;
        }
        warn.accept("The broker cannot listen on " + host + ", so it uses " + LOOPBACK + ".");
        return LOOPBACK;
    }

    /** Returns 0 if the port is taken, typically by the broker of another cached application context. */
    private int claim(String host, int port) {
        if (port == 0 || claimed.add(port) && canBind(host, port)) {
            return port;
        }
        warn.accept("The port " + port + " is not available, so the broker uses a free one. Clients find it in "
                + "the property spring.embedded.kafka.brokers.");
        return 0;
    }

    private static boolean canBind(String host, int port) {
        try (ServerSocket socket = new ServerSocket()) {
            socket.bind(new InetSocketAddress(host.isEmpty() ? null : InetAddress.getByName(host), port));
            return true;
        } catch (IOException | IllegalArgumentException e) {
            return false;
        }
    }

    /** A fixed address cannot lead to a listener on a free port, unless the test has set up a proxy for it. */
    private void advertise(List<Listener> advertised, List<Listener> bound, boolean isExact) {
        advertised.replaceAll(one -> {
            if (isExact || one.port == 0 || bound.stream().noneMatch(at -> at.name.equals(one.name) && at.port == 0)) {
                return one;
            }
            warn.accept(one + " in " + ADVERTISED + " is ignored: that listener has another port.");
            return new Listener(one.name, "", 0);
        });
        settings.compute(ADVERTISED, (key, before) -> advertised.isEmpty() ? null : join(advertised));
    }

    /** Spring's KRaft broker has a protocol map of its own, so tests name listeners without declaring them. */
    private void mapProtocols(List<Listener> listeners) {
        List<String> mapped = elements(settings.getOrDefault(PROTOCOL_MAP, "")).stream()
                .map(pair -> pair.replaceAll("\\s*:.*", "").toUpperCase(Locale.ROOT)).toList();
        for (Listener listener : listeners) {
            if (!PROTOCOLS.contains(listener.name) && !mapped.contains(listener.name)) {
                settings.merge(PROTOCOL_MAP, listener.name + ":PLAINTEXT", (map, pair) -> pair + "," + map);
            }
        }
    }

    static List<String> elements(String list) {
        return Arrays.stream(list.split(",")).map(String::strip).filter(text -> !text.isEmpty()).toList();
    }

    private static String join(List<Listener> listeners) {
        return listeners.stream().map(Listener::toString).collect(Collectors.joining(","));
    }
}
