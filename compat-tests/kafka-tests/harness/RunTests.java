package pyralog;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.FileOutputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.Launcher;
import org.junit.platform.launcher.LauncherDiscoveryRequest;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/** Runs the test that each line of input names, and prints its result as a line of JSON. */
public final class RunTests implements TestExecutionListener, ExecutionCondition {
    private static final Pattern LEAKED_THREAD =
        Pattern.compile("kafka-(admin|producer|coordinator)|consumer_background|DistributedHerder|StreamThread");
    private static final int CAUSES_MAX = 8;

    /** Static, because JUnit creates the condition itself. */
    private static String failure;

    private boolean hasPassed;

    /** The arguments are the folders for the output of failed tests and for keys. */
    public static void main(String[] args) throws Exception {
        var input = new BufferedReader(new InputStreamReader(System.in));
        PrintStream results = System.out;
        var output = new PrintStream(new FileOutputStream(NodeProcess.LOG, true), true);
        System.setErr(output);
        KeyPool.install(Path.of(args[1]));
        Launcher launcher = LauncherFactory.create();
        var json = new ObjectMapper();
        for (String test; (test = input.readLine()) != null; ) {
            System.setOut(output);
            System.setErr(output);
            Files.write(NodeProcess.LOG.toPath(), new byte[0]);
            failure = "";
            Fixtures.test = test;
            var run = new RunTests();
            String[] names = test.split("#");
            Class<?> type = Class.forName(names[0], false, RunTests.class.getClassLoader());
            launcher.execute(request(type, names[1]), run);
            forgetClusters(type);
            boolean hadCluster = NodeProcess.killAll() || NodeProcess.COMMAND == null;
            String status = !failure.isEmpty() ? "failed" : run.hasPassed && hadCluster ? "passed" : "skipped";
            if (status.equals("failed")) {
                Path log = Path.of(args[0], test + ".log");
                Files.copy(NodeProcess.LOG.toPath(), log, StandardCopyOption.REPLACE_EXISTING);
            }
            boolean isClean = Thread.getAllStackTraces().keySet().stream()
                .noneMatch(thread -> LEAKED_THREAD.matcher(thread.getName()).find());
            results.println(
                json.writeValueAsString(Map.of("status", status, "failure", failure, "isClean", isClean)));
        }
        Runtime.getRuntime().halt(0);
    }

    /** Some of Connect's test classes would give their stopped clusters to the next method. */
    private static void forgetClusters(Class<?> type) throws IllegalAccessException {
        for (Field field : type.getDeclaredFields()) {
            if (!field.getName().equals("CONNECT_CLUSTERS")) continue;
            field.setAccessible(true);
            ((Map<?, ?>) field.get(null)).clear();
        }
    }

    private static LauncherDiscoveryRequest request(Class<?> type, String name) {
        return LauncherDiscoveryRequestBuilder.request()
            .selectors(ListTests.testMethods(type).stream()
                .filter(method -> method.getName().equals(name))
                .map(method -> DiscoverySelectors.selectMethod(type, method))
                .toList())
            .configurationParameter("junit.jupiter.extensions.autodetection.enabled", "true")
            .configurationParameter("junit.jupiter.execution.timeout.default", "300 s")
            .build();
    }

    @Override
    public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
        return failure.isEmpty()
            ? ConditionEvaluationResult.enabled(null)
            : ConditionEvaluationResult.disabled("The method has failed with other parameters.");
    }

    @Override
    public void executionStarted(TestIdentifier test) {
        KeyPool.rewind();
        if (test.isTest()) System.out.println("Starting " + test.getDisplayName());
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        hasPassed |= test.isTest() && result.getStatus() == TestExecutionResult.Status.SUCCESSFUL;
        if (result.getStatus() != TestExecutionResult.Status.FAILED) return;
        Throwable error = result.getThrowable().orElseThrow();
        error.printStackTrace();
        if (!failure.isEmpty()) return;
        var lines = new ArrayList<>(List.of(test.getDisplayName()));
        Stream.iterate(error, Objects::nonNull, Throwable::getCause).limit(CAUSES_MAX)
            .forEach(cause -> lines.add(cause.toString()));
        Arrays.stream(error.getStackTrace())
            .filter(frame -> frame.getClassName().matches("(org.apache.)?kafka.*Test"))
            .limit(3)
            .forEach(frame -> lines.add("at " + frame));
        failure = String.join("\n", lines);
    }
}
