package io.cairn.server.replication.check;

import io.cairn.engine.directory.Checkpoint;
import io.cairn.engine.entry.SlotRanges;
import io.cairn.engine.keyspace.AppliedState;
import io.cairn.server.command.Reply;
import io.cairn.snapshot.digest.KeyDigest;
import io.cairn.snapshot.digest.KeyDigests;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Digests the keys of a checkpoint between two positions. Positions are ordered as unsigned bytes, and mean the same on
 * all nodes of a shard, whatever their engines and namespaces.
 *
 * <pre>
 *   position := (empty)              the start
 *             | 0:u32 name           a function library; all of them belong to the range that begins at the start
 *             | space+1:u32 key      a key; its space is its database, or its slot in cluster mode
 *             | FF                   the end
 * </pre>
 *
 * <p><i>Confined to the check thread.</i>
 */
final class RangeDigest extends KeyDigests {
    private static final byte[] END = {(byte) 0xFF};
    private static final int RANGE_KEYS = 1 << 15;
    private static final long RANGE_BYTES = 16 << 20;
    private static final int PAGE_KEYS = 2048;
    private static final long PAGE_NAME_BYTES = 1 << 20;

    /** Added to the size of each name and element, because reading small ones costs more than their bytes suggest. */
    private static final int OVERHEAD_BYTES = 32;

    /** What is returned, and where the range ends if that is before the requested position. */
    enum Mode {
        /** The digest of a range whose end this node chooses. */
        NEXT,
        /** The digest of the whole range. */
        RANGE,
        /** The digest of each key, for one page of keys. */
        KEYS
    }

    /** Limits the rate of reading, and fails when the check has ended. */
    interface Throttle {
        void consumed(long bytes) throws IOException;
    }

    private final Checkpoint checkpoint;
    private final Mode mode;
    private final Throttle throttle;
    private final List<Reply> page = new ArrayList<>();
    private int space;
    private long keys;
    private long bytes;
    private long nameBytes;
    private long high;
    private long low;

    RangeDigest(Checkpoint checkpoint, Mode mode, long nowMillis, Throttle throttle) {
        super(nowMillis);
        this.checkpoint = checkpoint;
        this.mode = mode;
        this.throttle = throttle;
    }

    /** Whether the bytes can be the start or the end of a range. */
    static boolean isBound(byte[] position) {
        return position.length == 0
                || Arrays.equals(position, END)
                || position.length >= Integer.BYTES && ByteBuffer.wrap(position).getInt() > 0;
    }

    /**
     * Reads from {@code from} (inclusive) to {@code to} (exclusive), and returns the position at which it has stopped,
     * the number of keys, the two halves of their digest, and the page.
     */
    Reply read(byte[] from, byte[] to) throws IOException {
        byte[] stop = walk(from, to);
        return Reply.array(List.of(
                Reply.bulk(Arrays.compareUnsigned(stop, to) < 0 ? stop : to),
                Reply.integer(keys),
                Reply.integer(high),
                Reply.integer(low),
                Reply.array(page)));
    }

    private byte[] walk(byte[] from, byte[] to) throws IOException {
        if (from.length == 0) {
            checkpoint.drainLibraries(this);
        }
        AppliedState state = checkpoint.state();
        int last = Math.min(space(to), (state.hasSlots() ? SlotRanges.SLOTS : state.databases()) - 1);
        byte[] toName = name(to);
        for (space = Math.max(0, space(from)); space <= last; space++) {
            if (state.hasSlots() && state.imports().lost().get(space)) {
                continue; // These keys await deletion, and a full resync does not transfer them.
            }
            boolean endsHere = space == space(to);
            byte[] stop = checkpoint.drain(
                    space,
                    space == space(from) ? name(from) : new byte[0],
                    key -> !isFull() && (!endsHere || Arrays.compareUnsigned(key, toName) < 0),
                    this);
            if (stop != null) {
                return position(space, stop);
            }
        }
        return END;
    }

    private boolean isFull() {
        return switch (mode) {
            case NEXT -> keys >= RANGE_KEYS || keys > 0 && bytes >= RANGE_BYTES;
            case RANGE -> false;
            case KEYS -> keys >= PAGE_KEYS || nameBytes >= PAGE_NAME_BYTES;
        };
    }

    private static int space(byte[] bound) {
        if (bound.length < Integer.BYTES) {
            return bound.length == 0 ? LIBRARIES : Integer.MAX_VALUE;
        }
        return ByteBuffer.wrap(bound).getInt() - 1;
    }

    private static byte[] name(byte[] bound) {
        return Arrays.copyOfRange(bound, Math.min(Integer.BYTES, bound.length), bound.length);
    }

    private static byte[] position(int inSpace, byte[] name) {
        return ByteBuffer.allocate(Integer.BYTES + name.length)
                .putInt(inSpace + 1)
                .put(name)
                .array();
    }

    @Override
    protected void key(int db, byte[] key, KeyDigest digest) {
        high += digest.high();
        low += digest.low();
        if (db != LIBRARIES) {
            keys++;
            nameBytes += key.length;
        }
        if (mode == Mode.KEYS) {
            page.add(Reply.array(List.of(
                    Reply.bulk(position(db == LIBRARIES ? LIBRARIES : space, key)),
                    Reply.integer(db),
                    Reply.bulk(key),
                    Reply.bulk(digest.type()),
                    Reply.integer(digest.expireAtMillis()),
                    Reply.integer(digest.elements()),
                    Reply.integer(digest.high()),
                    Reply.integer(digest.low()))));
        }
    }

    @Override
    protected void consumed(long more) throws IOException {
        bytes += more + OVERHEAD_BYTES;
        throttle.consumed(more + OVERHEAD_BYTES);
    }
}
