package io.cairn.server.execution;

import io.cairn.engine.keyspace.EngineContext;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.engine.types.RowReads;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.ElementSpec;
import io.cairn.server.command.Flag;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Prefetches rows from disk on several threads. A disk serves many reads concurrently, so a pipeline, MGET or HMGET
 * waits for a few read latencies instead of one per row.
 *
 * <p>Each thread takes the next read until none is left or the thread is needed for other work. No thread waits for the
 * last reads to finish, because the commands access their rows in the same order.
 *
 * <p><i>Thread-safe.</i>
 */
final class ParallelPrefetch {
    /** Minimum number of reads: waking another thread costs about as much as reading a row. */
    static final int FEW = 4;

    private static final int MAX_READS = 4096;

    private final List<Runnable> reads;
    private final AtomicInteger next = new AtomicInteger();

    private ParallelPrefetch(List<Runnable> reads) {
        this.reads = reads;
    }

    /** Collects the rows that the commands will read and that are not in memory; returns null if there are too few. */
    static @Nullable ParallelPrefetch of(EngineContext context, int db, List<Request> requests) {
        RowReads reads = new RowReads(context);
        try {
            for (int i = 0; i < requests.size() && reads.all().size() < MAX_READS; i++) {
                add(reads, db, requests.get(i).entry(), requests.get(i).args());
            }
        } catch (StorageException | WouldBlockException e) {
            return null; // the command itself will report the error or reserve heap
        }
        return reads.all().size() < FEW ? null : new ParallelPrefetch(reads.all());
    }

    private static void add(RowReads reads, int db, CommandTable.Entry entry, byte[][] args) {
        ElementSpec named = entry.elements();
        if (named == null) {
            entry.command().eachKey(db, args, (key, ofDb) -> {
                if (ofDb == db) {
                    reads.key(db, key, !entry.is(Flag.SKIPS_VALUE));
                }
            });
            return;
        }
        List<byte[]> elements = new ArrayList<>();
        for (long at = named.first();
                at < args.length && at <= named.last() && elements.size() < MAX_READS;
                at += named.step()) {
            elements.add(args[(int) at]);
        }
        if (elements.size() >= FEW) {
            reads.elements(db, args[entry.onlyKey()], elements);
        } else if (entry.onlyKey() < args.length) {
            reads.key(db, args[entry.onlyKey()], true);
        }
    }

    int size() {
        return reads.size();
    }

    /** Performs reads until all have been started or {@code ends} returns true. */
    void run(BooleanSupplier ends) {
        try {
            for (int i = next.getAndIncrement(); i < reads.size() && !ends.getAsBoolean(); i = next.getAndIncrement()) {
                reads.get(i).run();
            }
        } catch (StorageException | WouldBlockException e) {
            next.set(reads.size()); // the command itself will report the error or reserve heap
        }
    }
}
