package io.cairn.server.group;

import static io.cairn.server.group.GroupIT.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.Presets;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.StandaloneGroup;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.server.RawClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Trials of a relay that change the kernel's network settings. They refuse to run outside a new network namespace. */
final class RelayTrials {
    private static final Logger LOG = LoggerFactory.getLogger(RelayTrials.class);
    private static final int NODE_TIMEOUT_MILLIS = 2_000;
    private static final int CONNECTIONS = 1_500;
    private static final int PORTS = 500;
    private static final int FIRST_PORT = 62_000;

    /** Clients bind ports outside the range, as if they were on another machine. */
    private static final int FIRST_CLIENT_PORT = 2_000;

    /** Each failure takes ten seconds. */
    private static final int MAX_FAILURES = 2;

    enum Trial {
        SHORT_CONNECTIONS,
        DEAD_LINK
    }

    private final Testbed testbed;
    private final Node primary;
    private final Node relay;

    private RelayTrials(Testbed testbed, Program relayProgram, String transport) throws IOException {
        this.testbed = testbed;
        NodeGroup nodes = testbed.add(
                List.of(Program.IN_PROCESS, relayProgram),
                Presets.group(NODE_TIMEOUT_MILLIS, "--shutdown-timeout", "0", "--io-transport", transport));
        primary = nodes.get(0);
        relay = nodes.get(1).withGroupPorts();
        StandaloneGroup.create(nodes.start());
    }

    /** The arguments are the trial, a directory, the jar of the relay or an empty string, and the transport. */
    public static void main(String[] args) throws Exception {
        assertEquals("", run("ip", "link", "show", "up"), "this is not a new network namespace");
        run("ip", "link", "set", "lo", "up");
        Testbed testbed = Testbed.in(Path.of(args[1]));
        try {
            RelayTrials trials = new RelayTrials(
                    testbed, args[2].isEmpty() ? Program.IN_PROCESS : Program.jar(Path.of(args[2])), args[3]);
            switch (Trial.valueOf(args[0])) {
                case SHORT_CONNECTIONS -> trials.shortConnections();
                case DEAD_LINK -> trials.deadLink();
            }
        } finally {
            testbed.stop();
        }
    }

    private void shortConnections() throws IOException {
        Files.writeString(Path.of("/proc/sys/net/ipv4/tcp_tw_reuse"), "0");
        Files.writeString(
                Path.of("/proc/sys/net/ipv4/ip_local_port_range"), FIRST_PORT + " " + (FIRST_PORT + PORTS - 1));
        int served = 0;
        int failures = 0;
        long startNanos = System.nanoTime();
        while (served < CONNECTIONS && failures < MAX_FAILURES) {
            if (pingFrom(FIRST_CLIENT_PORT + served + failures)) {
                served++;
            } else {
                failures++;
            }
        }
        long millis = millisSince(startNanos);
        long waiting = run(
                        "ss",
                        "-Htn",
                        "state",
                        "time-wait",
                        "dport = :" + primary.port() + " and sport >= :" + FIRST_PORT)
                .lines()
                .count();
        LOG.warn(
                "short connections ports={} served={} failures={} time_wait={} millis={}",
                PORTS,
                served,
                failures,
                waiting,
                millis);
        assertEquals(0, failures);
        assertTrue(waiting < PORTS);
    }

    private boolean pingFrom(int port) throws IOException {
        InetAddress local = InetAddress.getLoopbackAddress();
        try (Socket socket = new Socket(local, relay.primaryPort(), local, port)) {
            socket.setSoTimeout(Await.PATIENCE_MILLIS);
            socket.getOutputStream().write("PING\r\n".getBytes(StandardCharsets.US_ASCII));
            return new String(socket.getInputStream().readNBytes(7), StandardCharsets.US_ASCII).equals("+PONG\r\n");
        }
    }

    /** Drops the packets of some connections, like a firewall that has lost their state. The group notices nothing. */
    private void deadLink() throws Exception {
        RawClient healthy = connect();
        healthy.call("SUBSCRIBE", "news");
        String large = "x".repeat(1 << 20);
        primary.text("SET", "large", large);
        RawClient slow = connect();
        int replies = 20; // more than the socket buffers hold
        slow.send(RawClient.request("GET", "large").repeat(replies));

        RawClient subscriber = connect();
        RawClient blocked = connect();
        RawClient writer = connect();
        String ports = "{ " + sourcePort(subscriber) + ", " + sourcePort(blocked) + ", " + sourcePort(writer) + " }";
        subscriber.call("SUBSCRIBE", "news");
        blocked.send(RawClient.request("BRPOP", "jobs", "0"));
        primary.awaitReply("blocked_clients:1", "INFO", "clients");
        run(
                "nft",
                "add table ip faults; add chain ip faults input { type filter hook input priority 0; };"
                        + " add rule ip faults input tcp sport " + ports + " drop; add rule ip faults input tcp dport "
                        + ports + " drop");
        long startNanos = System.nanoTime();
        writer.send(RawClient.request("SET", "key", "value"));
        primary.text("PUBLISH", "news", "first");
        assertEquals("", subscriber.readAll());
        assertEquals("", blocked.readAll());
        long idleMillis = millisSince(startNanos);
        assertEquals("", writer.readAll());
        primary.awaitAll(List.of("blocked_clients:0", "pubsub_clients:1"), "INFO", "clients");
        LOG.warn(
                "dead links closed node_timeout={} idle_millis={} all_millis={}",
                NODE_TIMEOUT_MILLIS,
                idleMillis,
                millisSince(startNanos));

        Thread.sleep(3 * NODE_TIMEOUT_MILLIS); // The other connections must survive further checks.
        primary.text("PUBLISH", "news", "second");
        assertContains("first", healthy.reply());
        assertContains("second", healthy.reply());
        for (int i = 0; i < replies; i++) {
            assertTrue(slow.reply().endsWith(large + "\r\n"));
        }
    }

    private RawClient connect() throws IOException {
        return testbed.closeLater(new RawClient(relay.primaryPort()));
    }

    private static String sourcePort(RawClient client) throws IOException {
        return client.call("CLIENT", "INFO").replaceFirst("(?s).* addr=127.0.0.1:([0-9]+) .*", "$1");
    }

    private static long millisSince(long nanos) {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - nanos);
    }

    private static String run(String... command) throws IOException {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, process.onExit().join().exitValue(), output);
        return output;
    }
}
