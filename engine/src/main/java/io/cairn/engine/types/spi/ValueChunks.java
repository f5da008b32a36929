package io.cairn.engine.types.spi;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.platform.heap.HeapLimit;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Serializes a value as chunks of commands that rebuild it under a temporary name. Each chunk is small enough for a
 * client to wait for.
 *
 * <p>Clients can keep writing to the value. Each chunk first brings the part already copied up to date, using the rows
 * modified since the previous chunk, and then copies more. After the last chunk, the copy equals the value.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
public abstract class ValueChunks {
    /** The target size of a chunk. */
    protected static final int CHUNK_BYTES = 256 << 10;

    /** The maximum number of elements in a chunk. */
    protected static final int MAX_ELEMENTS = 2_000;

    /** The minimum TTL of an incomplete value on the target. */
    public static final long MIN_UNFINISHED_MILLIS = 60_000;

    /** The memory limit for the keys of modified rows, and for the data resent for them. */
    public static final long MAX_RESENT_BYTES = HeapLimit.RESENT_CHANGES.bytes();

    /** Returns the DUMP payload of a value. The RDB codec is not part of the engine. */
    public interface Serializer {
        /** Serializes what {@code value} sends, in the RDB version that the value of the meta row needs. */
        byte[] payload(byte[] row, Source value);
    }

    /** Sends one value to a sink. */
    public interface Source {
        void writeTo(EntrySink sink) throws IOException;
    }

    /** Builds the commands on the temporary key. */
    protected final ValueCommands commands;

    private List<byte[][]> chunk = new ArrayList<>();
    private long elements = 16;
    private long left;
    private long resent;
    private boolean isAtEnd;

    /**
     * @param length the initial length of an appendable value; once twice that has been sent, writes are blocked so
     *     that the transfer can finish
     */
    protected ValueChunks(byte[] name, long length) {
        this.commands = new ValueCommands(name);
        this.left = 2 * length;
    }

    /** Returns whether the last chunk reached the end of the value. */
    public final boolean isAtEnd() {
        return isAtEnd;
    }

    /** Returns whether clients append to the value faster than it is sent. */
    public final boolean isBehind() {
        return left < 0;
    }

    /**
     * Returns the commands of the next chunk, or null if the changes cannot be derived from the modified rows or are
     * too large.
     *
     * @param unlock releases the key's lock; called before the slowest step, if the type allows that
     */
    public final @Nullable List<byte[][]> next(
            CommandBatch batch, byte[] row, Set<ByteBuffer> written, Runnable unlock) {
        chunk = new ArrayList<>();
        resent = 0;
        follow(batch, row);
        List<byte[]> keys = new ArrayList<>();
        written.forEach(key -> keys.add(key.array()));
        keys.sort(Arrays::compareUnsigned);
        for (byte[] key : keys) {
            if (resent > MAX_RESENT_BYTES || !resend(batch, row, key)) {
                return null;
            }
        }
        if (hasIndependentRows()) {
            unlock.run();
        }
        int known = chunk.size();
        isAtEnd = more(batch, row);
        long bytes = 1;
        for (byte[][] command : chunk.subList(known, chunk.size())) {
            for (byte[] word : command) {
                bytes += word.length;
            }
        }
        elements = Math.max(1, Math.min(MAX_ELEMENTS, Math.min(8 * elements, elements * CHUNK_BYTES / bytes)));
        return chunk;
    }

    /** Returns the final commands. The value must be locked. */
    public final List<byte[][]> last() {
        chunk = new ArrayList<>();
        end();
        return chunk;
    }

    /** Adds the commands that follow from the meta row alone. Called first for each chunk. */
    protected void follow(CommandBatch batch, byte[] row) {}

    /**
     * Adds the commands that resend or delete a modified row. Returns false if the change cannot be derived from the
     * row. Rows are passed in key order.
     */
    protected abstract boolean resend(CommandBatch batch, byte[] row, byte[] rowKey);

    /**
     * Returns whether rows can be read without the key's lock, because each is independent of the others. A row that is
     * modified after being read is tracked and resent.
     */
    protected boolean hasIndependentRows() {
        return false;
    }

    /** Adds the commands that copy the next part of the value. Returns whether the end was reached. */
    protected abstract boolean more(CommandBatch batch, byte[] row);

    /** Adds the commands for state that the chunks do not carry. */
    protected void end() {}

    /**
     * Returns the stream state that no standard command can set, as arguments for RENAME-ASKING; empty for other
     * types.
     */
    public List<byte[]> extraState() {
        return List.of();
    }

    /** Returns the number of elements for the next chunk, based on the sizes seen so far. */
    protected final long elements() {
        return elements;
    }

    /** Counts the elements or bytes sent of an appendable value. */
    protected final void appended(long count) {
        left -= count;
    }

    /** Counts resent bytes. */
    protected final void reread(long bytes) {
        resent += bytes;
    }

    /** Adds a command to the chunk. */
    protected final void add(byte[][] command) {
        chunk.add(command);
    }

    /** Adds a command on the temporary key to the chunk; see {@link ValueCommands#of}. */
    protected final void add(String command, Object... arguments) {
        add(commands.of(command, arguments));
    }
}
