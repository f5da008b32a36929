package io.cairn.server.command;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.CommandBatch;
import io.cairn.engine.keyspace.Event;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.resp.RequestDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * One run of a command: its arguments, the batch it runs in, the database it is about, the caller.
 *
 * <p>{@code args[0]} is the command's name as the client wrote it (a container's subcommand is {@code args[1]}).
 *
 * <p><i>Confined to the batch's thread.</i>
 */
public final class Call {
    private final CommandBatch batch;
    private final int db;
    private final byte[][] args;
    private final @Nullable Caller caller;
    private byte @Nullable [][] respelled; // The arguments to log, if they differ from those received.
    private boolean changed;
    private boolean propagated;
    private long changes = -1;
    private @Nullable BlockRequest waiting;
    private long againMillis;

    /** A call by a client, or, with a null caller, out of a stream. */
    public Call(CommandBatch batch, int db, byte[][] args, @Nullable Caller caller) {
        this.batch = batch;
        this.db = db;
        this.args = args;
        this.caller = caller;
    }

    /** The batch: read keys and change them here. */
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

    /** What arguments take of the heap. */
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

    /** An argument. */
    public byte[] arg(int index) {
        return args[index];
    }

    /** An argument as an integer; Redis's error if it is none. */
    public long integer(int index) {
        return Numbers.parseLong(args[index]);
    }

    /**
     * An argument as a double, or NaN if it is not one. A hexadecimal number is logged in decimal: Redis accepts both, but
     * a Valkey 9.1 replica would reject the command and diverge.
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
        if (value == Long.MIN_VALUE && !batch.isStreaming()) {
            throw new CommandException(
                    "ERR value is out of range, value must between " + -Long.MAX_VALUE + " and " + Long.MAX_VALUE);
        }
        return value;
    }

    /** An argument as an integer of at least {@code min}, or an error with this text for whatever it is instead. */
    public long atLeast(int index, long min, String error) {
        long value = Numbers.parseLongOr(args[index], min - 1);
        if (value < min) {
            throw new CommandException("ERR " + error);
        }
        return value;
    }

    /** Whether an argument is a word, in whatever case; {@code word} in lower case. */
    public boolean is(int index, String word) {
        return is(args[index], word);
    }

    /** Whether that is the word, in whatever case; {@code word} in lower case. */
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

    /** The client that calls, or null if the call comes out of a stream (a primary's, or the log at recovery). */
    public @Nullable Caller caller() {
        return caller;
    }

    /** Whether replies may use what only RESP3 has. */
    public boolean isResp3() {
        return caller != null && caller.protocol() > 2;
    }

    /**
     * Makes the client wait; the reply comes later. A call that may not wait gets {@code otherwise}.
     *
     * @return what the handler returns
     */
    public Reply await(BlockRequest forWhat, Reply otherwise) {
        if (caller == null || !caller.mayWait()) {
            return otherwise;
        }
        waiting = forWhat;
        return Reply.SILENT;
    }

    /** Has a client that waits looked at after so long, though none of its keys has changed by then. */
    public void again(long millis) {
        againMillis = millis;
    }

    /** After how long the client is to be looked at again, 0 if only a change of its keys matters; for the dispatcher. */
    public long again() {
        return againMillis;
    }

    /** For a reply of many parts, of which so many are expected. */
    public Parts parts(long expected) {
        return new Parts(batch.wants().gather(expected), expected);
    }

    /** What the client is to wait for, or null; for the dispatcher. */
    public @Nullable BlockRequest waiting() {
        return waiting;
    }

    /** Says that the command changed something: it is logged as it was called, unless {@link #propagate} was used. */
    public void changed() {
        changed = true;
    }

    /** As {@link #changed()}; that counts as so many changes more, and not as one. */
    public void changed(long more) {
        changed = true;
        changes = Math.max(changes, 0) + more;
    }

    /** Says that the command changed something and is logged as this command instead; again for several. */
    public void propagate(byte[]... effect) {
        propagate(db, effect);
    }

    /** As {@link #propagate(byte[]...)}, in another database. */
    public void propagate(int inDb, byte[]... effect) {
        changed = true;
        propagated = true;
        batch.effect(inDb, effect);
    }

    /** The row of the key at an argument for reading, or null; a value of another type is an error. */
    public byte @Nullable [] read(int index, ValueType type) {
        return require(batch.read(db, args[index]), type);
    }

    /** The row of the key at an argument for writing, or null; a value of another type is an error. */
    public byte @Nullable [] write(int index, ValueType type) {
        return require(batch.write(db, args[index]), type);
    }

    /** As {@link #source(byte[])}, of the key at an argument; a value of another type is an error. */
    public byte @Nullable [] source(int index, ValueType type) {
        return require(source(args[index]), type);
    }

    /** Returns the row, which must be of that type if there is one. */
    public static byte @Nullable [] require(byte @Nullable [] row, ValueType type) {
        if (row != null && MetaRow.type(row) != type) {
            throw CommandException.wrongType();
        }
        return row;
    }

    /**
     * The row of a key that the command only reads, or null. It writes others, and is logged as it was called, so if the key has
     * expired it must be deleted before. The stripe must be held.
     */
    public byte @Nullable [] source(byte[] key) {
        byte[] row = batch.write(db, key);
        batch.lookups().add(row != null);
        if (row == null) {
            notify(Event.KEY_MISS, "keymiss", key);
        }
        return row;
    }

    /** Tells an event of a key, once the batch is committed; costs nothing while nobody wants such events. */
    public void notify(Event kind, String name, byte[] key) {
        batch.events().notify(kind, name, db, key);
    }

    /** Tells an event that took elements away from a key's value, and that the key is gone if none was left. */
    public void notifyTaken(Event kind, String name, byte[] key) {
        batch.events().notify(kind, name, db, key);
        if (batch.events().wants(Event.GENERIC) && batch.readStored(db, key) == null) {
            notifyDeleted(key);
        }
    }

    /** Tells that a key was deleted, not because its time had come. */
    public void notifyDeleted(byte[] key) {
        batch.events().notify(Event.GENERIC, "del", db, key);
    }

    /** As {@link #notify(Event, String, byte[])}, in another database. */
    public void notify(Event kind, String name, int inDb, byte[] key) {
        batch.events().notify(kind, name, inDb, key);
    }

    /** Publishes that a new value of that type is about to replace the key's value, if it has one. The stripe must be held. */
    public void notifyOverwriting(byte[] key, ValueType type) {
        if (batch.events().wants(Event.OVERWRITTEN) || batch.events().wants(Event.TYPE_CHANGED)) {
            notifyOverwritten(db, key, batch.write(db, key), type);
        }
    }

    /** Publishes that a new value of that type has replaced the value with the meta row {@code before}, if there was one. */
    public void notifyOverwritten(int inDb, byte[] key, byte @Nullable [] before, ValueType type) {
        if (before != null) {
            notify(Event.OVERWRITTEN, "overwritten", inDb, key);
            if (MetaRow.type(before) != type) {
                notify(Event.TYPE_CHANGED, "type_changed", inDb, key);
            }
        }
    }

    /** Logs the call as it is if it changed something and was not logged as something else, and counts it; for the dispatcher. */
    public void finish() {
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
