package pyralog.junit;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * An immutable rule for {@link Controls#fault}: which requests, what happens to them, and how often, as in
 * {@code Fault.on("Produce").topic("orders").error("NOT_LEADER_OR_FOLLOWER").times(1)}.
 */
public final class Fault {
    private static final Fault ANY = new Fault(Map.of());

    private final Map<String, Object> rule;

    private Fault(Map<String, Object> rule) {
        this.rule = rule;
    }

    /** An injected fault. {@code seen} counts the requests that matched its rule, {@code hits} those it affected. */
    public record Status(int id, Map<String, Object> rule, int seen, int hits, boolean isOver) {
    }

    /** Selects the requests of these APIs, such as {@code "Produce"}; of every API if none is named. */
    public static Fault on(String... apis) {
        return apis.length == 0 ? ANY : ANY.with("api", List.of(apis));
    }

    public static Fault fullDisk() {
        return ANY.with("disk", "full");
    }

    public static Fault failingDisk() {
        return ANY.with("disk", "failing");
    }

    public static Fault slowDisk(Duration delay) {
        return ANY.with("disk", "slow").delay(delay);
    }

    /** Selects the traffic between two nodes, for {@link #silence} or {@link #delay}. */
    public static Fault link(int node, int otherNode) {
        return ANY.with("link", List.of(node, otherNode));
    }

    public Fault topic(String topic) {
        return with("topic", topic);
    }

    public Fault partition(int partition) {
        return with("partition", partition);
    }

    public Fault group(String group) {
        return with("group", group);
    }

    public Fault transaction(String transactionalId) {
        return with("transaction", transactionalId);
    }

    public Fault clientId(String clientId) {
        return with("clientId", clientId);
    }

    public Fault connection(int connection) {
        return with("connection", connection);
    }

    public Fault node(int nodeId) {
        return with("node", nodeId);
    }

    /** Responds with this error, such as {@code "NOT_LEADER_OR_FOLLOWER"}, without handling the request. */
    public Fault error(String name) {
        return with("error", name);
    }

    /** Closes the connection without handling the request. */
    public Fault close() {
        return with("close", true);
    }

    /** Drops the request without a response. */
    public Fault silence() {
        return with("silence", true);
    }

    /** Handles the request, then closes the connection instead of responding. */
    public Fault loseAnswer() {
        return with("loseAnswer", true);
    }

    public Fault delay(Duration delay) {
        return with("delay", delay);
    }

    public Fault throttle(Duration throttle) {
        return with("throttle", throttle);
    }

    /** Lets this many matching requests through first. */
    public Fault skip(int requests) {
        return with("skip", requests);
    }

    /** Expires after affecting this many requests. */
    public Fault times(int requests) {
        return with("times", requests);
    }

    public Fault probability(double probability) {
        return with("probability", probability);
    }

    /** Makes {@link #probability} repeatable. */
    public Fault seed(int seed) {
        return with("seed", seed);
    }

    private Fault with(String field, Object value) {
        Map<String, Object> changed = new LinkedHashMap<>(rule);
        changed.put(field, value);
        return new Fault(changed);
    }

    Map<String, Object> rule() {
        return rule;
    }

    @Override
    public String toString() {
        return Json.write(rule);
    }
}
