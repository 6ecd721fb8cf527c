package pyralog.junit;

import java.io.File;
import java.nio.file.Files;

/** Removes the folders that the kit has made. */
final class Folders {
    private Folders() {
    }

    /** Leaves what it cannot delete, such as a file that a virus scanner holds: that must not fail a test. */
    static void delete(File file) {
        File[] children = Files.isSymbolicLink(file.toPath()) ? null : file.listFiles();
        if (children != null) {
            for (File child : children) {
                delete(child);
            }
        }
        file.delete();
    }
}
