package io.cairn.server.blocking;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.DbKey;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.ack.CommittedOffset;
import io.cairn.engine.keyspace.ack.Dependency;
import io.cairn.engine.keyspace.batch.BatchNeeds;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.event.ChangeListener;
import io.cairn.engine.keyspace.lock.BlockingBatch;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.server.command.BlockRequest;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Failures;
import io.cairn.server.command.Flag;
import io.cairn.server.command.Reply;
import io.cairn.server.session.Session;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Serves blocked clients in the batch that made their keys ready, directly after the command that did so.
 *
 * <p>Each client is served in its own atomic unit, followed by the clients that this makes ready in turn. Everything
 * can be rolled back until all are served. If a value is not in memory, or another batch holds one of the other keys of
 * a client's command, the triggering command and all its consequences are rolled back and retried on a thread that may
 * wait. So either a blocked client is served before any other client's next command, or the triggering command has not
 * run yet.
 *
 * <p>Keys that replication or expiry changes are served in separate batches on the disk pool.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
public final class BlockedClientServer {
    private static final ValueType[] TYPES = ValueType.values();

    /** A key that can serve a blocked client. */
    private record Ready(int db, ByteBuffer key) {}

    private final Waiters waiters;
    private final CommittableBatch batch;
    private final Set<Ready> ready = new LinkedHashSet<>();
    private final List<Waiter> claimed = new ArrayList<>();

    /** Creates a server for the clients in {@code waiters} that works in {@code batch}. */
    public BlockedClientServer(Waiters waiters, CommittableBatch batch) {
        this.waiters = waiters;
        this.batch = batch;
        batch.serves();
    }

    /**
     * Blocks a client whose command found no data. It is rechecked when a key changes and, unless {@code retryMillis}
     * is 0, after that delay.
     */
    public void add(Session session, Command command, BlockRequest waiting, long retryMillis) {
        Waiter waiter = waiters.add(batch, session, command, waiting);
        waiting.keys().forEach(key -> retryAfter(waiter, key, retryMillis));
    }

    private void retryAfter(Waiter waiter, byte[] key, long millis) {
        if (millis > 0) {
            ChangeListener changes = batch.context().changes();
            waiter.retryAfter(key, millis, () -> changes.changed(waiter.db(), key));
        }
    }

    /**
     * Ends the current unit and then serves the clients whose keys became ready since the mark.
     *
     * @return whether a client was served whose command writes
     * @throws WouldBlockException if that requires waiting; the caller must roll back to the mark and retry the command
     *     when the need can be met
     */
    public boolean endUnit(CommittableBatch.Mark since) {
        if (waiters.none()) {
            batch.endUnit();
            return false;
        }
        return serve(batch.whole().isChanged() ? waiters.keys() : batch.changedKeys(since));
    }

    /**
     * Serves, in a separate batch, the clients blocked on a key that another batch has changed.
     *
     * @return a long-running batch that holds a required key, in which case the call must be repeated; otherwise null
     */
    public @Nullable BlockingBatch serveInOwnBatch(int db, byte[] key) {
        List<DbKey> keys = new ArrayList<>(List.of(new DbKey(db, key)));
        while (waiters.any(db, key)) {
            batch.begin();
            BlockingBatch blocker = batch.tryLockAll(keys);
            if (blocker != null) {
                batch.abandon();
                return blocker;
            }
            try {
                batch.begin(); // it may have waited for the keys
                batch.beginUnit(false);
                serve(List.of(new DbKey(db, key)));
                batch.commit();
                return null;
            } catch (WouldBlockException e) {
                batch.abandon();
                if (e.need() instanceof BatchNeeds.Key more) {
                    keys.add(more.key());
                }
            }
        }
        return null;
    }

    /** Ends the unit that changed the keys, and serves the clients blocked on those that are now ready. */
    private boolean serve(Iterable<DbKey> changed) {
        try {
            collect(changed);
            if (!ready.isEmpty()) {
                batch.nextUnit();
            }
            while (!ready.isEmpty()) {
                Iterator<Ready> first = ready.iterator();
                Ready key = first.next();
                first.remove();
                serve(key.db(), key.key().array());
            }
            batch.endUnit();
        } catch (RuntimeException | Error e) {
            ready.clear();
            claimed.forEach(this::release);
            claimed.clear();
            throw e;
        }
        boolean hasWritten = false;
        for (Waiter waiter : claimed) {
            hasWritten |= waiter.command().is(Flag.WRITE);
            waiter.served();
            batch.whenEnded(waiter);
        }
        claimed.clear();
        return hasWritten;
    }

    private void collect(Iterable<DbKey> changed) {
        for (DbKey key : changed) {
            ValueType type = typeOf(key.db(), key.key());
            boolean found = type != null && waiters.any(key.db(), type, key.key());
            if (found || (waiters.anyNoticesLoss() && waiters.any(key.db(), key.key()))) {
                ready.add(new Ready(key.db(), ByteBuffer.wrap(key.key())));
            }
        }
    }

    private @Nullable ValueType typeOf(int db, byte[] key) {
        byte[] row = batch.readStored(db, key); // must not delete an expired key outside a unit
        return row == null || isOver(MetaRow.expireAtMillis(row)) ? null : MetaRow.type(row);
    }

    private boolean isOver(long expireAtMillis) {
        return expireAtMillis != MetaRow.NO_EXPIRY && expireAtMillis <= batch.nowMillis();
    }

    private void serve(int db, byte[] key) {
        ValueType type = typeOf(db, key);
        if (type != null) {
            serve(db, key, type);
        }
        if (waiters.anyNoticesLoss()) {
            ValueType left = typeOf(db, key);
            for (ValueType other : TYPES) {
                if (other != left && waiters.any(db, other, key)) {
                    notifyKeyLost(db, key, other);
                }
            }
        }
    }

    private void serve(int db, byte[] key, ValueType type) {
        Waiter waiter = waiters.next(db, type, key, 0);
        while (waiter != null) {
            if (!claimed.isEmpty() && hasUnreservedRows()) {
                batch.context().changes().changed(db, key); // The next batch serves the others.
                return;
            }
            offer(waiter, key);
            if (typeOf(db, key) != type) {
                return; // the key is exhausted
            }
            waiter = waiters.next(db, type, key, waiter.number());
        }
    }

    /** Whether the batch runs for no client, so that nothing limits the large rows that it reads, and has read one. */
    private boolean hasUnreservedRows() {
        return batch.needs().givenBytes() == Long.MAX_VALUE && batch.needs().heldBytes() > 0;
    }

    private void notifyKeyLost(int db, byte[] key, ValueType type) {
        Waiter waiter = waiters.next(db, type, key, 0);
        while (waiter != null) {
            if (waiter.waiting().noticesLoss()) {
                offer(waiter, key);
            }
            waiter = waiters.next(db, type, key, waiter.number());
        }
    }

    private void offer(Waiter waiter, byte[] key) {
        if (!waiter.claim(key)) {
            return;
        }
        claimed.add(waiter);
        Dependency outer = batch.dependencies().switchTo(waiter.session().dependency());
        Reply reply;
        try {
            reply = attempt(waiter, key);
        } finally {
            batch.dependencies().switchTo(outer);
        }
        if (reply == null) {
            claimed.remove(claimed.size() - 1);
            release(waiter);
        } else {
            waiter.serve(reply);
        }
    }

    /** Releases a claim. Keys that other batches made ready meanwhile are rechecked after those batches commit. */
    private void release(Waiter waiter) {
        for (ByteBuffer key : waiter.release()) {
            batch.context().changes().changed(waiter.db(), key.array());
        }
    }

    /** Retries a client's command in its own unit; returns null if it blocks again. */
    private @Nullable Reply attempt(Waiter waiter, byte[] key) {
        String refusal = waiters.refusesCall(waiter);
        if (refusal != null) {
            return Reply.error(refusal);
        }
        Command command = waiter.command();
        if (command.is(Flag.WRITE) && batch.mode().lacksReplicas()) {
            return Reply.error(CommittedOffset.NOREPLICAS);
        }
        command.eachKey(waiter.db(), waiter.args(), (each, db) -> batch.needs().require(db, each));
        CommittableBatch.Mark mark = batch.mark();
        try {
            batch.beginUnit(command.is(Flag.WRITE));
            batch.mode().quiet(waiter.session().noTouch());
            Call call = new Call(batch, waiter.db(), waiter.args(), waiter.session());
            Reply reply = Objects.requireNonNull(command.handler()).run(call);
            boolean blocks = call.waiting() != null;
            if (blocks) {
                retryAfter(waiter, key, call.retryAfter());
            }
            call.finish();
            batch.nextUnit();
            collect(batch.changedKeys(mark));
            batch.release(mark);
            return blocks ? null : reply;
        } catch (CommandException e) {
            batch.rollback(mark);
            String elsewhere = typeOf(waiter.db(), key) == null ? waiters.refusesGone(waiter, key) : null;
            return Reply.error(elsewhere == null ? e.reply() : elsewhere);
        } catch (WouldBlockException e) {
            throw e;
        } catch (RuntimeException | Error e) {
            batch.rollback(mark);
            return Failures.reply(
                    e, waiter.session().lastCommand(), waiter.session().id());
        }
    }
}
