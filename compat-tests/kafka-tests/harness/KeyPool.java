package pyralog;

import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyPairGeneratorSpi;
import java.security.Provider;
import java.security.SecureRandom;
import java.security.Security;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Gives each test the same sequence of RSA keys. Kafka's harness generates keys for every cluster, even without TLS,
 * and that would take more CPU time than most tests.
 */
public final class KeyPool extends KeyPairGeneratorSpi {
    private static final AtomicInteger NEXT = new AtomicInteger();

    private static Path folder;

    private int sizeBits = 2048;

    static void install(Path keys) {
        folder = keys;
        for (String use : List.of("keyPbe", "certPbe", "mac")) {
            System.setProperty("keystore.pkcs12." + use + "IterationCount", "1");
        }
        var provider = new Provider("KeyPool", "1", "Reuses RSA keys") {};
        provider.put("KeyPairGenerator.RSA", KeyPool.class.getName());
        Security.insertProviderAt(provider, 1);
    }

    static void rewind() {
        NEXT.set(0);
    }

    @Override
    public void initialize(int sizeBits, SecureRandom random) {
        this.sizeBits = sizeBits;
    }

    @Override
    public KeyPair generateKeyPair() {
        Path file = folder.resolve("key-" + sizeBits + "-" + NEXT.getAndIncrement());
        try {
            if (!Files.exists(file)) generate(file);
            try (var in = new ObjectInputStream(Files.newInputStream(file))) {
                return (KeyPair) in.readObject();
            }
        } catch (Exception error) {
            throw new IllegalStateException(error);
        }
    }

    private void generate(Path file) throws Exception {
        var generator = KeyPairGenerator.getInstance("RSA", "SunRsaSign");
        generator.initialize(sizeBits);
        // Other JVMs share the folder.
        Path temporary = Files.createTempFile(folder, "key", null);
        try (var out = new ObjectOutputStream(Files.newOutputStream(temporary))) {
            out.writeObject(generator.generateKeyPair());
        }
        Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
    }
}
