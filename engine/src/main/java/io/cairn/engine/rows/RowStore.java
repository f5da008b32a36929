package io.cairn.engine.rows;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A store of ordered rows: the port behind which RocksDB and the in-memory store stand.
 *
 * <p>Rules:
 *
 * <ul>
 *   <li>{@link #write} is atomic, also over a crash: after one, the store is as it was after some earlier write, never
 *       between two. What a crash takes is run again from the write-ahead log.
 *   <li>Writes are serialised by the caller (the commit lock); reads come from any thread and never wait for writes.
 *   <li>A reader sees a row's new value once {@code write} has returned; during the call it sees either.
 * </ul>
 *
 * <p><i>Thread-safe.</i>
 */
public interface RowStore extends RowView, RowSink {
    /** Applies the batch atomically. */
    @Override
    void write(RowBatch batch);

    /**
     * Asked before a change is logged that {@link #write} is to bring here.
     *
     * @throws StoreFullException if there is no room for it; there will be when the disk has some
     */
    default void requireRoom() {}

    /**
     * Whether rows come faster than the disk takes them. {@link #write} does not wait for it: a writer does, before it takes any
     * lock, until this is over.
     */
    default boolean isBehind() {
        return false;
    }

    /** Whether it is behind or about to be: a writer that waits from here on leaves room for those that wait only when it is. */
    default boolean isNearlyBehind() {
        return isBehind();
    }

    /**
     * Begins to bring into memory what is likely to be asked for, where the store has just been opened.
     *
     * @param versionOfElements of a row of META the version whose rows are looked for one by one, or -1
     */
    default void refillCaches(ToLongFunction<byte[]> versionOfElements) {}

    /**
     * Deletes all rows of ranges that are never written or read again: what a read there finds before the next {@link #flush} is left open. Beside
     * writes, which do not wait for it; a crash that leaves what is written afterwards leaves none of these rows.
     */
    void drop(List<RowRange> ranges);

    /** For the rows of a large new collection; null where each row is best written with its commit. */
    default @Nullable RowFiles newFiles() {
        return null;
    }

    /**
     * A frozen view of the whole store at one atomic point between two writes, unaffected by what follows.
     *
     * @param directory a path that does not exist yet, for hard links; removed again when the view is closed. Not
     *     used by the in-memory store.
     */
    RowView checkpoint(Path directory);

    /**
     * Makes a store of its own of the rows as they are at one atomic point between two writes, of hard links; only where {@link
     * #durable}.
     *
     * @param directory a path that does not exist yet; it stays when this store is closed
     */
    default void link(Path directory) {
        throw new IllegalStateException("rows in memory have no files");
    }

    /** As {@link #link}, but of the rows that would survive a crash now, and also when the store has {@link #failure() failed}. */
    default void linkPersisted(Path directory) {
        link(directory);
    }

    /** Why the store takes no more rows until it is opened again, or null. */
    default @Nullable StorageException failure() {
        return null;
    }

    /**
     * Looks at what memory has of the META rows of a namespace with these hashes, so that reads which follow find it in the processor's
     * caches. A hint: no lock, no disk.
     *
     * @return a number without meaning that depends on all that was looked at
     */
    int touchMetas(int namespace, int[] hashes, int count);

    /** As {@link #touchMetas}, for the rows of ROWS under a version; hashes of their keys, {@link RowHash}. */
    default int touchElements(long version, int[] hashes, int count) {
        return 0;
    }

    /** The first bytes of a key's META row, if that is at hand: a hint, and no use of the key. */
    default byte @Nullable [] peekPrefix(int hash, int namespace, byte[] key, int most) {
        return null;
    }

    /** As {@link #get} with {@link ReadOptions#DISK}, but sees only what would survive a crash now. */
    byte @Nullable [] persisted(Family family, byte[] key);

    /** Makes everything written so far survive a crash. */
    void flush();

    /** Whether rows are on their way to the disk, so that {@link #persisted} is about to see more. */
    default boolean isFlushing() {
        return false;
    }

    /** Has something done before each flush, when it is settled which rows that has. */
    default void beforeFlush(Runnable work) {}

    /**
     * Gives the disk back what a deleted range took, if that is much; it must not be read any more.
     *
     * @param bytesAtLeast so much is known to have been there
     */
    default void reclaim(Family family, byte[] from, byte[] to, long bytesAtLeast) {}

    /** Tells what the disk can still take, for work in the background to fit. */
    default void usableBytes(long bytes) {}

    /** Gives the disk back all that deleted rows take, also where that is little; takes as long as reading the store. */
    default void compact() {}

    /** Has {@link #reclaim} and {@link #compact} end early from now on: nobody is to wait for them when the store is closed. */
    default void endMerges() {}

    /** Heap that large rows take which are to leave it soon. */
    default long passingBytes() {
        return 0;
    }

    /** Whether rows survive a restart at all: false for the in-memory store. */
    boolean durable();

    /**
     * Rows of a collection, each drawn from all with the same probability, if it is known what rows those are. None if it is not, and
     * then so much more is read that it will be after some calls, unless that would take too much memory; or if there are none.
     *
     * @param from where its rows begin
     * @param to where they end
     * @param count about how many there are
     * @param wanted about how many to draw
     * @throws WouldBlockException in {@link ReadOptions#MEMORY} when reading more would need the disk
     */
    default List<RowCursor.Pick> random(
            Family family, byte[] from, byte[] to, long count, int wanted, ReadOptions mode, RandomGenerator random) {
        return List.of();
    }

    /**
     * A row of META drawn from all of a namespace, each with about the same probability; null if there is none.
     *
     * @param count about how many keys the namespace has
     */
    RowCursor.@Nullable Pick randomKey(int namespace, long count, ReadOptions mode, RandomGenerator random);

    /** What is known of the use of keys: null but in memory. */
    default @Nullable KeyUsage usage() {
        return null;
    }

    /** Figures for INFO: name to value, names stable (bytes in memtables, block cache, row cache hits, ...). */
    Map<String, Long> stats();
}
