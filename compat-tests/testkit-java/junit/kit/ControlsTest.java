package kit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import pyralog.junit.Fault;
import pyralog.junit.PyralogBroker;
import pyralog.junit.PyralogException;
import pyralog.junit.PyralogTest;
import pyralog.junit.ReceivedRecord;
import pyralog.junit.RecordToSend;

@PyralogTest(topics = "orders", partitions = 3, config = "admin.token=secret", registry = true)
class ControlsTest {
    private final PyralogBroker broker;

    ControlsTest(PyralogBroker broker) {
        this.broker = broker;
    }

    @RepeatedTest(2)
    void eachTestHasOnlyTheSeeds() throws Exception {
        assertEquals(List.of(), broker.faults());
        assertTrue(broker.explainTopic("orders").contains("orders-2"));
        assertEquals(0, Clients.send(broker, "orders"));
        broker.fault(Fault.on().close());
    }

    @Test
    void recordsAreSentAndAwaited() {
        broker.send("orders", "a \"hat\" \\ \u00e4\n");
        Map<String, Object> schema = Map.of("schema", Map.of("type", "map", "values", "long"));
        broker.send(RecordToSend.to("orders").partition(2).key(new byte[] {-1}).header("source", "shop")
                .value(Map.of("id", Long.MAX_VALUE)).valueSchema(schema));
        assertEquals("a \"hat\" \\ \u00e4\n", broker.waitForRecords("orders", 2).get(0).value());
        ReceivedRecord record = broker.waitForRecords("orders", 1, one -> "shop".equals(one.header("source"))).get(0);
        assertEquals(List.of(2, (byte) -1, Map.of("id", Long.MAX_VALUE)),
                List.of(record.partition(), record.keyBytes()[0], record.json()));
        var late = assertThrows(PyralogException.class,
                () -> broker.waitForRecords("orders", 2, one -> one.key() == null, Duration.ofMillis(50)));
        assertTrue(late.getMessage().contains("2 records arrived, of which 1 matched"), late.getMessage());
    }

    @Test
    void faultsAreCountedAndRemoved() throws Exception {
        int lost = broker.fault(Fault.on("Produce").topic("orders").partition(0).loseAnswer().times(1));
        int slow = broker.fault(Fault.on("Fetch").clientId("x").delay(Duration.ofMillis(5)).probability(0.5).seed(1));
        assertEquals(0, Clients.send(broker, "orders"));
        broker.waitForFault(lost);
        assertEquals(List.of(1, 0), broker.faults().stream().map(Fault.Status::hits).toList());
        assertTrue(broker.faults().get(0).isOver());
        assertEquals(0.5, broker.faults().get(1).rule().get("probability"));
        var late = assertThrows(PyralogException.class, () -> broker.waitForFault(slow, 1, Duration.ofMillis(20)));
        assertTrue(late.getMessage().contains("timed out after 20 ms"), late.getMessage());
        broker.removeFault(lost);
        assertEquals(List.of(slow), broker.faults().stream().map(Fault.Status::id).toList());
        broker.removeFaults();
        assertEquals(List.of(), broker.faults());
    }

    @Test
    void theBrokerAcceptsEachKindOfFault() {
        List<Fault> faults = List.of(
                Fault.on("JoinGroup").group("g").node(broker.nodes().get(0).nodeId()).silence().skip(1),
                Fault.on("EndTxn").transaction("t").connection(1).throttle(Duration.ofSeconds(1)),
                Fault.slowDisk(Duration.ofMillis(1)), Fault.fullDisk(), Fault.failingDisk());
        faults.forEach(broker::fault);
        assertEquals(faults.size(), broker.faults().size());
    }

    @Test
    void textStaysText() {
        String name = "a\"b\\c\n\u0001 \u00e9\ud83d\ude00";
        broker.fault(Fault.on("Fetch").clientId(name).close());
        assertEquals(name, broker.faults().get(0).rule().get("clientId"));
    }

    @Test
    void aRejectedControlHasTheBrokersMessage() {
        var error = assertThrows(PyralogException.class, () -> broker.fault(Fault.on("Produce").error("NO_SUCH")));
        assertTrue(error.getMessage().contains("NO_SUCH"), error.getMessage());
        assertTrue(broker.registryUrl().startsWith("http://127.0.0.1:"));
        assertThrows(PyralogException.class, broker::restUrl);
    }

    @Test
    void theClockMovesOnlyByAdvanceWhileFrozen() {
        broker.freeze();
        Instant before = broker.now();
        broker.advance(Duration.ofDays(7));
        assertEquals(before.plus(Duration.ofDays(7)), broker.now());
        broker.resume();
        assertEquals(false, broker.control("time", Map.of()).get("frozen"));
        broker.applyRetention();
        broker.applyRetention("orders");
        assertTrue(broker.compact("orders").contains("cleanup.policy"));
    }

    @Test
    void aSnapshotIsRestoredAndARecordingReplayed() throws Exception {
        broker.snapshot("empty");
        assertEquals(List.of("empty"), broker.snapshots());
        broker.record();
        Clients.send(broker, "orders");
        List<Map<String, Object>> recording = broker.recorded();
        broker.restore("empty");
        assertEquals(0, Clients.send(broker, "orders"));
        assertTrue(broker.replay(recording).requests() > 0);
    }

    @Nested
    class Inner {
        @Test
        void sharesTheBroker(PyralogBroker inner) {
            assertEquals(broker.pid(), inner.pid());
        }
    }
}
