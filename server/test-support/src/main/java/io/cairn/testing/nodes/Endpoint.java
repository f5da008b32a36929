package io.cairn.testing.nodes;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.testing.Latin1;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Sends single commands to a port of 127.0.0.1, each on a connection of its own.
 *
 * <p><i>Thread-safe.</i>
 */
public abstract class Endpoint {
    private static final int ASK_MILLIS = 2_000;

    private volatile List<String> login = List.of();

    protected Endpoint() {}

    public abstract int port();

    /** Returns whether a reply can be expected. */
    public abstract boolean isRunning();

    /** Converts a reply to text. An array becomes {@code [a, b]}, and an error {@code Failure[message=ERR ...]}. */
    public static String format(@Nullable Object reply) {
        if (reply instanceof List<?> elements) {
            return elements.stream().map(Endpoint::format).toList().toString();
        }
        return reply instanceof byte[] bytes ? Latin1.text(bytes) : String.valueOf(reply);
    }

    public RespClient connect() throws IOException {
        return loggedIn(new RespClient(port()));
    }

    /** Makes all later connections log in. */
    public void logInAs(String user, String password) {
        login = List.of("AUTH", user, password);
    }

    private RespClient loggedIn(RespClient client) throws IOException {
        try {
            if (!login.isEmpty()) {
                String reply = format(client.call(login.toArray()));
                if (reply.contains("LOADING")) { // like a server that does not listen yet
                    throw new IOException(reply);
                }
                assertEquals("OK", reply, "the login");
            }
            return client;
        } catch (IOException e) {
            client.close();
            throw e;
        }
    }

    /** Returns the reply as {@link RespClient} does. */
    public @Nullable Object call(Object... command) throws IOException {
        try (RespClient client = connect()) {
            return client.call(command);
        }
    }

    /** Returns the {@linkplain #format formatted} reply, which may be an error. */
    public String reply(Object... command) throws IOException {
        return format(call(command));
    }

    /** Returns the formatted reply to a command that must succeed. */
    public String text(Object... command) throws IOException {
        try (RespClient client = connect()) {
            return format(client.succeed(command));
        }
    }

    /** Returns the formatted reply of a server that may be down or hung, or else the reason why there is none. */
    public String ask(Object... command) {
        return askWithin(ASK_MILLIS, command);
    }

    private String askWithin(int timeoutMillis, Object[] command) {
        if (!isRunning()) {
            return "not running";
        }
        try (RespClient client = loggedIn(new RespClient(port(), timeoutMillis))) {
            return format(client.call(command));
        } catch (IOException e) {
            return e.toString();
        }
    }

    /** Repeats a command until its reply contains a text. It waits for each reply, so that nothing is done twice. */
    public void awaitReply(String part, Object... command) throws IOException {
        awaitAll(List.of(part), command);
    }

    /** Waits until INFO replication contains all the texts at once. */
    public void awaitInfo(String... parts) throws IOException {
        awaitAll(List.of(parts), "INFO", "replication");
    }

    /** Repeats a command until one reply contains all the texts. */
    public void awaitAll(List<String> parts, Object... command) throws IOException {
        String[] last = {""};
        Await.await(() -> parts + " in the reply of " + this + " to " + List.of(command) + ":\n" + last[0], () -> {
            last[0] = askWithin(Await.PATIENCE_MILLIS, command);
            return parts.stream().allMatch(last[0]::contains);
        });
    }

    /** Returns INFO replication. */
    public String info() throws IOException {
        return text("INFO", "replication");
    }

    /** Returns a field of INFO replication, or an empty string. */
    public String field(String name) throws IOException {
        return Await.field(info(), name);
    }

    /** Returns whether the server replies, and is a primary. */
    public boolean isPrimary() {
        return ask("INFO", "replication").contains("role:master");
    }

    /** Runs REPLICAOF. */
    public void follow(Node primary) throws IOException {
        assertEquals(
                "OK", call("REPLICAOF", primary.route().host(), primary.route().port()));
    }

    /** Runs REPLICAOF NO ONE. */
    public void promote() throws IOException {
        assertEquals("OK", call("REPLICAOF", "NO", "ONE"));
    }

    /** Waits until this primary accepts writes and the given number of replicas know that they are members. */
    public void awaitCounting(int replicas) throws IOException {
        // INFO is not atomic: the first match may count a replica whose membership change has only just begun.
        for (int i = 0; i < 2; i++) {
            awaitInfo("quorum_state:ok", "quorum_changing:0", "counting_replicas:" + replicas);
        }
    }

    /** Returns the address as the command-line tools take it. */
    public String address() {
        return "127.0.0.1:" + port();
    }

    @Override
    public String toString() {
        return address();
    }
}
