package io.cairn.server.command;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.keyspace.batch.HeapReservation;
import io.cairn.engine.keyspace.event.Event;
import io.cairn.engine.resp.RequestDecoder;
import io.cairn.engine.rows.LargeRows;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * One execution of a command: its arguments, its batch, the selected database and the caller.
 *
 * <p>{@code args[0]} is the command name as the client sent it. The subcommand of a container is {@code args[1]}.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
public final class Call {
    private final CommandBatch batch;
    private final int db;
    private final byte[][] args;
    private final @Nullable Caller caller;
    // The arguments to log, if they differ from those received.
    private byte @Nullable [][] respelled;
    private boolean changed;
    private boolean propagated;
    private long changes = -1;
    private @Nullable BlockRequest waiting;
    private long retryMillis;
    private @Nullable HeapReservation ofReply;
    private @Nullable HeapReservation kept;
    private @Nullable HeapReservation ofEffects;

    /** Creates a call. The caller is null for a command from the replication stream or the WAL. */
    public Call(CommandBatch batch, int db, byte[][] args, @Nullable Caller caller) {
        this.batch = batch;
        this.db = db;
        this.args = args;
        this.caller = caller;
    }

    /** The batch through which the command reads and changes keys. */
    public CommandBatch batch() {
        return batch;
    }

    /** Database that the caller has selected. */
    public int db() {
        return db;
    }

    /** All arguments, the name first. */
    public byte[][] args() {
        return args;
    }

    /** The heap bytes that the arguments occupy. */
    public static long heapBytes(byte[][] args) {
        long bytes = 0;
        for (byte[] arg : args) {
            bytes += RequestDecoder.ARG_BYTES + arg.length;
        }
        return bytes;
    }

    /** Number of arguments, the name included. */
    public int count() {
        return args.length;
    }

    public byte[] arg(int index) {
        return args[index];
    }

    /** Parses an argument as an integer, or throws the Redis error for an invalid one. */
    public long integer(int index) {
        return Numbers.parseLong(args[index]);
    }

    /**
     * An argument as a double, or NaN if it is not one. A hexadecimal number is logged in decimal: Redis accepts both,
     * but a Valkey 9.1 replica would reject the command and diverge.
     */
    public double doubleOrNan(int index) {
        double value = Doubles.parseOrNan(args[index]);
        if (!Doubles.isDecimal(args[index], 0)) {
            if (respelled == null) {
                respelled = args.clone();
            }
            respelled[index] = Doubles.format(value);
        }
        return value;
    }

    /** An argument as an integer that can be negated. Older servers accepted and logged the smallest long too. */
    public long negatable(int index) {
        long value = integer(index);
        if (value == Long.MIN_VALUE && !batch.mode().isStreaming()) {
            throw new CommandException(
                    "ERR value is out of range, value must between " + -Long.MAX_VALUE + " and " + Long.MAX_VALUE);
        }
        return value;
    }

    /** Parses an argument as an integer of at least {@code min}, or throws an error with the given text. */
    public long atLeast(int index, long min, String error) {
        long value = Numbers.parseLongOr(args[index], min - 1);
        if (value < min) {
            throw new CommandException("ERR " + error);
        }
        return value;
    }

    /** Whether an argument equals {@code word}, ignoring case. The word must be in lower case. */
    public boolean is(int index, String word) {
        return is(args[index], word);
    }

    /** Whether {@code arg} equals {@code word}, ignoring case. The word must be in lower case. */
    public static boolean is(byte[] arg, String word) {
        if (arg.length != word.length()) {
            return false;
        }
        for (int i = 0; i < arg.length; i++) {
            int c = arg[i] >= 'A' && arg[i] <= 'Z' ? arg[i] + 32 : arg[i];
            if (c != word.charAt(i)) {
                return false;
            }
        }
        return true;
    }

    /** An argument as text for messages. */
    public String text(int index) {
        return new String(args[index], StandardCharsets.UTF_8);
    }

    /** The calling client, or null if the command comes from the replication stream or from WAL replay. */
    public @Nullable Caller caller() {
        return caller;
    }

    /** Returns the keys that this call of a command ({@code scan}) may reveal without naming them, or null for all. */
    public @Nullable VisibleKeys visibleKeys(String command) {
        Caller client = caller();
        Caller.Principal user = client == null ? null : client.account();
        return user == null ? null : user.readableKeys(command, args());
    }

    /** Returns false for a replayed command, whose reply is discarded and therefore need not be complete. */
    public boolean needsReply() {
        return caller != null || !batch.mode().isStreaming();
    }

    /** Whether the reply may use RESP3 types. */
    public boolean isResp3() {
        return caller != null && caller.protocol() > 2;
    }

    /**
     * Blocks the client, which gets its reply later. If the caller may not block, the reply is {@code otherwise}.
     *
     * @return the reply that the handler must return
     */
    public Reply await(BlockRequest forWhat, Reply otherwise) {
        if (caller == null || !caller.mayWait()) {
            return otherwise;
        }
        waiting = forWhat;
        return Reply.SILENT;
    }

    /** Schedules a retry for the blocked client after the given delay, even if none of its keys changes. */
    public void retryAfter(long millis) {
        retryMillis = millis;
    }

    /** For the dispatcher: the retry delay of the blocked client, or 0 if only a key change wakes it. */
    public long retryAfter() {
        return retryMillis;
    }

    /**
     * Returns a collector for a reply with about {@code expected} elements. Collectors of unknown size share a
     * reservation, because a reply may consist of many small ones, as with XREAD.
     */
    public Parts parts(long expected) {
        if (!needsReply()) {
            return new Parts(null, 0);
        }
        if (ofReply == null || expected > 0) {
            ofReply = batch.needs().gather(expected);
        }
        return new Parts(ofReply, expected);
    }

    /** Reserves heap for one of many rows or values that the command keeps until it ends, and returns it. */
    public byte @Nullable [] keep(byte @Nullable [] source) {
        if (kept == null) {
            kept = batch.needs().gather(0);
        }
        kept.add(source == null ? 0 : source.length);
        return source;
    }

    /** For the dispatcher: the condition that the client blocks on, or null. */
    public @Nullable BlockRequest waiting() {
        return waiting;
    }

    /** Marks the command as having changed data. It is logged verbatim unless {@link #propagate} was called. */
    public void changed() {
        changed = true;
    }

    /** Like {@link #changed()}, but adds {@code more} to the change count instead of one. */
    public void changed(long more) {
        changed = true;
        changes = Math.max(changes, 0) + more;
    }

    /** Marks the command as having changed data and logs {@code effect} in its place. May be called repeatedly. */
    public void propagate(byte[]... effect) {
        propagate(db, effect);
    }

    /** As {@link #propagate(byte[]...)}, in another database. */
    public void propagate(int inDb, byte[]... effect) {
        changed = true;
        propagated = true;
        batch.effect(inDb, effect);
    }

    /** Like {@link #propagate(byte[]...)}, for effects that grow with a collection. It reserves heap for their encoding. */
    public void propagateElements(byte[]... effect) {
        if (!batch.mode().isStreaming()) {
            if (ofEffects == null) {
                ofEffects = batch.needs().gather(0);
            }
            ofEffects.addNew(heapBytes(effect));
        }
        propagate(effect);
    }

    /** Refuses a value that the node could never hold, although it may take little space while it is sparse. */
    public void requireCapacity(long bytes) {
        long capacity = bytes > LargeRows.THRESHOLD_BYTES ? batch.mode().capacityBytes() : Long.MAX_VALUE;
        if (bytes > capacity) {
            throw new CommandException(
                    "ERR the value would need " + bytes + " bytes, but this server can store only " + capacity);
        }
    }

    /** Reads the meta row of the key at {@code index}, or null if it is missing. Throws WRONGTYPE on a mismatch. */
    public byte @Nullable [] read(int index, ValueType type) {
        return require(batch.read(db, args[index]), type);
    }

    /** Like {@link #read}, for a key that the command may change. */
    public byte @Nullable [] write(int index, ValueType type) {
        return require(batch.write(db, args[index]), type);
    }

    /** Like {@link #source(byte[])}, for the key at {@code index}. Throws WRONGTYPE on a type mismatch. */
    public byte @Nullable [] source(int index, ValueType type) {
        return require(source(args[index]), type);
    }

    /** Returns the row, which may be null. Throws WRONGTYPE if it has another type. */
    public static byte @Nullable [] require(byte @Nullable [] row, ValueType type) {
        if (row != null && MetaRow.type(row) != type) {
            throw CommandException.wrongType();
        }
        return row;
    }

    /**
     * Returns the meta row of a key that a write command only reads, or null. The command is logged verbatim, so an
     * expired source key must be deleted first. The key's lock stripe must be held.
     */
    public byte @Nullable [] source(byte[] key) {
        byte[] row = batch.write(db, key);
        batch.lookups().add(row != null);
        if (row == null) {
            notify(Event.KEY_MISS, "keymiss", key);
        }
        return row;
    }

    /** Publishes a keyspace event after the batch commits. Costs nothing if such events are disabled. */
    public void notify(Event kind, String name, byte[] key) {
        batch.events().notify(kind, name, db, key);
    }

    /** Publishes an event for the removal of elements, followed by {@code del} if the key no longer exists. */
    public void notifyTaken(Event kind, String name, byte[] key) {
        batch.events().notify(kind, name, db, key);
        if (batch.events().wants(Event.GENERIC) && batch.readStored(db, key) == null) {
            notifyDeleted(key);
        }
    }

    /** Publishes that a key was deleted by a command, as opposed to expiring. */
    public void notifyDeleted(byte[] key) {
        batch.events().notify(Event.GENERIC, "del", db, key);
    }

    /** As {@link #notify(Event, String, byte[])}, in another database. */
    public void notify(Event kind, String name, int inDb, byte[] key) {
        batch.events().notify(kind, name, inDb, key);
    }

    /**
     * Publishes that a new value of that type is about to replace the key's value, if it has one. The stripe must be
     * held.
     */
    public void notifyOverwriting(byte[] key, ValueType type) {
        if (batch.events().wants(Event.OVERWRITTEN) || batch.events().wants(Event.TYPE_CHANGED)) {
            notifyOverwritten(db, key, batch.writeHead(db, key), type);
        }
    }

    /**
     * Publishes that a new value of that type has replaced the value with the meta row {@code before}, if there was
     * one.
     */
    public void notifyOverwritten(int inDb, byte[] key, byte @Nullable [] before, ValueType type) {
        if (before != null) {
            notify(Event.OVERWRITTEN, "overwritten", inDb, key);
            if (MetaRow.type(before) != type) {
                notify(Event.TYPE_CHANGED, "type_changed", inDb, key);
            }
        }
    }

    /** For the dispatcher: counts the changes and logs the call verbatim, unless it propagated other commands. */
    public void finish() {
        if (kept != null) {
            kept.release();
        }
        if (changed) {
            batch.changed(changes < 0 ? 1 : changes);
        }
        if (changed && !propagated) {
            batch.effect(db, respelled == null ? args : respelled);
        }
    }

    /** Whether the command changed something. */
    public boolean hasChanged() {
        return changed;
    }

    @Override
    public String toString() {
        return "Call" + Arrays.asList(text(0), args.length - 1);
    }
}
