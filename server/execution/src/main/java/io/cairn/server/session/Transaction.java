package io.cairn.server.session;

import io.cairn.server.command.Call;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.Flag;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.function.IntSupplier;

/**
 * A session's MULTI: the commands queued so far, or that it must not be executed.
 *
 * <pre>
 *   closed --MULTI--> open --EXEC, DISCARD--> closed
 *                     open --a refused command--> aborted --EXEC, DISCARD--> closed
 * </pre>
 *
 * <p><i>Confined to the thread that runs the session's commands.</i>
 */
public final class Transaction {
    /** A queued command. */
    public record Queued(CommandTable.Entry entry, byte[][] args) {}

    /** What a queued command takes of the heap besides its arguments. */
    private static final int QUEUED_BYTES = 48;

    private final List<Queued> queue = new ArrayList<>();
    /** By the arguments of queued commands. */
    private final IdentityHashMap<byte[][], Integer> counts = new IdentityHashMap<>();

    private final List<Runnable> afterCommit = new ArrayList<>();

    private long heapBytes;
    private boolean open;
    private boolean aborted;
    private boolean running;

    Transaction() {}

    /** Whether MULTI was called and neither EXEC nor DISCARD since. */
    public boolean isOpen() {
        return open;
    }

    /** Whether a command was refused while queueing. */
    public boolean isAborted() {
        return aborted;
    }

    /** Whether EXEC is running the queue. */
    public boolean isRunning() {
        return running;
    }

    /** Says whether EXEC is running the queue. */
    public void running(boolean now) {
        running = now;
        if (now) {
            afterCommit.clear(); // of an attempt that was rolled back
        }
    }

    /** Defers an action of a queued command until the transaction is committed. */
    public void afterCommit(Runnable action) {
        afterCommit.add(action);
    }

    /** The deferred actions, in the order of their commands. */
    public List<Runnable> afterCommit() {
        return afterCommit;
    }

    /**
     * Does for a command what cannot be taken back, and counts it: once, however often EXEC must begin again.
     *
     * @param args the command, as it was queued
     * @param effect does it and returns the count
     */
    public int once(byte[][] args, IntSupplier effect) {
        if (!running) {
            return effect.getAsInt();
        }
        Integer before = counts.get(args);
        int count = before == null ? effect.getAsInt() : before;
        counts.put(args, count);
        return count;
    }

    /** Begins. */
    public void open() {
        open = true;
    }

    /** Makes EXEC refuse; without effect outside of MULTI. */
    public void abort() {
        aborted = open;
    }

    /** Queues a command. */
    public void add(CommandTable.Entry entry, byte[][] args) {
        queue.add(new Queued(entry, args));
        heapBytes += QUEUED_BYTES + Call.heapBytes(args);
    }

    /** What the queue takes of the heap. */
    public long heapBytes() {
        return heapBytes;
    }

    /** The commands queued. */
    public List<Queued> queue() {
        return queue;
    }

    /** Whether a queued command writes. */
    public boolean writes() {
        return any(Flag.WRITE);
    }

    /** Whether a queued command may need memory. */
    public boolean needsMemory() {
        return any(Flag.DENYOOM);
    }

    /** Whether a queued command runs a script. */
    public boolean runsScript() {
        return any(Flag.RUNS_SCRIPT);
    }

    /** Whether a queued command counts or iterates keys. */
    public boolean readsKeyspace() {
        for (Queued queued : queue) {
            if (queued.entry().is(Flag.WHOLE_KEYSPACE) && queued.entry().is(Flag.READONLY)) {
                return true;
            }
        }
        return false;
    }

    /** Whether a queued command is not to be answered from data that may be stale. */
    public boolean needsFreshData() {
        return queue.stream().anyMatch(queued -> !queued.entry().is(Flag.STALE));
    }

    private boolean any(Flag flag) {
        for (Queued queued : queue) {
            if (queued.entry().is(flag)) {
                return true;
            }
        }
        return false;
    }

    /** Ends. */
    public void close() {
        open = false;
        aborted = false;
        queue.clear();
        heapBytes = 0;
        counts.clear();
        afterCommit.clear();
    }
}
