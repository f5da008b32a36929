package io.cairn.checks.kubernetes;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import javax.net.SocketFactory;

/** Keeps writing numbered keys. It finds the primary as a client does, by the names that Sentinel or MOVED report. */
final class Writer implements AutoCloseable {
    private static final int REPLY_MILLIS = 15_000;
    private static final long PAUSE_NANOS = 30_000_000;

    private final Release release;
    private final SocketFactory sockets;
    private String password; // guarded by this
    private final Map<Pod, RespClient> connections = new HashMap<>(); // guarded by this
    private final AtomicInteger acknowledged = new AtomicInteger();
    private final Thread thread = new Thread(this::write, "writer");
    private volatile boolean isClosed;
    private Pod target; // guarded by this
    private int lookups; // guarded by this

    Writer(Release release, SocketFactory sockets, String password) {
        this.release = release;
        this.sockets = sockets;
        this.password = password;
        thread.start();
    }

    private void write() {
        while (!isClosed) {
            try {
                route("SET", "key:" + acknowledged.get(), acknowledged.get());
                acknowledged.incrementAndGet();
            } catch (IOException expected) {
                // The write is not acknowledged, so it is repeated.
            }
            LockSupport.parkNanos(PAUSE_NANOS);
        }
    }

    /** Uses another password for new connections. */
    synchronized void password(String next) {
        password = next;
    }

    /** Waits for further writes, and then requires that all acknowledged ones are present. */
    void verify() throws IOException {
        int count = acknowledged.get() + 20;
        Await.await(() -> "writes to resume\n" + release, () -> acknowledged.get() >= count);
        for (int i = 0; i < count; i++) {
            String key = "key:" + i;
            String expected = Integer.toString(i);
            Await.await(() -> "a reply to GET " + key + "\n" + release, () -> {
                try {
                    assertEquals(expected, text(route("GET", key)), key);
                    return true;
                } catch (IOException e) {
                    return false;
                }
            });
        }
    }

    /** The pod that has last served a request. */
    synchronized Pod primary() throws IOException {
        Await.await("a primary", () -> {
            try {
                return route("SET", "probe", "") != null;
            } catch (IOException e) {
                return false;
            }
        });
        return target;
    }

    private synchronized Object route(Object... command) throws IOException {
        Pod pod = target == null ? discover() : target;
        target = null;
        Object reply = call(pod, command);
        if (reply instanceof RespClient.Failure failure && failure.message().startsWith("MOVED ")) {
            pod = release.resolve(failure.message().split("[ :]", -1)[2]);
            reply = call(pod, command);
        }
        if (reply instanceof RespClient.Failure failure) {
            connections.remove(pod).close(); // Sentinel disconnects the clients of a node that it reconfigures
            throw new IOException(failure.message());
        }
        target = pod;
        return reply;
    }

    private Pod discover() throws IOException {
        List<Pod> sentinels = release.pods("sentinel");
        List<Pod> seeds = sentinels.isEmpty() ? release.pods("server") : sentinels;
        if (seeds.isEmpty()) {
            throw new IOException("no pod is running");
        }
        Pod seed = seeds.get(lookups++ % seeds.size());
        if (sentinels.isEmpty()) {
            return seed;
        }
        if (call(seed, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", "cairn") instanceof List<?> address) {
            return release.resolve(text(address.get(0)));
        }
        throw new IOException(seed.name + " knows no primary");
    }

    /** Runs a command on one pod. */
    synchronized Object call(Pod pod, Object... command) throws IOException {
        RespClient client = connections.remove(pod);
        try {
            if (client == null) {
                client = new RespClient(sockets.createSocket(pod.address, pod.port("client")), REPLY_MILLIS);
                client.call("AUTH", password);
            }
            Object reply = client.call(command);
            connections.put(pod, client);
            return reply;
        } catch (IOException e) {
            if (client != null) {
                client.close();
            }
            throw e;
        }
    }

    static String text(Object reply) {
        return reply instanceof byte[] bytes ? new String(bytes, StandardCharsets.UTF_8) : String.valueOf(reply);
    }

    @Override
    public void close() throws IOException {
        isClosed = true;
        Await.await("the writer to stop", () -> !thread.isAlive());
        synchronized (this) {
            for (RespClient client : connections.values()) {
                client.close();
            }
        }
    }
}
