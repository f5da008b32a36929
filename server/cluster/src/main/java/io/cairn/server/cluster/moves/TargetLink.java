package io.cairn.server.cluster.moves;

import io.cairn.engine.resp.ProtocolException;
import io.cairn.engine.resp.RequestDecoder;
import io.cairn.server.cluster.ClusterNode;
import io.cairn.server.config.Directives;
import io.cairn.server.peers.PeerConnection;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The source's connection to a migration target. Both sides send {@code CLUSTER SYNCSLOTS} messages, of which only the
 * first gets a reply.
 *
 * <p><i>Confined to the migration's thread</i>, except for {@link #abort}.
 */
final class TargetLink implements AutoCloseable {
    static final String ACK = "ACK";

    private static final String REFUSES = "The target refuses: ";
    private static final long CONNECT_MILLIS = 5000;
    private static final int WORD_AT = 2;

    private final PeerConnection connection;
    private final RequestDecoder decoder = RequestDecoder.ofStream();
    private boolean queriesThroughSyncSlots; // only Cairn supports that

    private TargetLink(PeerConnection connection) {
        this.connection = connection;
    }

    static TargetLink connect(MovingNode node, ClusterNode target) throws IOException {
        return new TargetLink(
                PeerConnection.connect(target.ip(), target.port(), node.source(), node.tls(), CONNECT_MILLIS));
    }

    /** Sets how long the connection may block without progress. */
    void timeout(long millis) {
        connection.timeout(millis);
    }

    /** Authenticates with the credentials used for replication. Returns the error, or null. */
    @Nullable
    String logIn(MovingNode node) throws IOException {
        String user = node.configuration().text(Directives.MASTERUSER);
        String password = node.configuration().text(Directives.MASTERAUTH);
        if (password.isEmpty()) {
            return null;
        }
        List<String> words = new ArrayList<>(List.of("AUTH", password));
        if (!user.isEmpty()) {
            words.add(1, user);
        }
        return ask(words);
    }

    /** Sends a command that has a status reply. Returns the error, or null. */
    @Nullable
    String ask(List<String> words) throws IOException {
        connection.send(words.toArray(String[]::new));
        connection.flush();
        String line = connection.line();
        return line.startsWith("+") ? null : line;
    }

    /** Returns whether the target reports that it supports a command. */
    boolean knows(String command) throws IOException {
        try {
            return call("COMMAND", "INFO", command) instanceof List<?> found
                    && !found.isEmpty()
                    && found.get(0) instanceof List<?> described
                    && !described.isEmpty();
        } catch (MoveFailedException e) {
            // The user may not run COMMAND, but a Cairn target supports every command that Cairn sends.
            return queriesThroughSyncSlots;
        }
    }

    /**
     * Runs {@code CLUSTER NODES} or {@code CLUSTER GETSLOTMIGRATIONS}. Valkey does not need either permission for a
     * migration, so Cairn also answers both as {@code CLUSTER SYNCSLOTS} subcommands.
     *
     * @return null if the user may not run the command and the other node has no such substitute
     */
    @Nullable
    Object query(String subcommand) throws IOException {
        if (!queriesThroughSyncSlots) {
            try {
                return call("CLUSTER", subcommand);
            } catch (MoveFailedException e) {
                if (!String.valueOf(e.getMessage()).startsWith(REFUSES + "NOPERM")) {
                    throw e;
                }
            }
        }
        try {
            Object reply = call("CLUSTER", "SYNCSLOTS", subcommand);
            queriesThroughSyncSlots = true;
            return reply;
        } catch (MoveFailedException e) {
            return null;
        }
    }

    /** Sends a command and returns its reply, as a string or a list. */
    private Object call(String... words) throws IOException {
        connection.send(words);
        return decode(connection.reply(error -> new MoveFailedException(REFUSES + error)));
    }

    private static Object decode(Object reply) {
        return reply instanceof List<?> elements
                ? elements.stream().map(TargetLink::decode).toList()
                : new String((byte[]) reply, StandardCharsets.ISO_8859_1);
    }

    /** Buffers a command that has no reply. */
    void send(byte[]... command) throws IOException {
        connection.send(command);
    }

    /** Sends a SYNCSLOTS message and flushes the buffer. */
    void say(String word) throws IOException {
        connection.send("CLUSTER", "SYNCSLOTS", word);
        connection.flush();
    }

    /** Sends the buffered commands. */
    void flush() throws IOException {
        connection.flush();
    }

    /** Returns the target's next SYNCSLOTS subcommand, or null on timeout. */
    @Nullable
    String receive(long maxMillis) throws IOException {
        try {
            byte[][] words = decoder.next(connection.received(0));
            if (words == null && maxMillis > 0) {
                words = decoder.next(connection.received(maxMillis));
            }
            return words == null || words.length <= WORD_AT
                    ? null
                    : new String(words[WORD_AT], StandardCharsets.ISO_8859_1);
        } catch (ProtocolException e) {
            throw new IOException("protocol error: " + e.getMessage(), e);
        }
    }

    /** Aborts any blocked operation. Callable from any thread. */
    void abort() {
        connection.abort();
    }

    @Override
    public void close() throws IOException {
        connection.close();
    }
}
