package io.cairn.engine.replay;

import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.hint.HintLog;
import io.cairn.engine.keyspace.hint.OldRowBlock;
import io.cairn.engine.keyspace.state.DialectHistory;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.rows.StorageException;
import java.nio.ByteBuffer;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Appends the primary's stream to a replica's WAL on behalf of the replication link. The {@link Applier} executes it
 * afterwards.
 *
 * <p>Every append checks that this writer is still current, under a lock that excludes role and keyspace changes.
 *
 * <p><i>Confined to the link thread.</i>
 */
public final class ReplicaWalWriter {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaWalWriter.class);

    private final EngineContext context;
    private final Applier applier;
    private final Runnable logged;
    private final BooleanSupplier isCurrent;

    private @Nullable Keyspace partsOf;
    private DialectHistory source = DialectHistory.NONE;
    private boolean isAmbiguous;
    private Applier.@Nullable Appended unapplied; // a small record for which the applier has not been woken

    /**
     * @param logged called after each appended record
     */
    public ReplicaWalWriter(EngineContext context, Applier applier, Runnable logged, BooleanSupplier isCurrent) {
        this.context = context;
        this.applier = applier;
        this.logged = logged;
        this.isCurrent = isCurrent;
    }

    /** Sets the JSON dialects of the primary's stream, and returns this writer. */
    public ReplicaWalWriter from(DialectHistory dialects) {
        source = dialects;
        return this;
    }

    /** Takes what a scanner has found about the commands of the next record. */
    public void describe(UnitScanner scanner) {
        isAmbiguous = scanner.takeIsAmbiguous();
    }

    /**
     * Appends complete atomic units as one record. The caller must call {@link #apply} before it waits for more input.
     *
     * @param dbAfter the database that the stream has selected after them
     * @throws ReplayStoppedException if this link is no longer current
     * @throws StorageException if the append fails; none of the units is in the WAL then
     */
    public void append(ByteBuffer units, int dbAfter) {
        boolean keepsCopy = unapplied == null && units.remaining() <= Applier.IMMEDIATE_BYTES_MAX;
        ByteBuffer copy = keepsCopy
                ? ByteBuffer.allocate(units.remaining()).put(units.duplicate()).flip()
                : null;
        context.shared(() -> {
            Keyspace keyspace = current();
            long from = keyspace.end();
            long millis = context.clock().wallMillis();
            log(keyspace, () -> keyspace.appender().receive(units, dbAfter, millis));
            unapplied = copy == null ? null : new Applier.Appended(keyspace, from, copy, millis);
        });
        logged.run();
        if (copy == null) {
            applier.wake();
        }
    }

    /** Stores an encoded block of hints for commands that have been appended. An invalid one is ignored. */
    public void hints(byte[] block) {
        context.shared(() -> {
            HintLog hints = current().hints();
            if (hints != null) {
                hints.receive(block);
            }
        });
    }

    /** Stores a block of old rows whose commands have been appended. */
    public void oldRows(OldRowBlock block) {
        context.shared(() -> {
            HintLog hints = current().hints();
            if (hints != null) {
                hints.oldRows().add(block);
            }
        });
    }

    private void log(Keyspace keyspace, Runnable append) {
        keyspace.dialects().receive(source, isAmbiguous, keyspace.end(), append);
    }

    /** Has the appended records applied: a single small one on this thread if possible, and others by the applier thread. */
    public void apply() {
        Applier.Appended record = unapplied;
        unapplied = null;
        if (record != null) {
            applier.applyImmediately(record);
        }
    }

    /**
     * Writes part of a unit that is too large to buffer. It stays invisible until {@link #complete}.
     *
     * @param minRemaining the number of bytes that are known to follow
     */
    public void part(ByteBuffer part, long minRemaining) {
        context.shared(() -> {
            Keyspace keyspace = keyspaceForParts();
            partsOf = keyspace;
            keyspace.appender().receivePart(part, minRemaining);
        });
    }

    /** Appends the parts as one record. */
    public void complete(int dbAfter) {
        context.shared(() -> {
            Keyspace keyspace = keyspaceForParts();
            long millis = context.clock().wallMillis();
            log(keyspace, () -> keyspace.appender().completeParts(dbAfter, millis));
        });
        partsOf = null;
        logged.run();
        applier.wake();
    }

    /** Discards the parts of an incomplete unit after the connection has closed, and leaves the rest to the applier. */
    public void drop() {
        unapplied = null;
        applier.wake();
        Keyspace keyspace = partsOf;
        partsOf = null;
        if (keyspace != null && keyspace == context.keyspace()) {
            try {
                keyspace.appender().dropParts();
            } catch (StorageException e) {
                LOG.warn("failed to truncate a partial record; the WAL will truncate it before the next append", e);
            }
        }
    }

    /**
     * Fails if the WAL was {@link io.cairn.engine.Engine#renew reopened} in the middle of a unit, since the earlier
     * parts are then lost.
     */
    private Keyspace keyspaceForParts() {
        Keyspace keyspace = current();
        Keyspace begun = partsOf;
        if (begun != null && begun != keyspace) {
            throw new StorageException("the WAL was reopened during a partial record, which must be sent again");
        }
        return keyspace;
    }

    private Keyspace current() {
        if (!isCurrent.getAsBoolean()) {
            throw new ReplayStoppedException();
        }
        return context.keyspace();
    }
}
