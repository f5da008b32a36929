package io.cairn.engine.rows.sst;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Objects;

/**
 * Walks or searches the entries of one uncompressed block, in place.
 *
 * <pre>
 *   block  := entry* restart-offset(4)* [bucket(1)* bucket-count(2)] flags-and-restart-count(4)
 *   entry  := shared unshared [value-length] key-suffix value    lengths are varints; an index omits the third
 *   value  := offset size | size-difference                      in an index; the latter if the key shares a prefix
 * </pre>
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class BlockCursor {
    private static final int HAS_BUCKETS = 1 << 31;
    private static final int HAS_UNIFORM_KEYS = 1 << 29; // only a hint for the search
    private static final int COUNT_MASK = (1 << 28) - 1;
    private static final int DELETION = 0;
    private static final int VALUE = 1;

    /** What the entries of a block consist of. An internal key ends with its type and its sequence number. */
    public enum Kind {
        /** Internal keys with values: rows, or range tombstones. */
        ROWS(false, Long.BYTES),
        /** Names with values: the properties, or the handles of the other blocks of metadata. */
        NAMES(false, 0),
        /** Keys with the handles of blocks. No key of a block is greater than its key here. */
        INDEX(true, 0),
        /** The same with internal keys. */
        INTERNAL_INDEX(true, Long.BYTES);

        private final boolean isIndex;
        private final int suffixBytes;

        Kind(boolean isIndex, int suffixBytes) {
            this.isIndex = isIndex;
            this.suffixBytes = suffixBytes;
        }
    }

    private ByteBuffer memory = ByteBuffer.allocate(0);
    private Kind kind = Kind.ROWS;
    private int start;
    private int restartsAt;
    private int restarts;
    private int at;

    private byte[] key = new byte[64];
    private int keyBytes;
    private int valueAt;
    private long targetOffset;
    private long targetBytes;

    /** Moves before the first entry of a block, which is a part of a little-endian buffer. */
    public BlockCursor open(ByteBuffer buffer, int from, int bytes, Kind entries) {
        Objects.checkFromIndexSize(from, bytes, buffer.limit());
        int end = from + bytes - Integer.BYTES;
        require(end >= from);
        int footer = buffer.getInt(end);
        if ((footer & HAS_BUCKETS) != 0) {
            end -= Character.BYTES + buffer.getChar(end - Character.BYTES);
        }
        memory = buffer;
        kind = entries;
        start = from;
        restarts = restartCount(footer & ~HAS_BUCKETS);
        restartsAt = end - Integer.BYTES * restarts;
        require(restartsAt >= from);
        at = from;
        keyBytes = 0;
        return this;
    }

    /** Moves before entries that fill a buffer, and that begin at a restart point. */
    BlockCursor openEntries(ByteBuffer buffer, Kind entries) {
        memory = buffer;
        kind = entries;
        start = 0;
        restarts = 0;
        restartsAt = buffer.limit();
        at = 0;
        keyBytes = 0;
        return this;
    }

    /** Decodes the last four bytes of a block that has no hash index. */
    static int restartCount(int footer) {
        int count = footer & ~HAS_UNIFORM_KEYS;
        require(count > 0 && count <= COUNT_MASK);
        return count;
    }

    /** Moves to the first entry whose key is not below the given one, or returns false. */
    public boolean seek(byte[] wanted) {
        int low = 0;
        for (int high = restarts - 1; low < high; ) {
            int middle = (low + high + 1) >>> 1;
            restart(middle);
            require(next());
            if (compareTo(wanted) < 0) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        restart(low);
        while (next()) {
            if (compareTo(wanted) >= 0) {
                return true;
            }
        }
        return false;
    }

    private void restart(int number) {
        at = start + memory.getInt(restartsAt + Integer.BYTES * number);
        require(at >= start && at <= restartsAt);
        keyBytes = 0;
    }

    /** Moves to the next entry, or returns false. */
    public boolean next() {
        if (at == restartsAt) {
            return false;
        }
        long shared = varint();
        long unshared = varint();
        long valueBytes = kind.isIndex ? 0 : varint();
        require(shared <= keyBytes && unshared <= restartsAt - at && valueBytes <= restartsAt - at - unshared);
        keyBytes = (int) (shared + unshared);
        require(keyBytes >= kind.suffixBytes);
        if (keyBytes > key.length) {
            key = Arrays.copyOf(key, Math.max(keyBytes, 2 * key.length));
        }
        memory.get(at, key, (int) shared, (int) unshared);
        valueAt = at + (int) unshared;
        at = valueAt + (int) valueBytes;
        if (kind.isIndex && shared > 0) {
            long difference = varint();
            targetOffset += targetBytes + BlockHandle.TRAILER_BYTES;
            targetBytes += (difference >>> 1) ^ -(difference & 1);
        } else if (kind.isIndex) {
            targetOffset = varint();
            targetBytes = varint();
        }
        return true;
    }

    /** Compares the key of the entry with another. */
    public int compareTo(byte[] other) {
        return Arrays.compareUnsigned(key, 0, keyBytes - kind.suffixBytes, other, 0, other.length);
    }

    /** The key of the entry, without the suffix of an internal key. */
    public byte[] key() {
        return Arrays.copyOf(key, keyBytes - kind.suffixBytes);
    }

    /** The length of that key. */
    int keyLength() {
        return keyBytes - kind.suffixBytes;
    }

    /** Whether the entry is a row with its whole value. */
    public boolean isValue() {
        return key[keyBytes - Long.BYTES] == VALUE;
    }

    /** Whether the entry is a plain tombstone. */
    public boolean isDeletion() {
        return key[keyBytes - Long.BYTES] == DELETION;
    }

    /** The value of the entry. */
    public byte[] value() {
        byte[] value = new byte[at - valueAt];
        memory.get(valueAt, value);
        return value;
    }

    /** The block to which the entry refers. */
    public BlockHandle target() {
        if (kind.isIndex) {
            return new BlockHandle(targetOffset, targetBytes);
        }
        int end = at;
        at = valueAt;
        BlockHandle handle = new BlockHandle(varint(), varint());
        require(at == end);
        return handle;
    }

    /** Reads a number of at most 63 bits. */
    private long varint() {
        long number = 0;
        for (int shift = 0; ; shift += 7) {
            require(at < restartsAt && shift < Long.SIZE - 1);
            byte next = memory.get(at++);
            number |= (long) (next & 0x7F) << shift;
            if (next >= 0) {
                return number;
            }
        }
    }

    private static void require(boolean holds) {
        if (!holds) {
            throw new IllegalArgumentException("the block is malformed, or has an unknown layout");
        }
    }
}
