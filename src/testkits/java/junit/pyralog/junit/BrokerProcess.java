package pyralog.junit;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/** The child process. It exits when its standard input closes, which the system does when this JVM ends. */
final class BrokerProcess {
    private static final int LOG_LINES_MAX = 1000;
    /** The broker gives itself 10 s. */
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(15);
    private static final String ERROR_PREFIX = "pyralog: ";
    private static final String NODE = "Node 26 or newer on the PATH or in PYRALOG_NODE.";

    private final Process process;
    private final Thread logReader;
    private final Deque<String> log = new ArrayDeque<>();
    private final Map<String, Object> ready;

    private BrokerProcess(List<String> program, List<String> arguments, Duration timeout) throws IOException {
        List<String> command = new ArrayList<>(program);
        command.addAll(List.of("start", "--ready-json", "--exit-with-stdin"));
        for (String argument : arguments) {
            // Java passes quotation marks to Windows as they are, and Node would remove them.
            command.add(Program.PLATFORM.startsWith("win32") ? escapeQuotes(argument) : argument);
        }
        process = new ProcessBuilder(command).start();
        logReader = daemon("pyralog-log", this::readLog);
        ready = awaitReady(timeout);
    }

    /** Returns when the broker is ready. Node takes over if this system cannot run the executable, as on Alpine. */
    static BrokerProcess start(List<String> arguments, Duration timeout, Consumer<String> warn) {
        String failure;
        try {
            return new BrokerProcess(Program.command(), arguments, timeout);
        } catch (IOException e) {
            if (!Program.usesOwnExecutable()) {
                throw new PyralogException("Cannot run the broker: " + e.getMessage() + "\nIt needs "
                        + "pyralog-executable for " + Program.PLATFORM + " on the class path, or " + NODE, e);
            }
            failure = "The broker's executable does not run on this system: " + e.getMessage();
        }
        try {
            BrokerProcess broker = new BrokerProcess(Program.portable(), arguments, timeout);
            warn.accept(failure + "\nThe broker runs on Node instead. Set PYRALOG_NODE=node to skip the executable.");
            return broker;
        } catch (IOException e) {
            throw new PyralogException(
                    failure + "\nThe fallback failed too: " + e.getMessage() + "\nIt needs " + NODE, e);
        }
    }

    /** The fields of the ready line. */
    Map<String, Object> ready() {
        return ready;
    }

    private static String escapeQuotes(String argument) {
        boolean isLegacy = !"false".equalsIgnoreCase(System.getProperty("jdk.lang.Process.allowAmbiguousCommands"));
        return isLegacy ? argument.replaceAll("(\\\\*)\"", "$1$1\\\\\"") : argument;
    }

    /**
     * The process has ended if this throws.
     *
     * @throws IOException if the program has exited without a message of the broker, as for a missing library
     */
    private Map<String, Object> awaitReady(Duration timeout) throws IOException {
        FutureTask<String> firstLine = new FutureTask<>(process.inputReader(StandardCharsets.UTF_8)::readLine);
        daemon("pyralog-ready", firstLine);
        boolean isReady = false;
        try {
            String line = firstLine.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
            if (line == null) {
                stop();
                List<String> causes = causes();
                if (causes.isEmpty()) {
                    throw new IOException(withLog("it " + state()));
                }
                throw new PyralogException(String.join("\n", causes));
            }
            Map<String, Object> fields = Json.read(line);
            isReady = true;
            return fields;
        } catch (TimeoutException | ExecutionException e) {
            throw new PyralogException(withLog("The broker was not ready within " + timeout.toMillis() + " ms"), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new PyralogException("The thread was interrupted while the broker started", e);
        } finally {
            if (!isReady) {
                kill();
            }
        }
    }

    private List<String> causes() {
        return log().stream()
                .filter(line -> line.startsWith(ERROR_PREFIX))
                .map(line -> line.substring(ERROR_PREFIX.length()))
                .toList();
    }

    String state() {
        return process.isAlive() ? "does not respond" : "has exited with code " + process.exitValue();
    }

    /** Appends the last lines of the log. */
    String withLog(String message) {
        List<String> lines = log();
        List<String> last = lines.subList(Math.max(0, lines.size() - 20), lines.size());
        return last.isEmpty() ? message : message + "\nlog:\n  " + String.join("\n  ", last);
    }

    List<String> log() {
        synchronized (log) {
            return List.copyOf(log);
        }
    }

    void forgetLog() {
        synchronized (log) {
            log.clear();
        }
    }

    void stop() {
        try {
            process.getOutputStream().close();
            if (process.waitFor(STOP_TIMEOUT)) {
                logReader.join(Duration.ofSeconds(1));
            }
        } catch (IOException e) {
            remember("Cannot close the broker's standard input: " + e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            kill();
        }
    }

    private void kill() {
        process.destroyForcibly().onExit().join();
    }

    private void readLog() {
        try (BufferedReader reader = process.errorReader(StandardCharsets.UTF_8)) {
            for (String line = reader.readLine(); line != null; line = reader.readLine()) {
                remember(line);
            }
        } catch (IOException e) {
            remember("Cannot read the broker's log: " + e);
        }
    }

    private void remember(String line) {
        synchronized (log) {
            if (log.size() == LOG_LINES_MAX) {
                log.removeFirst();
            }
            log.addLast(line);
        }
    }

    private static Thread daemon(String name, Runnable task) {
        return Thread.ofPlatform().name(name).daemon().start(task);
    }
}
