package pyralog.junit;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Locale;

/**
 * Finds the broker's program on the class path, and unpacks it once for each user. A jar has its files below
 * {@code META-INF/pyralog/NAME/}, and an index with the hash of their content and then their paths.
 */
final class Program {
    static final String PLATFORM = platform();
    private static final String PORTABLE = "portable";

    private Program() {
    }

    /** Whether {@link #command} is the kit's own executable, which {@link #portable} can replace. */
    static boolean usesOwnExecutable() {
        return variable("PYRALOG_EXECUTABLE") == null && variable("PYRALOG_NODE") == null
                && Program.class.getResource(resourceName(PLATFORM, "index")) != null;
    }

    static List<String> command() throws IOException {
        if (usesOwnExecutable()) {
            String name = PLATFORM.startsWith("win32") ? "pyralog.exe" : "pyralog";
            return List.of(unpack(PLATFORM).resolve(name).toString());
        }
        String executable = variable("PYRALOG_EXECUTABLE");
        return executable == null ? portable() : List.of(executable);
    }

    static List<String> portable() throws IOException {
        String node = variable("PYRALOG_NODE");
        Path portable = unpack(PORTABLE);
        if (portable == null) {
            throw new IOException("pyralog-portable is not on the class path");
        }
        return List.of(node == null ? "node" : node, portable.resolve("pyralog.js").toString());
    }

    /** The names are those of Node. */
    private static String platform() {
        String os = System.getProperty("os.name").toLowerCase(Locale.ROOT);
        String arch = System.getProperty("os.arch");
        return (os.startsWith("windows") ? "win32" : os.startsWith("mac") ? "darwin" : os) + "-" + switch (arch) {
            case "amd64", "x86_64" -> "x64";
            case "aarch64" -> "arm64";
            default -> arch;
        };
    }

    /** Returns null if no jar has this program. */
    private static synchronized Path unpack(String name) throws IOException {
        List<String> index;
        try (InputStream in = resource(name, "index")) {
            if (in == null) {
                return null;
            }
            index = new String(in.readAllBytes(), StandardCharsets.UTF_8).lines().toList();
        }
        List<String> files = index.subList(1, index.size());
        Path folder = cache().resolve(name + "-" + index.getFirst());
        if (isComplete(folder, files)) {
            return folder;
        }
        Path staging = stagingBeside(folder);
        try {
            for (String file : files) {
                Path staged = staging.resolve("file");
                try (InputStream in = resource(name, file)) {
                    Files.copy(in, staged, StandardCopyOption.REPLACE_EXISTING);
                }
                if (file.equals("pyralog")) {
                    staged.toFile().setExecutable(true);
                }
                publish(staged, folder.resolve(file));
            }
        } finally {
            Folders.delete(staging.toFile());
        }
        return folder;
    }

    private static Path stagingBeside(Path folder) throws IOException {
        try {
            return Files.createTempDirectory(Files.createDirectories(folder.getParent()), "unpacking-");
        } catch (IOException e) {
            throw new IOException("cannot unpack it into " + folder + " (" + e + "); set PYRALOG_CACHE", e);
        }
    }

    /** A renamed file appears whole or not at all, so that several JVMs can unpack the same program at once. */
    private static void publish(Path staged, Path target) throws IOException {
        Files.createDirectories(target.getParent());
        try {
            Files.move(staged, target);
        } catch (IOException e) {
            // Another JVM was first, and may be running its file already.
            if (!Files.exists(target)) {
                throw e;
            }
        }
    }

    private static boolean isComplete(Path folder, List<String> files) {
        return files.stream().allMatch(file -> Files.exists(folder.resolve(file)));
    }

    private static InputStream resource(String name, String file) {
        return Program.class.getResourceAsStream(resourceName(name, file));
    }

    private static String resourceName(String name, String file) {
        return "/META-INF/pyralog/" + name + "/" + file;
    }

    /** Not the temporary directory, where another user could plant a program of the same name. */
    private static Path cache() {
        String own = variable("PYRALOG_CACHE");
        if (own != null) {
            return Path.of(own).toAbsolutePath();
        }
        String base = variable(PLATFORM.startsWith("win32") ? "LOCALAPPDATA" : "XDG_CACHE_HOME");
        return (base == null ? Path.of(System.getProperty("user.home"), ".cache") : Path.of(base))
                .resolve("pyralog").toAbsolutePath();
    }

    private static String variable(String name) {
        String value = System.getenv(name);
        return value == null || value.isEmpty() ? null : value;
    }
}
