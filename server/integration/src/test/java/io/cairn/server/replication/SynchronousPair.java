package io.cairn.server.replication;

import static org.junit.jupiter.api.Assertions.assertFalse;

import io.cairn.testing.nodes.Relay;
import io.cairn.testing.peer.Await;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * A primary with {@code min-replicas-to-ack 1} and its replica. The stream passes through a proxy, so a test decides
 * when writes are confirmed. No timeout expires during a test.
 *
 * <p><i>Confined to the test's thread.</i>
 */
final class SynchronousPair implements AutoCloseable {
    static final String OK = "+OK\r\n";
    static final String LONG = "1000000";

    final RunningServer primary;
    final RunningServer replica;
    final RawClient admin;
    private final Relay proxy;
    private final List<RawClient> clients = new ArrayList<>();

    SynchronousPair(String... directives) throws IOException {
        List<String> all = new ArrayList<>(List.of("--min-replicas-to-ack", "1", "--min-replicas-ack-timeout", LONG));
        all.addAll(List.of("--repl-timeout", LONG, "--min-replicas-max-lag", LONG));
        all.addAll(List.of(directives));
        primary = RunningServer.start(all.toArray(String[]::new));
        proxy = Relay.delaying(primary.port());
        all.addAll(List.of("--replicaof", "127.0.0.1", "" + proxy.port()));
        replica = RunningServer.start(all.toArray(String[]::new));
        admin = primary.connect();
        awaitWritable();
    }

    /** Waits until the primary acknowledges a write. */
    void awaitWritable() throws IOException {
        Await.awaitText(OK, () -> admin.call("SET", "probe", "1"));
    }

    /** Stops the stream, so that no further write is confirmed. */
    void stall() throws IOException {
        awaitWaiting(0); // the count falls only after the replies were sent
        proxy.passesWhile(() -> false);
    }

    /** Continues the stream and waits until no client is held. */
    void resume() throws IOException {
        proxy.passesWhile(() -> true);
        awaitWaiting(0);
    }

    /** Opens a connection to the primary that {@link #closeClients} closes. */
    RawClient connect() throws IOException {
        RawClient client = primary.connect();
        clients.add(client);
        return client;
    }

    /** Sends commands, separated by semicolons, in one write. */
    static void send(RawClient client, String commands) throws IOException {
        StringBuilder requests = new StringBuilder();
        for (String command : commands.split(";", -1)) {
            requests.append(RawClient.request(command.strip().split(" ", -1)));
        }
        client.send(requests.toString());
    }

    /** Sends commands, separated by semicolons, one at a time. Returns the last reply. */
    static String call(RawClient client, String commands) throws IOException {
        String reply = "";
        for (String command : commands.split(";", -1)) {
            send(client, command);
            reply = client.reply();
        }
        return reply;
    }

    /** Runs commands on a new connection and checks that the reply to the last one is held. */
    RawClient held(String commands) throws IOException {
        RawClient client = connect();
        int last = commands.lastIndexOf(';');
        if (last >= 0) {
            call(client, commands.substring(0, last));
        }
        return held(client, commands.substring(last + 1));
    }

    /** Sends commands and checks that their replies are held. */
    RawClient held(RawClient client, String commands) throws IOException {
        long before = waiting();
        send(client, commands);
        Await.await(commands + " is held or answered", () -> client.isAnswered() || waiting() > before);
        assertFalse(client.isAnswered(), commands + " was answered");
        return client;
    }

    private long waiting() throws IOException {
        return number("clients_waiting_for_replicas");
    }

    void awaitWaiting(int count) throws IOException {
        admin.await("clients", "clients_waiting_for_replicas:" + count);
    }

    /** Returns a field of the primary's INFO. */
    long number(String field) throws IOException {
        return Long.parseLong(Await.field(admin.call("INFO", "everything"), field));
    }

    void closeClients() throws IOException {
        for (RawClient client : clients) {
            client.close();
        }
        clients.clear();
    }

    @Override
    public void close() throws IOException {
        proxy.passesWhile(() -> true);
        try (primary;
                replica;
                proxy;
                admin) {
            closeClients();
        }
    }
}
