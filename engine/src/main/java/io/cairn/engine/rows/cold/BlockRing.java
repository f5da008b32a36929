package io.cairn.engine.rows.cold;

import io.cairn.engine.rows.aio.Pages;
import io.cairn.engine.rows.aio.ReadQueue;
import io.cairn.engine.rows.sst.BlockHandle;
import java.io.IOException;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * An off-heap log of blocks, in which new ones replace the oldest. A reader takes no lock: it searches a block in place,
 * and then checks that the block was not replaced meanwhile.
 *
 * <pre>
 *   chunk  := (address(8) length(4) unused(4) block)*
 *   index  := (address(8) position(8))*                 in sets; an entry counts only if its record has that address
 * </pre>
 *
 * <p><i>Thread-safe.</i> No thread may use it after {@link #close}.
 */
final class BlockRing implements Block.Ring, AutoCloseable {
    static final int CHUNK_BYTES = Pages.HUGE_BYTES;

    /** With its trailer, such a block fits into one read. */
    static final int MAX_BLOCK_BYTES = ReadQueue.MAX_READ_BYTES - BlockHandle.TRAILER_BYTES;

    private static final int HEADER_BYTES = 16;
    private static final int ENTRY_BYTES = 16;
    private static final int SET_BYTES = 4 * ENTRY_BYTES;

    /** The index has one set of four entries per block of the typical size, so that few sets overflow. */
    private static final int BYTES_PER_SET = 4 << 10;

    private static final int MAX_CHUNKS = 1 << 15;

    /** In a smaller ring, blocks that are in use are not copied to the end, because each would be old again at once. */
    private static final int MIN_RENEWING_CHUNKS = 4;

    private static final int OLD_PART = 8;

    private final Pages index;
    private final int sets;
    private final @Nullable ByteBuffer[] chunks; // by the number of the chunk; outdated elements stay readable
    private volatile long start = CHUNK_BYTES; // no record has the position 0
    private volatile long end = CHUNK_BYTES;
    private volatile int liveChunks;
    private volatile int maxChunks = 1;

    // Guarded by this.
    private final Deque<Pages> live = new ArrayDeque<>();
    private final List<Pages> free = new ArrayList<>();

    BlockRing(long maxBytes) throws IOException {
        chunks = new ByteBuffer[(int) Math.max(1, Math.min(MAX_CHUNKS, maxBytes / CHUNK_BYTES))];
        sets = chunks.length * (CHUNK_BYTES / BYTES_PER_SET);
        index = new Pages(sets * SET_BYTES);
    }

    /** Points a block at the record with this address, or returns false. */
    boolean find(long address, Block found) {
        ByteBuffer entries = index.buffer();
        for (int entry = firstEntry(address), last = entry + SET_BYTES; entry < last; entry += ENTRY_BYTES) {
            long position = entries.getLong(entry + Long.BYTES);
            if (entries.getLong(entry) == address && position < end && position >= start) {
                ByteBuffer chunk = chunk(position);
                int at = within(position);
                found.set(chunk, at + HEADER_BYTES, chunk.getInt(at + Long.BYTES), this, position);
                return chunk.getLong(at) == address && has(position);
            }
        }
        return false;
    }

    @Override
    public boolean has(long position) {
        VarHandle.acquireFence();
        return position >= start;
    }

    @Override
    public boolean isOld(long position) {
        int max = maxChunks;
        return max >= MIN_RENEWING_CHUNKS && end - position > (long) (max - 1 - max / OLD_PART) * CHUNK_BYTES;
    }

    /** Copies a block, which may be in this ring, to the end. */
    synchronized void add(long address, Block block) throws IOException {
        int bytes = HEADER_BYTES + ((block.bytes() + Long.BYTES - 1) & -Long.BYTES);
        long position = end;
        long limit = start + (long) live.size() * CHUNK_BYTES;
        if (position + bytes > limit) {
            position = limit;
            addChunk(position);
        }
        if (!block.isValid()) {
            return;
        }
        int at = within(position);
        chunk(position)
                .putLong(at, address)
                .putInt(at + Long.BYTES, block.bytes())
                .put(at + HEADER_BYTES, block.buffer(), block.at(), block.bytes());
        end = position + bytes;
        int entry = replacedEntry(address);
        index.buffer().putLong(entry, address).putLong(entry + Long.BYTES, position);
    }

    private void addChunk(long position) throws IOException {
        Pages next = live.size() >= maxChunks
                ? removeOldest()
                : free.isEmpty() ? new Pages(CHUNK_BYTES) : free.remove(free.size() - 1);
        live.add(next);
        liveChunks = live.size();
        chunks[number(position)] = next.buffer();
        end = position;
    }

    private Pages removeOldest() {
        long next = start + CHUNK_BYTES;
        start = next;
        VarHandle.storeStoreFence(); // readers must see this before the chunk changes
        return live.remove();
    }

    /** The entry that has this address, or otherwise the oldest of its set. */
    private int replacedEntry(long address) {
        ByteBuffer entries = index.buffer();
        int oldest = firstEntry(address);
        for (int entry = oldest, last = entry + SET_BYTES; entry < last; entry += ENTRY_BYTES) {
            if (entries.getLong(entry) == address) {
                return entry;
            }
            oldest = entries.getLong(entry + Long.BYTES) < entries.getLong(oldest + Long.BYTES) ? entry : oldest;
        }
        return oldest;
    }

    /** Sets the size up to which it grows, which is at least one chunk, and frees any excess at once. */
    synchronized void limit(long bytes) {
        maxChunks = (int) Math.max(1, Math.min(chunks.length, bytes / CHUNK_BYTES));
        while (live.size() > maxChunks) {
            Pages oldest = removeOldest();
            oldest.discard();
            free.add(oldest);
        }
        liveChunks = live.size();
    }

    /** The memory that it uses. */
    long bytes() {
        int used = liveChunks;
        return used == 0 ? 0 : (long) used * CHUNK_BYTES + (long) sets * SET_BYTES;
    }

    private int firstEntry(long address) {
        long hash = (address * 0x9E3779B97F4A7C15L) >>> Integer.SIZE;
        return SET_BYTES * (int) ((hash * sets) >>> Integer.SIZE);
    }

    private ByteBuffer chunk(long position) {
        return Objects.requireNonNull(chunks[number(position)]);
    }

    private int number(long position) {
        return (int) (position / CHUNK_BYTES % chunks.length);
    }

    private static int within(long position) {
        return (int) position & (CHUNK_BYTES - 1);
    }

    @Override
    public synchronized void close() {
        live.forEach(Pages::close);
        free.forEach(Pages::close);
        index.close();
    }
}
