package io.cairn.server.execution;

import io.cairn.engine.keyspace.CommandBatch;
import io.cairn.engine.keyspace.Keyspace;
import io.cairn.engine.rows.Need;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.Flag;
import io.cairn.server.command.MayWrite;
import io.cairn.server.session.Session;
import io.cairn.server.session.Transaction;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Holds up clients for a while: all their commands, or those that write (CLIENT PAUSE, a planned failover). Those that write wait
 * for a disk that does not keep up, too: here they hold no locks yet, so everybody else is answered.
 *
 * <p>Of two pauses the later end and the wider one count. Replicas are never held up. Nor does the data change by itself
 * meanwhile: who waits for a replica to be as far as this node would wait for ever if keys went on to expire.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Pause {
    private record State(long untilMillis, boolean all) {}

    /** A command needs a pause to end, or the disk to keep up; {@code ended} says on any thread whether that is so. */
    public record Hold(BooleanSupplier ended) implements Need.Until {
        @Override
        public boolean isOver() {
            return ended.getAsBoolean();
        }
    }

    private volatile @Nullable State state;
    private volatile boolean changesRole;

    /** No pause. */
    public Pause() {}

    /** Begins a pause, or makes the present one longer and wider. */
    public synchronized void begin(long untilMillis, boolean all) {
        State now = state;
        state = now == null
                ? new State(untilMillis, all)
                : new State(Math.max(now.untilMillis(), untilMillis), all || now.all());
    }

    /** Ends the pause if there is one. */
    public synchronized void end() {
        state = null;
    }

    /** Holds up those that write while this node gives its role to another, whatever becomes of other pauses; or ends that. */
    public void changesRole(boolean on) {
        changesRole = on;
    }

    /** Ends the pause if it has lasted long enough; called now and then. */
    public void tick(long nowMillis) {
        State now = state;
        if (now != null && nowMillis >= now.untilMillis()) {
            end();
        }
    }

    /** Whether anybody is held up. */
    public boolean isOn() {
        return state != null || changesRole;
    }

    /** What holds up the call, or null; {@code batch} is open. */
    public @Nullable Hold hold(CommandBatch batch, Session session, CommandTable.Entry entry, byte[][] args) {
        State now = state;
        Keyspace keyspace = batch.handle().keyspace();
        boolean slow = keyspace.isBehind();
        if (now == null && !slow && !changesRole || session.kind() == Session.Kind.REPLICA) {
            return null;
        }
        boolean writes = writes(batch, entry, args) || writes(batch, session.transaction(), entry);
        if (now != null && (now.all() || writes)) {
            return new Hold(() -> !now.equals(state));
        }
        if (changesRole && writes) {
            return new Hold(() -> !changesRole);
        }
        return slow && writes ? new Hold(() -> !keyspace.isBehind()) : null;
    }

    private static boolean writes(CommandBatch batch, Transaction transaction, CommandTable.Entry entry) {
        return transaction.isOpen()
                && entry.command().name().equals("exec")
                && transaction.queue().stream().anyMatch(queued -> writes(batch, queued.entry(), queued.args()));
    }

    private static boolean writes(CommandBatch batch, CommandTable.Entry entry, byte[][] args) {
        if (!entry.is(Flag.MAY_REPLICATE)) {
            return entry.is(Flag.WRITE);
        }
        MayWrite calls = entry.command().mayWrite();
        try {
            return calls == null || calls.test(batch, args) != MayWrite.Answer.NO;
        } catch (WouldBlockException e) {
            return false; // it will not run either, but where the disk may be waited for, and is looked at again there
        }
    }
}
