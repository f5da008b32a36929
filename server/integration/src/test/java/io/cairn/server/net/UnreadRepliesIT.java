package io.cairn.server.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.cairn.server.session.Session;
import io.cairn.server.tls.SecureClient;
import io.cairn.testing.Latin1;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import io.cairn.testing.tls.TestAuthority;
import io.netty.channel.Channel;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests clients that close without reading their replies. A write to such a client fails while the kernel still holds
 * some of its requests. Each test has another reason for which the server has not read those yet.
 */
@ParameterizedClass
@CsvSource({"epoll,false", "nio,false", "io_uring,false", "epoll,true", "nio,true", "io_uring,true"})
final class UnreadRepliesIT {
    /** Each push has about 1 KB. This many fit into the receive buffer of a new socket. */
    private static final int PUSHES = 30;

    private static final String PUSH = RawClient.request("RPUSH", "list", "v".repeat(1000));

    @TempDir
    private static Path certificates;

    @RegisterExtension
    final Testbed testbed = new Testbed();

    @Parameter(0)
    private String transport;

    @Parameter(1)
    private boolean isSecure;

    private RunningServer server;
    private RawClient other;
    private Socket socket;
    private OutputStream out;
    private Session session;
    private Channel channel;

    @BeforeAll
    static void issueCertificate() throws Exception {
        TestAuthority authority = new TestAuthority("Authority");
        authority.write(certificates, "server", authority.issue("server"));
    }

    @BeforeEach
    void connect() throws Exception {
        Throwable cause = Transport.of(transport).unavailability();
        assumeTrue(cause == null, () -> transport + " is not available: " + cause);
        int securePort = isSecure ? FreePort.find() : 0;
        List<String> directives = new ArrayList<>(List.of("--io-transport", transport, "--maxmemory-clients", "64mb"));
        if (isSecure) {
            directives.addAll(TestAuthority.directives(certificates, "server"));
            directives.addAll(List.of("--tls-port", "" + securePort, "--port", "" + FreePort.find()));
        }
        server = testbed.closeLater(RunningServer.inMemory(directives.toArray(String[]::new)));
        socket =
                testbed.closeLater(new Socket(InetAddress.getLoopbackAddress(), isSecure ? securePort : server.port()));
        socket.setTcpNoDelay(true);
        Socket layered = isSecure
                ? SecureClient.context(certificates, "server")
                        .getSocketFactory()
                        .createSocket(socket, "127.0.0.1", securePort, false)
                : socket;
        out = layered.getOutputStream();
        send("PING\r\n");
        assertEquals('+', layered.getInputStream().read());
        session = server.sessions().iterator().next();
        channel = session.wire().channel();
        other = testbed.closeLater(server.connect());
    }

    private void send(String requests) throws IOException {
        out.write(Latin1.bytes(requests));
    }

    /** Sends the last pushes and closes the socket while the event loop is stopped, so that it finds both at once. */
    private void pushAndClose(String last) throws IOException {
        CompletableFuture<Boolean> stopped = new CompletableFuture<>();
        CompletableFuture<Boolean> closed = new CompletableFuture<>();
        channel.eventLoop().execute(() -> {
            stopped.complete(true);
            closed.join();
        });
        try {
            stopped.join();
            send(PUSH.repeat(PUSHES - 1) + last); // in few segments, because the close discards those that are unsent
            socket.close();
        } finally {
            closed.complete(true);
        }
    }

    private void requirePushes(int count) throws IOException {
        Await.await("the client is released", () -> !server.sessions().contains(session));
        Await.awaitText(":" + count + "\r\n", () -> other.call("LLEN", "list")); // the commit follows
    }

    @Test
    void aPipelineThatNeedsSeveralReadsRunsToItsEnd() throws IOException {
        pushAndClose(PUSH);
        requirePushes(PUSHES);
    }

    @Test
    void aPipelineRunsToItsEndWhileOtherClientsHoldMuchHeap() throws IOException {
        for (int i = 0; i < 5; i++) {
            testbed.closeLater(server.connect()).send("BLPOP never 0\r\n" + "PING\r\n".repeat(600_000));
        }
        Await.await(
                "clients are throttled",
                () -> Long.parseLong(Await.field(other.call("INFO", "everything"), "clients_heap_held")) > 17 << 20);
        pushAndClose(RawClient.request("RPUSH", "list", "needs a reservation".repeat(500)));
        requirePushes(PUSHES);
    }

    @Test
    void aPipelineRunsToItsEndAfterItsRepliesHaveFilledTheSocket() throws IOException {
        other.call("SET", "large", "v".repeat(100_000));
        send("GET large\r\n".repeat(200));
        Await.await("the socket is full", () -> !channel.isWritable());
        pushAndClose(PUSH);
        requirePushes(PUSHES);
    }

    @Test
    void aPipelineRunsToItsEndAfterAWriteStall() throws IOException {
        AtomicBoolean isStalled = new AtomicBoolean(true);
        server.context().admission().throttleCheck(isStalled::get);
        send("PING\r\n");
        int earlier = 0;
        while (channel.config().isAutoRead()) {
            send(PUSH);
            long bytes = (long) ++earlier * 1000;
            Await.await(
                    "the push is read",
                    () -> session.wire().requestBytes() >= bytes - 1000
                            || !channel.config().isAutoRead());
        }
        pushAndClose(PUSH);
        isStalled.set(false);
        requirePushes(earlier + PUSHES);
    }

    @Test
    void aBlockingCommandEndsThePipeline() throws IOException {
        pushAndClose(PUSH + "BLPOP empty 0\r\n" + PUSH);
        requirePushes(PUSHES);
        assertEquals(":1\r\n", other.call("RPUSH", "empty", "x"));
        assertEquals(":1\r\n", other.call("LLEN", "empty"));
    }
}
