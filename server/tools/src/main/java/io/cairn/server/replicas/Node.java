package io.cairn.server.replicas;

import io.cairn.server.Main;
import io.cairn.server.tool.InfoFields;
import io.cairn.server.tool.RefusedException;
import io.cairn.server.tool.ServerSession;
import io.cairn.snapshot.digest.KeyDigest;
import java.io.Closeable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A connection to a node, and the client side of REPLCHECK. The node runs each step in the background. Closing the
 * connection ends its check.
 *
 * <p><i>Confined to the shard's thread.</i>
 */
final class Node implements Closeable {
    /** The position before all keys. Positions are opaque, and ordered as unsigned bytes. */
    static final byte[] START = {};

    /** The position after all keys. */
    static final byte[] END = {(byte) 0xFF};

    /**
     * A node's checkpoint.
     *
     * @param format equal on nodes whose digests and positions are comparable
     * @param nowMillis the node's clock after it took the checkpoint
     */
    record Checkpoint(String format, long offset, long keys, long nowMillis) {}

    record Key(int db, byte[] name, KeyDigest digest) {}

    /**
     * The digest of a range.
     *
     * @param end the position after the range
     * @param page the digest of each key by position, if that was requested
     */
    record Range(byte[] end, long keys, long high, long low, NavigableMap<byte[], Key> page) {
        boolean matches(Range other) {
            return keys == other.keys && high == other.high && low == other.low;
        }
    }

    private static final Logger LOG = LoggerFactory.getLogger(Node.class);
    private static final Pattern CONTROL = Pattern.compile("\\p{Cc}");

    private final ServerSession session;
    private final String address;
    private List<?> result = List.of();
    private boolean isBusy;

    Node(ServerSession session, String address) {
        this.session = session;
        this.address = address;
    }

    InfoFields info() throws IOException {
        return InfoFields.parse(session.call("INFO"));
    }

    /** Starts a step. Arguments other than byte arrays are sent as text. */
    void submit(Object... args) throws IOException {
        call(args);
        isBusy = true;
    }

    void call(Object... args) throws IOException {
        byte[][] command = new byte[args.length + 1][];
        command[0] = "REPLCHECK".getBytes(StandardCharsets.US_ASCII);
        for (int i = 0; i < args.length; i++) {
            command[i + 1] =
                    args[i] instanceof byte[] bytes ? bytes : args[i].toString().getBytes(StandardCharsets.US_ASCII);
        }
        session.send(command);
        session.receive();
    }

    /** Fetches the result of the last step if it is ready. This also keeps the check of an idle node from timing out. */
    void poll() throws IOException {
        session.send("REPLCHECK", "POLL");
        List<Object> reply = session.receiveAll();
        if (!reply.isEmpty()) {
            result = reply;
            isBusy = false;
        }
    }

    boolean isBusy() {
        return isBusy;
    }

    /** The result of EXPECT or START. */
    Checkpoint checkpoint() throws IOException {
        return new Checkpoint(text(result, 0), number(result, 1), number(result, 2), number(result, 3));
    }

    /** The result of NEXT, RANGE or KEYS. */
    Range range() throws IOException {
        NavigableMap<byte[], Key> page = new TreeMap<>(Arrays::compareUnsigned);
        List<?> keys = element(result, 4, List.class);
        for (int i = 0; i < keys.size(); i++) {
            List<?> key = element(keys, i, List.class);
            KeyDigest digest =
                    new KeyDigest(text(key, 3), number(key, 4), number(key, 5), number(key, 6), number(key, 7));
            page.put(bytes(key, 0), new Key((int) number(key, 1), bytes(key, 2), digest));
        }
        return new Range(bytes(result, 0), number(result, 1), number(result, 2), number(result, 3), page);
    }

    private long number(List<?> reply, int index) throws IOException {
        try {
            return Long.parseLong(text(reply, index));
        } catch (NumberFormatException e) {
            throw new IOException("unexpected reply to REPLCHECK POLL from " + address, e);
        }
    }

    private String text(List<?> reply, int index) throws IOException {
        return printable(new String(bytes(reply, index), StandardCharsets.UTF_8));
    }

    private byte[] bytes(List<?> reply, int index) throws IOException {
        return element(reply, index, byte[].class);
    }

    private <T> T element(List<?> reply, int index, Class<T> type) throws IOException {
        if (index >= reply.size() || !type.isInstance(reply.get(index))) {
            throw new IOException("unexpected reply to REPLCHECK POLL from " + address);
        }
        return type.cast(reply.get(index));
    }

    /** The cause of a failure, as part of a line. */
    static String reason(IOException e) {
        return printable(
                e instanceof RefusedException refused && refused.error().matches("(ERR|CORRUPT) .*")
                        ? refused.error().split(" ", 2)[1]
                        : Main.reason(e));
    }

    private static String printable(String text) {
        return CONTROL.matcher(text).replaceAll("?");
    }

    @Override
    public void close() {
        try {
            session.close();
        } catch (IOException e) {
            LOG.debug("cannot close the connection address={}", address, e); // The result is not affected.
        }
    }
}
