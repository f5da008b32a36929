package io.cairn.engine.keyspace.batch;

import io.cairn.engine.keyspace.DbKey;
import io.cairn.engine.keyspace.lock.LockMode;
import io.cairn.engine.rows.DiskStore;
import io.cairn.engine.rows.LargeRows;
import io.cairn.engine.rows.Need;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.WouldBlockException;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Resources that a command needs but did not declare: key locks, heap, exclusive mode, or a thread that may block. The
 * command either gets the resource immediately or is aborted and retried once it is available.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
public final class BatchNeeds {
    /** Up to this many bytes may be read, or changed, without a heap reservation. */
    static final int SMALL_BYTES = LargeRows.THRESHOLD_BYTES;

    /** The most rows that an atomic unit may visit on an event loop. More would take too long even in memory. */
    public static final int ROWS_ON_LOOP_MAX = 8192;

    /** A large row is on the heap twice: as it was read, and as the part that the command extracts. */
    static final int ROW_COPIES = 2;

    /** A primary can grant its whole budget beside the arguments, so up to this much of them is left to reservations. */
    private static final long RESERVATION_SLACK_BYTES = 7 << 20;

    /** A key that must be locked before the command is retried. */
    public record Key(DbKey key, LockMode mode) implements Need {
        /** A key that must be locked exclusively. */
        public Key(DbKey key) {
            this(key, LockMode.EXCLUSIVE);
        }
    }

    /** A larger heap reservation than the command was granted, for large values and changes. */
    public record Heap(long bytes) implements Need {}

    final RetainedBytes retained = new RetainedBytes();

    private final CommandBatch batch;
    private long heapBytes;
    private long givenHeapBytes = Long.MAX_VALUE;
    private int rowsLeft = Integer.MAX_VALUE; // rows that the current unit may still visit on an event loop
    private long changedBytes; // heap held by the batch's changes until it ends
    private long loadedBytes; // the part of changedBytes that a rollback does not release

    private long coveredBytes = Long.MAX_VALUE; // changedBytes may grow to this before more is requested
    private long sharedBytes; // taken from the shared heap
    private boolean isLimited; // the unit is replayed, and has the next three fields
    private long limitBytes; // of changedBytes and heapBytes together
    private long slackBytes;
    private LongConsumer reserveReplayed = bytes -> {};

    BatchNeeds(CommandBatch batch) {
        this.batch = batch;
    }

    void beginUnit() {
        retained.clear();
        rowsLeft = ROWS_ON_LOOP_MAX;
        coveredBytes = changedBytes + SMALL_BYTES;
    }

    /**
     * Makes a replayed unit fail with {@link BatchTooLargeException} if it holds more than this much heap.
     *
     * @param argumentBytes the part of it that its commands take
     * @param reserve receives the heap for the batch's changes and reservations whenever they have grown by a large amount
     */
    public void limitUnit(long maxBytes, long argumentBytes, LongConsumer reserve) {
        retained.clear();
        limitBytes = changedBytes + maxBytes - argumentBytes;
        slackBytes = Math.min(argumentBytes, RESERVATION_SLACK_BYTES);
        coveredBytes = Math.min(limitBytes, changedBytes + SMALL_BYTES);
        reserveReplayed = reserve;
        isLimited = true;
    }

    boolean isReplayed() {
        return isLimited;
    }

    void endUnit() {
        isLimited = false;

        coveredBytes = Long.MAX_VALUE;
        rowsLeft = Integer.MAX_VALUE;
    }

    /** Counts a visited row, which catches long scans that were not {@linkplain #expectRows declared}. */
    void countRow() {
        if (--rowsLeft < 0) {
            rowsLeft = Integer.MAX_VALUE;
            runsLong();
        }
    }

    private void runsLong() {
        if (!batch.mayWaitForDisk()) {
            throw WouldBlockException.INSTANCE;
        }
        batch.access.avoidDiskUnderLock(false);
    }

    /** Counts an element row that is set or deleted, both as a visited row and as a change. */
    void countRowChange(byte[] key, byte[] row) {
        countRow();
        count(ChangeBytes.ofRow(key, row));
        batch.writtenBytes += (long) key.length + row.length;
        retain(row);
    }

    /** Counts an in-place edit of a row. */
    void countEdit() {
        count(ChangeBytes.EDIT);
    }

    /** Counts a key that is set or deleted. */
    void countKeyChange(byte[] key, byte @Nullable [] row) {
        count(ChangeBytes.ofKey(key, row));
        batch.writtenBytes += key.length + (row == null ? 0L : row.length);
        retain(row);
    }

    /** The in-memory store shares its large rows with the batch, and keeps them after the commit. */
    private void retain(byte @Nullable [] row) {
        if (row != null && row.length > SMALL_BYTES && batch.access.keyspace().store() instanceof DiskStore) {
            retained.add(row);
        }
    }

    /**
     * Stops counting the earlier changes that a nested command has superseded. The command itself is retained until it
     * is logged, so its overhead remains counted.
     */
    void countSuperseded(long bytes) {
        count(-Math.max(0, bytes - ChangeBytes.KEY));
    }

    /** Counts the stored row of a key that is loaded for writing. The batch keeps it even after a rollback. */
    void countLoaded(long bytes) {
        loadedBytes += bytes;
        count(bytes);
    }

    /**
     * Counts the arguments of a command that a script or the server has built, which are retained until the commit. A client's arguments have
     * already been reserved by its connection.
     */
    public void countBrought(byte[][] args) {
        long bytes = 0;
        for (byte[] arg : args) {
            bytes += arg.length;
        }
        count(bytes);
        retained.counted(bytes);
    }

    /**
     * Counts the {@link RetainedBytes} of a command of a transaction, script or replayed unit that has just run. They are
     * on the heap already, so only a later command can fail for them.
     *
     * @param reservedBytes the heap that stays reserved for the command and its arguments until the unit ends
     */
    public void countRetained(long reservedBytes) {
        changedBytes += retained.take(batch.log.takeNewEffectBytes(), reservedBytes);
    }

    /** Returns whether the current unit has set a large row, without which a replayed command retains nothing. */
    public boolean hasLargeRows() {
        return retained.hasLargeRows();
    }

    /** Counts an announcement. As with {@link #countRetained}, only a later command can fail for it. */
    void countAnnounced(long bytes) {
        changedBytes += bytes;
    }

    /**
     * Reserves heap for all that the earlier commands of the unit have retained.
     *
     * @throws WouldBlockException if not enough is free now, or on an event loop; the unit must be aborted
     * @throws BatchTooLargeException if the amount exceeds the total budget
     */
    public void requireHeapForRetained() {
        if (changedBytes > coveredBytes) {
            requireHeapForChanges();
        }
    }

    /**
     * Counts heap that the batch holds until it ends. A negative amount releases it and never triggers a reservation.
     */
    void count(long bytes) {
        changedBytes += bytes;
        if (changedBytes > coveredBytes && bytes > 0) {
            requireHeapForChanges();
        }
    }

    /**
     * Reserves shared heap for the changes without waiting, because the batch holds keys that others may need. The
     * server's own background work opens no unit and therefore reserves nothing.
     *
     * @throws WouldBlockException if not enough is free now, or on an event loop; the command must be aborted
     * @throws BatchTooLargeException if the amount exceeds the total budget
     */
    private void requireHeapForChanges() {
        if (isLimited) {
            requireHeapInReplay();
            return;
        }
        boolean force = batch.mode().isStreaming(); // a replayed command has already succeeded and cannot be refused
        long needed = heapBytes + changedBytes;
        long max = maxHeapBytes();
        if (needed > max && !force) {
            throw new BatchTooLargeException(max);
        }
        if (!batch.mayWaitForDisk()) {
            throw WouldBlockException.INSTANCE;
        }
        long more = changedBytes - coveredBytes + SMALL_BYTES;
        if (needed > givenHeapBytes || force) {
            if (!batch.context.sharedHeap().take(more, force)) {
                throw new WouldBlockException(new Heap(needed + SMALL_BYTES));
            }
            sharedBytes += more;
        }
        coveredBytes += more;
    }

    private void requireHeapInReplay() {
        long limit = limitOfChanges();
        if (changedBytes > limit) {
            throw new BatchTooLargeException(limitBytes);
        }
        coveredBytes = Math.min(limit, changedBytes + SMALL_BYTES);
        reserveReplayed.accept(coveredBytes + heapBytes);
    }

    /** Returns the heap that the changes may hold beside the reservations of the current command. */
    long limitOfChanges() {
        return isLimited ? limitBytes - Math.max(0, heapBytes - slackBytes) : maxHeapBytes() - heapBytes;
    }

    /** Records a spill, after which the batch holds this much. The shared heap stays reserved for the next changes. */
    void spilled(long bytes) {
        loadedBytes = 0;
        changedBytes = bytes;
        retained.releaseRows();
    }

    /** Returns whether the batch has changed so much that it should commit before the next command. */
    public boolean isFull() {
        return changedBytes > SMALL_BYTES || batch.spill.rows() != null;
    }

    /** Returns the estimated heap that the batch holds until it ends. */
    public long uncommittedBytes() {
        return changedBytes;
    }

    /** The heap that a rollback can release. */
    long changedBytes() {
        return changedBytes - loadedBytes;
    }

    /** Restores the counters after a rollback. */
    void rollback(long changed, long held) {
        changedBytes = changed + loadedBytes;
        heapBytes = held;
        retained.releaseRows();
    }

    /**
     * Locks the stripe of a key exclusively.
     *
     * @throws WouldBlockException if another batch holds it, or if the command's time is too early for the key; the
     *     command must be aborted
     */
    public void require(int db, byte[] key) {
        if (batch.holds(db, key)) {
            return;
        }
        if (!batch.tryLock(db, key)) {
            throw new WouldBlockException(new Key(new DbKey(db, key)));
        }
        batch.isolation().locked(db, key);
    }

    /**
     * Declares how many rows the command is about to visit.
     *
     * @throws WouldBlockException if that is too many for an event loop; the command must be aborted
     */
    public void expectRows(long count) {
        if (count > ROWS_ON_LOOP_MAX) {
            runsLong();
        }
    }

    /** Like {@link #expectRows}, for rows with this many bytes in all that the command is about to set or delete. */
    public void expectChanges(long count, long bytes) {
        if (count * ChangeBytes.CHANGE + bytes > SMALL_BYTES) {
            runsLong();
        }
    }

    /**
     * Requires exclusive mode.
     *
     * @throws WouldBlockException if the batch is not exclusive; the command must be aborted
     */
    public void requireExclusive() {
        if (!batch.isExclusive()) {
            throw new WouldBlockException(Need.Place.EXCLUSIVE);
        }
    }

    /**
     * Requires everything that a later step could be aborted for, before an effect that cannot be rolled back.
     *
     * @throws WouldBlockException if the batch lacks exclusive mode or the whole heap budget; the command must be
     *     aborted
     */
    public void requireNoRetry() {
        if (givenHeapBytes < maxHeapBytes()) {
            throw new WouldBlockException(new Heap(maxHeapBytes()));
        }
        requireExclusive();
    }

    /**
     * Reserves heap for a value that is about to be read in full. Event loops never get a reservation, since they
     * should not spend time on large values.
     *
     * @throws WouldBlockException if the command has not been granted enough; it must be aborted
     * @throws StorageException if the amount exceeds the total budget
     */
    public void requireHeap(long bytes) {
        if (bytes <= SMALL_BYTES) {
            return;
        }
        long needed = heapBytes + bytes;
        if (needed <= givenHeapBytes && batch.mayWaitForDisk()) {
            heldBytes(needed);
            return;
        }
        long max = maxHeapBytes();
        if (needed > max) {
            throw new StorageException("OOM heap budget exceeded: the limit is " + max
                    + " bytes of large values. Request less, or raise memory-budget or maxmemory-clients");
        }
        throw new WouldBlockException(new Heap(needed));
    }

    /**
     * Requires a reservation that covers a finished reply. Rows that are already on the heap are read without one, but
     * a reply keeps their contents there until the client has received it. A reply that exceeds the budget needs all of
     * the budget.
     *
     * <p>The reply may exceed the grant by one small value. Otherwise its overhead alone would make a command that has
     * reserved the exact length of a large value read that value again.
     *
     * @throws WouldBlockException if the command has not been granted enough; it must be aborted
     */
    public void requireHeapForReply(long bytes) {
        long grantedBytes = batch.mayWaitForDisk() ? givenHeapBytes : 0;
        if (bytes - grantedBytes > SMALL_BYTES + HeapReservation.CHUNK_BYTES && grantedBytes < maxHeapBytes()) {
            throw new WouldBlockException(new Heap(Math.min(bytes, maxHeapBytes())));
        }
    }

    /** Returns false if the command has all that {@link #requireNoRetry} asks for, and so may have had irrevocable effects. */
    public boolean mayRetry() {
        return !batch.isExclusive() || givenHeapBytes < maxHeapBytes();
    }

    /** Returns the heap granted to each command for large values. */
    public long givenBytes() {
        return givenHeapBytes;
    }

    /** Returns the heap bytes that the command has reserved so far. */
    public long heldBytes() {
        return heapBytes;
    }

    /** Sets the command's reservation to the given number of bytes, which must have been granted. */
    public void heldBytes(long bytes) {
        boolean grows = bytes > heapBytes;
        heapBytes = bytes;
        if (isLimited && grows) {
            requireHeapInReplay();
        }
    }

    /** Reserves heap for exactly {@code chunks} small elements, as {@link #requireHeap} does. */
    public void requireHeapForChunks(long chunks) {
        requireHeap(chunks * HeapReservation.CHUNK_BYTES);
    }

    /** Starts an incremental reservation for an expected number of small elements. */
    public HeapReservation gather(long chunks) {
        return new HeapReservation(this, chunks);
    }

    long maxHeapBytes() {
        return isLimited ? limitBytes : batch.settings().maxHeapBytes();
    }

    /**
     * Makes large row reads on the calling thread reserve heap too. The thread must belong to this batch permanently.
     */
    public void requireHeapForRows() {
        LargeRows.ask(bytes -> requireHeap(ROW_COPIES * bytes));
    }

    /** Sets the heap that each of the following commands may use for large values. */
    public void grantHeap(long bytes) {
        givenHeapBytes = bytes;
        heapBytes = 0;
    }

    void endBatch() {
        endUnit();
        retained.clear();
        changedBytes = 0;
        loadedBytes = 0;

        if (sharedBytes > 0) {
            batch.context.sharedHeap().releaseBytes(sharedBytes);
            sharedBytes = 0;
        }
        heapBytes = 0;
        reserveReplayed = bytes -> {}; // It refers to the applier, and so to the commands of a failed unit.
    }
}
