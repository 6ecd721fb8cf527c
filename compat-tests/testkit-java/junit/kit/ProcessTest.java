package kit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import pyralog.junit.PyralogBroker;
import pyralog.junit.PyralogException;
import pyralog.junit.PyralogOptions;

@Timeout(120)
class ProcessTest {
    /** Starts a broker, sends a record with each codec that the arguments name, and waits to be killed. */
    static final class Runner {
        public static void main(String[] codecs) throws Exception {
            PyralogBroker broker = PyralogBroker.start();
            for (String codec : codecs) {
                Clients.send(broker, "orders", codec);
            }
            System.out.println(broker.pid() + " " + broker.nodes().get(0).port());
            System.in.read();
        }
    }

    private static Process runner(String without, Map<String, String> env, String... codecs) throws IOException {
        String classPath = Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
                .filter(path -> !path.contains(without)).collect(Collectors.joining(File.pathSeparator));
        ProcessBuilder builder = new ProcessBuilder("java", "-cp", classPath, Runner.class.getName());
        builder.command().addAll(List.of(codecs));
        builder.environment().putAll(env);
        return builder.start();
    }

    /** Returns the program that the runner's broker ran. */
    private static Path kill(Process runner) throws Exception {
        String line = runner.inputReader().readLine();
        assertTrue(line != null, () -> runner.errorReader().lines().collect(Collectors.joining("\n")));
        ProcessHandle broker = ProcessHandle.of(Long.parseLong(line.split(" ")[0])).orElseThrow();
        Path program = Path.of(broker.info().command().orElseThrow());
        runner.destroyForcibly();
        int port = Integer.parseInt(line.split(" ")[1]);
        // In a container, nothing may collect an orphan that has exited. It then has no command.
        while (broker.info().command().isPresent() || isOpen(port)) {
            Thread.sleep(10);
        }
        return program;
    }

    private static boolean isOpen(int port) {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            return socket.isConnected();
        } catch (IOException e) {
            return false;
        }
    }

    @Test
    void twoJvmsWithoutKafkaUnpackAtOnceAndLeaveNoProcessWhenKilled(@TempDir Path cache) throws Exception {
        Map<String, String> env = Map.of("PYRALOG_CACHE", cache.toString());
        Process first = runner("kafka-clients", env);
        Process second = runner("kafka-clients", env);
        Path program = kill(first);
        assertEquals(program, kill(second));
        assertEquals(List.of(program.getParent().toFile()), List.of(cache.toRealPath().toFile().listFiles()));
        assertTrue(Files.readString(program.resolveSibling("NODE-LICENSE")).contains("Node.js"));
    }

    @Test
    void withoutTheExecutableItUsesNodeFromThePath(@TempDir Path bin) throws Exception {
        Path node = Path.of(System.getenv("TEST_NODE"));
        Files.createSymbolicLink(bin.resolve("node"), node);
        Map<String, String> env = Map.of("PATH", bin.toString());
        assertEquals(node.toRealPath(), kill(runner("pyralog-executable", env, "gzip", "snappy", "lz4", "zstd")));
    }

    @Test
    void anExecutableThatCannotStartIsReplacedByNode(@TempDir Path cache, @TempDir Path bin) throws Exception {
        Map<String, String> env = Map.of("PYRALOG_CACHE", cache.toString(), "PATH", bin.toString());
        Path executable = kill(runner("kafka-clients", env));
        assertTrue(executable.startsWith(cache.toRealPath()), "This test must not overwrite " + executable);
        Path node = Path.of(System.getenv("TEST_NODE"));
        // A missing dynamic loader, a missing library, and a crash.
        for (String script : List.of("#!/absent/loader", "#!/bin/sh\nexit 127", "#!/bin/sh\nkill -9 $$")) {
            Files.delete(executable);
            assertTrue(Files.writeString(executable, script + "\n").toFile().setExecutable(true));
            String error = new String(runner("kafka-clients", env).getErrorStream().readAllBytes());
            assertTrue(error.matches("(?s).*executable does not run on this system.*It needs Node 26.*"), error);
            Path link = Files.createSymbolicLink(bin.resolve("node"), node);
            assertEquals(node.toRealPath(), kill(runner("kafka-clients", env)));
            Files.delete(link);
        }
    }

    @Test
    void withoutTheExecutableAndNodeItSaysWhatToDo() throws Exception {
        String error = new String(runner("pyralog-executable", Map.of()).getErrorStream().readAllBytes());
        assertTrue(error.contains("on the class path, or Node 26 or newer on the PATH"), error);
    }

    @Test
    void aFailedStartHasTheBrokersMessageAndLeavesNothing(@TempDir Path data) {
        PyralogOptions misspelled = new PyralogOptions().config("num.partition", 3).onDisk(data);
        assertEquals("Unknown configuration key num.partition; did you mean num.partitions?",
                assertThrows(PyralogException.class, () -> PyralogBroker.start(misspelled)).getMessage());
        assertEquals(0, data.toFile().list().length);
        PyralogOptions hasty = new PyralogOptions().startTimeout(Duration.ofMillis(1));
        assertEquals("The broker was not ready within 1 ms",
                assertThrows(PyralogException.class, () -> PyralogBroker.start(hasty)).getMessage());
        assertEquals(0, ProcessHandle.current().children().count());
    }

    @Test
    void aClosedBrokerSaysSo() {
        PyralogBroker broker = PyralogBroker.start();
        broker.close();
        broker.close();
        assertEquals("reset: the broker has exited with code 0",
                assertThrows(PyralogException.class, broker::reset).getMessage());
    }
}
