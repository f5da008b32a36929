package io.cairn.server.keytransfer;

import static io.cairn.server.command.TextBytes.ascii;

import io.cairn.engine.entry.ByteText;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.resp.RequestEncoder;
import io.cairn.server.command.Numbers;
import io.cairn.server.command.keys.Payload;
import io.cairn.server.peers.PeerConnection;
import io.cairn.snapshot.rdb.RdbDialect;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Sends a pipeline of keys over one connection. The replies are read after all keys have been sent.
 *
 * <p><i>Confined to the thread that has taken the connection.</i>
 */
final class KeyTransfer {
    private static final byte[] AUTH = ascii("AUTH");
    private static final byte[] SELECT = ascii("SELECT");
    private static final byte[] RESTORE = ascii("RESTORE");
    private static final byte[] RESTORE_ASKING = ascii("RESTORE-ASKING");
    private static final byte[] REPLACE = ascii("REPLACE");
    private static final byte[] ASKING = ascii("ASKING");
    private static final byte[] DEL = ascii("DEL");
    private static final byte[] LINE_END = ascii("\r\n");

    private final MigrateTarget target;
    private final PeerConnection connection;
    private final int db;
    private final boolean logsIn;
    private final boolean selects;
    private final boolean asks;
    // The number of replies per key; the last of them is the result.
    private final Queue<Integer> repliesToKeys = new ArrayDeque<>();
    private boolean isBegun;
    private @Nullable String refusal; // An AUTH or SELECT error, which invalidates all later replies.

    /**
     * Starts a transfer, sending AUTH and SELECT if needed.
     *
     * @param asks whether to send ASKING, because the target may be importing the keys' slot
     */
    KeyTransfer(MigrateTarget target, MigrateRequest request, boolean asks) throws IOException {
        this.asks = asks;
        this.target = target;
        this.connection = target.connection();
        this.db = request.db();
        byte[] password = request.password();
        byte[] user = request.user();
        logsIn = password != null;
        selects = target.db() != db;
        connection.timeout(request.timeoutMillis());
        if (password != null && user != null) {
            connection.send(AUTH, user, password);
        } else if (password != null) {
            connection.send(AUTH, password);
        }
        if (selects) {
            connection.send(SELECT, Numbers.bytes(db));
        }
    }

    /**
     * Returns whether a large value can be sent in chunks, which requires a target that supports
     * {@link RenameAsking}. No replies may be pending.
     */
    boolean acceptsChunks() throws IOException {
        if (target.acceptsChunks() == MigrateTarget.Answer.UNKNOWN) {
            connection.send(RenameAsking.NAME);
            connection.flush();
            String line = connection.line(); // A target that knows the command reports the missing arguments.
            target.acceptsChunks(
                    line.contains("wrong number of arguments") ? MigrateTarget.Answer.YES : MigrateTarget.Answer.NO);
        }
        return target.acceptsChunks() == MigrateTarget.Answer.YES;
    }

    /** Returns whether hashes with expiring fields are serialized in Valkey's format. */
    boolean isForValkey() {
        return target.isValkey();
    }

    /** Sends a key. */
    void restore(byte[] key, long ttlMillis, Payload payload, boolean replace) throws IOException {
        beginRestore(key, ttlMillis, payload.bytes(), replace);
        for (ByteBuffer chunk : payload.chunks()) {
            connection.send(chunk);
        }
        endRestore(replace);
    }

    /** Streams a value of any size with bounded memory. The value must not be modified meanwhile, and no replies may be pending. */
    void restore(byte[] key, long ttlMillis, CommandBatch batch, byte[] row, boolean replace) throws IOException {
        Payload measured = Payload.stream(batch, row, target.isValkey(), false, chunk -> {});
        boolean shortBackLength = !measured.isPortable() && needsShortBackLength();
        if (shortBackLength) {
            measured = Payload.stream(batch, row, target.isValkey(), true, chunk -> {});
        }
        long bytes = measured.bytes();
        beginRestore(key, ttlMillis, bytes, replace);
        AtomicLong left = new AtomicLong(bytes);
        Payload.stream(batch, row, target.isValkey(), shortBackLength, chunk -> {
            if (left.addAndGet(-chunk.remaining()) < 0) {
                // Bytes beyond the declared length would be parsed as commands.
                throw new IOException("a value grew while it was sent");
            }
            connection.send(chunk);
        });
        if (left.get() != 0) {
            throw new IOException("a value shrank while it was sent");
        }
        endRestore(replace);
    }

    /** Asks the target for its release with HELLO, which every user may call. */
    private boolean needsShortBackLength() throws IOException {
        connection.send("HELLO");
        try {
            return connection.reply(RefusedException::new) instanceof List<?> hello
                    && hello.size() >= 4
                    && hello.get(1) instanceof byte[] server
                    && hello.get(3) instanceof byte[] version
                    && RdbDialect.hasShortBackLength(ByteText.of(server), ByteText.of(version));
        } catch (RefusedException e) {
            return false; // The target precedes Redis 6.2, or needs a login and will refuse the value too.
        }
    }

    /** An error reply, after which the connection is still usable. */
    private static final class RefusedException extends IOException {
        private static final long serialVersionUID = 1;

        RefusedException(String error) {
            super(error);
        }
    }

    private void beginRestore(byte[] key, long ttlMillis, long bytes, boolean replace) throws IOException {
        RequestEncoder.writeHeader(connection.output(), '*', replace ? 5 : 4);
        argument(asks ? RESTORE_ASKING : RESTORE);
        argument(key);
        argument(Numbers.bytes(ttlMillis));
        connection.send(ByteBuffer.wrap(ascii("$" + bytes + "\r\n")));
    }

    private void endRestore(boolean replace) throws IOException {
        connection.send(ByteBuffer.wrap(LINE_END));
        if (replace) {
            argument(REPLACE);
        }
        repliesToKeys.add(1);
    }

    /** Deletes on the target a key that was sent earlier and no longer exists here. */
    void delete(byte[] key) throws IOException {
        send(DEL, key);
    }

    /** Sends any other single-key command. */
    void send(byte[]... command) throws IOException {
        if (asks) {
            connection.send(ASKING);
        }
        connection.send(command);
        repliesToKeys.add(asks ? 2 : 1);
    }

    /** Reads the replies to AUTH and SELECT, unless that has been done. */
    void begun() throws IOException {
        for (int lines = isBegun ? 0 : (logsIn ? 1 : 0) + (selects ? 1 : 0); lines > 0; lines--) {
            String line = connection.line();
            if (line.startsWith("-") && refusal == null) {
                refusal = line;
            }
        }
        isBegun = true;
    }

    /** Reads the reply for the next key. Returns the error, or null on success. */
    @Nullable
    String reply() throws IOException {
        String line = line();
        return line.startsWith("-") ? line.substring(1) : null;
    }

    /** Reads the reply for the next key and returns its first line, or the earlier AUTH or SELECT error. */
    String line() throws IOException {
        String line = skip();
        for (int more = repliesToKeys.remove() - 1; more > 0; more--) {
            line = skip();
        }
        return refusal != null ? refusal : line;
    }

    /** Consumes a reply that contains only numbers, names or IDs, and returns its first line. */
    private String skip() throws IOException {
        String line = connection.line();
        if (line.startsWith("$") && !line.startsWith("$-")) {
            connection.line();
        } else if (line.startsWith("*")) {
            for (int more = Integer.parseInt(line.substring(1)); more > 0; more--) {
                skip();
            }
        }
        return line;
    }

    /** Records after a successful transfer that the database is selected. */
    void done() {
        target.db(db);
    }

    private void argument(byte[] arg) throws IOException {
        RequestEncoder.writeArgument(connection.output(), arg);
    }
}
