package pyralog;

import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** Accepts PLAINTEXT clients, and connects each of them to a SASL listener as one user. */
final class LoginProxy implements Closeable {
    private static final ExecutorService THREADS = Executors.newCachedThreadPool();

    private final ServerSocket server;

    LoginProxy(int port, int brokerPort, String user) throws IOException {
        server = new ServerSocket(port, 0, InetAddress.getLoopbackAddress());
        THREADS.submit(() -> {
            while (true) {
                Socket client = server.accept();
                THREADS.submit(() -> serve(client, brokerPort, user));
            }
        });
    }

    private static long serve(Socket client, int brokerPort, String user) throws IOException {
        try (client; Socket broker = Inspector.logIn(brokerPort, user)) {
            client.setTcpNoDelay(true);
            broker.setSoTimeout(0);
            THREADS.submit(() -> forward(broker, client));
            return forward(client, broker);
        }
    }

    private static long forward(Socket from, Socket to) throws IOException {
        try (to) {
            return from.getInputStream().transferTo(to.getOutputStream());
        }
    }

    @Override
    public void close() throws IOException {
        server.close();
    }
}
