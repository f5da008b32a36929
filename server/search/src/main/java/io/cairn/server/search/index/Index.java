package io.cairn.server.search.index;

import io.cairn.engine.entry.ByteText;
import io.cairn.engine.entry.IndexDefinition;
import io.cairn.platform.time.Stopwatch;
import io.cairn.server.command.CommandException;
import io.cairn.server.search.lucene.Layout;
import io.cairn.server.search.schema.Schema;
import java.util.HexFormat;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.apache.lucene.index.CorruptIndexException;
import org.jspecify.annotations.Nullable;

/**
 * One definition, and the state of its contents. A definition of Redis that is not supported has no contents.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Index {
    /** The states of an index. */
    public enum State {
        BUILDING,
        CATCHING_UP,
        READY,
        /** Its files cannot be written or the keys cannot be read. It is reopened after a delay. */
        FAILED,
        UNSUPPORTED
    }

    private static final int ID_BYTES = 16;

    private final IndexDefinition definition;
    private final @Nullable Schema schema;
    private final LongAdder uses = new LongAdder();

    // The indexer writes these.
    volatile @Nullable PendingWrites pending;
    volatile @Nullable OpenIndex open;
    volatile @Nullable String problem;
    volatile long unreadyNanos = Stopwatch.nanos();
    long retryNanos = Stopwatch.nanos();
    long failedNanos;
    int failures;
    boolean needsRebuild;

    /** A failure that another thread has found, and that the indexer has yet to handle. */
    volatile @Nullable Throwable reported;

    volatile boolean isSuspect;
    volatile boolean isDropped;

    Index(IndexDefinition definition) {
        this.definition = definition;
        Schema parsed = null;
        try {
            parsed = new Schema(definition);
        } catch (CommandException e) {
            problem = e.reply().replaceFirst("^ERR ", "");
        }
        schema = parsed;
    }

    /** Returns the name of the directory, which differs for every definition. */
    String id() {
        return HexFormat.of().formatHex(Layout.sha256(definition.encode()), 0, ID_BYTES);
    }

    /** Returns the name, for messages. */
    public String name() {
        return ByteText.display(definition.name()).replaceAll("\\p{Cntrl}", "?");
    }

    /** Returns the schema, or throws the error reply if the definition is not supported. */
    public Schema schema() {
        if (schema == null) {
            throw unavailable();
        }
        return schema;
    }

    /** Returns the current state. */
    public State state() {
        OpenIndex now = open;
        if (schema == null) {
            return State.UNSUPPORTED;
        }
        if (now == null || now.pending().isOutdated()) {
            return problem == null ? State.BUILDING : State.FAILED;
        }
        return now.isReady() ? State.READY : now.isNew() ? State.BUILDING : State.CATCHING_UP;
    }

    /** Returns whether the index is ready, and would survive a crash. */
    public boolean isComplete() {
        OpenIndex now = open;
        return now != null && now.isReady() && now.isDurable();
    }

    /** Returns why the index has failed or is not supported, or null. */
    public @Nullable String problem() {
        return problem;
    }

    /** Returns the completed part of the build, between 0 and 1. */
    public double progress() {
        OpenIndex now = open;
        return now == null || now.pending().isOutdated() ? 0 : now.progress();
    }

    /** Returns the number of keys that the current build has read. */
    public long builtKeys() {
        OpenIndex now = open;
        return now == null || now.pending().isOutdated() ? 0 : now.sourceKeys();
    }

    /** Returns for how long the index has not been ready. */
    public long unreadyMillis() {
        PendingWrites now = pending;
        return TimeUnit.NANOSECONDS.toMillis(
                Stopwatch.nanos() - (now != null && now.isOutdated() ? now.outdatedNanos() : unreadyNanos));
    }

    /** Returns the number of keys that are written but not yet in the files. */
    public int pendingKeys() {
        PendingWrites now = pending;
        return now == null ? 0 : now.size();
    }

    /** Returns the size of the files, as of a second ago. */
    public long diskBytes() {
        OpenIndex now = open;
        return now == null ? 0 : now.diskBytes();
    }

    /** Returns whether segments are being merged, or graphs built. */
    public boolean isMerging() {
        OpenIndex now = open;
        return now != null && now.files().isMerging();
    }

    /** Returns whether the index has been dropped or altered. */
    public boolean isDropped() {
        return isDropped;
    }

    /** Returns the counter of queries. */
    public LongAdder uses() {
        return uses;
    }

    /** The state for one search, and the object that tells whether it is still tracked. */
    public record Reading(PendingWrites.Snapshot snapshot, PendingWrites pending) {}

    /** Starts a search, or returns null if the index is not ready. The caller must release the reader. */
    public @Nullable Reading read() {
        OpenIndex now = open;
        PendingWrites.Snapshot snapshot =
                now == null || !now.isReady() ? null : now.pending().snapshot();
        return now == null || snapshot == null ? null : new Reading(snapshot, now.pending());
    }

    /** Has the checksums of the files verified, because a search has failed unexpectedly. */
    public void suspect() {
        isSuspect = true;
    }

    /** Has the index rebuilt, because it disagrees with the keyspace. Searches wait from now on. */
    public void discard(String reason) {
        reported = new CorruptIndexException(reason, name());
        PendingWrites now = pending;
        if (now != null) {
            now.outdate();
        }
    }

    /** Returns the error reply for a search of an index that is not ready. */
    public CommandException unavailable() {
        String reason = problem;
        if (reason != null) {
            return new CommandException("ERR Index " + name() + " is not available: " + reason);
        }
        String activity = state() == State.CATCHING_UP ? "catching up" : "being built";
        return new CommandException("INDEXING Index " + name() + " is " + activity + ": " + (int) (100 * progress())
                + " % done, " + builtKeys() + " keys read");
    }
}
