package pyralog;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.TreeSet;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import org.junit.platform.commons.annotation.Testable;
import org.junit.platform.commons.support.AnnotationSupport;
import org.junit.platform.commons.support.HierarchyTraversalMode;

/** Prints CLASS#METHOD for each test that may start a cluster, from the test jars in a folder. */
public final class ListTests {
    private static final List<String> HARNESSES =
        List.of("/QuorumTestHarness", "/KafkaClusterTestKit", "/EmbeddedKafkaCluster", "/EmbeddedConnect");

    public static void main(String[] args) throws Exception {
        var tests = new TreeSet<String>();
        for (File file : new File(args[0]).listFiles((folder, name) -> name.endsWith("-test.jar"))) {
            try (var jar = new JarFile(file)) {
                for (JarEntry entry : Collections.list(jar.entries())) {
                    if (!entry.getName().matches(".*Test[^/$]*\\.class")) continue;
                    tests.addAll(clusterTests(entry.getName().replace(".class", "").replace('/', '.')));
                }
            }
        }
        tests.forEach(System.out::println);
    }

    static List<Method> testMethods(Class<?> type) {
        return AnnotationSupport.findAnnotatedMethods(type, Testable.class, HierarchyTraversalMode.TOP_DOWN);
    }

    private static List<String> clusterTests(String name) throws Exception {
        Class<?> type = Class.forName(name, false, ListTests.class.getClassLoader());
        if (Modifier.isAbstract(type.getModifiers())) return List.of();
        boolean hasHarness = mentions(type, HARNESSES);
        if (!hasHarness && !mentions(type, List.of("/test/api/ClusterTe"))) return List.of();
        return testMethods(type).stream()
            .filter(method -> hasHarness || Arrays.stream(method.getAnnotations())
                .anyMatch(annotation -> annotation.annotationType().getSimpleName().startsWith("ClusterTe")))
            .map(method -> name + "#" + method.getName())
            .toList();
    }

    /** Whether the class file of the type, or of a superclass, contains one of the names. */
    private static boolean mentions(Class<?> type, List<String> names) throws IOException {
        if (type == Object.class) return false;
        try (InputStream in = ClassLoader.getSystemResourceAsStream(type.getName().replace('.', '/') + ".class")) {
            String content = new String(in.readAllBytes(), StandardCharsets.ISO_8859_1);
            return names.stream().anyMatch(content::contains) || mentions(type.getSuperclass(), names);
        }
    }
}
