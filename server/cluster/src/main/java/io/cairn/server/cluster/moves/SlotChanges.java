package io.cairn.server.cluster.moves;

import io.cairn.engine.keyspace.KeySlot;
import io.cairn.engine.keyspace.batch.SlotControlRecord;
import io.cairn.engine.replay.WalCommands;
import io.cairn.engine.rows.ElementHeap;
import io.cairn.server.command.Call;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.Flag;
import io.cairn.wal.Pin;
import io.cairn.wal.Wal;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Set;

/**
 * Reads from the WAL the commands that change keys in the given slots, and pins the unread WAL. Transaction boundaries
 * are omitted, because no client reads these keys on the target yet.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class SlotChanges implements Closeable {
    /** Returned for a command that does not affect the slots. */
    static final byte[][] NONE = {};

    private static final Set<String> OF_ALL = Set.of("flushall", "flushdb");
    private static final Set<String> OF_EACH = Set.of("del", "unlink");
    private static final Set<String> OF_ONE_WORD = Set.of("nomkstream", "acked", "keepref", "delref");
    private static final int IDMP_ARGUMENTS = 3;

    private final WalCommands commands;
    private final ElementHeap heap = new ElementHeap();
    private final Pin pin;
    private final BitSet slots;
    private final CommandTable table;
    private final boolean knowsProducers;

    private SlotChanges(WalCommands commands, Pin pin, BitSet slots, CommandTable table, boolean knowsProducers) {
        this.commands = commands;
        commands.beforeAllocating(heap::cover);
        this.pin = pin;
        this.slots = slots;
        this.table = table;
        this.knowsProducers = knowsProducers;
    }

    /**
     * Starts reading at a position that the caller retains until this method returns.
     *
     * @param knowsProducers whether the target supports XCFGSET, XIDMPRECORD and XADD with IDMP
     */
    static SlotChanges from(Wal wal, long position, BitSet slots, CommandTable table, boolean knowsProducers)
            throws IOException {
        Pin pin = wal.pin(position, false);
        try {
            return new SlotChanges(WalCommands.of(wal.reader(position)), pin, slots, table, knowsProducers);
        } catch (IOException | RuntimeException e) {
            pin.close();
            throw e;
        }
    }

    /** Returns the position up to which the WAL has been read. */
    long position() {
        return commands.position();
    }

    /** Returns the next command, or {@link #NONE} if it does not affect the slots or the end of the WAL is reached. */
    byte[][] next() throws IOException {
        heap.release();
        byte[][] args = commands.next();
        return args == null || args.length == 0 ? NONE : ofSlots(args);
    }

    /** Releases the WAL that has been read, and the heap of the last command. */
    void releaseWal() {
        heap.release();
        pin.advance(commands.position());
    }

    private byte[][] ofSlots(byte[][] args) throws MoveFailedException {
        if (SlotControlRecord.isOne(args)) {
            require(!SlotControlRecord.slots(args).intersects(slots));
            return NONE;
        }
        CommandTable.Entry entry = table.find(args);
        if (entry == null || !entry.is(Flag.WRITE)) {
            return NONE;
        }
        int only = entry.onlyKey();
        if (only > 0) {
            return !slots.get(KeySlot.of(args[only])) ? NONE : knowsProducers ? args : withoutProducers(args);
        }
        require(!OF_ALL.contains(entry.command().name()));
        List<byte[]> inside = new ArrayList<>();
        int[] all = new int[1];
        entry.command().eachKey(0, args, (key, db) -> {
            all[0]++;
            if (slots.get(KeySlot.of(key))) {
                inside.add(key);
            }
        });
        if (inside.isEmpty() || inside.size() == all[0]) {
            return inside.isEmpty() ? NONE : args;
        }
        if (!OF_EACH.contains(entry.command().name())) {
            throw new MoveFailedException("Keys of several slots were changed by one " + entry);
        }
        inside.add(0, args[0]);
        return inside.toArray(byte[][]::new);
    }

    /** Strips idempotent producer state. The entries themselves are still sent, with their local IDs. */
    private static byte[][] withoutProducers(byte[][] args) {
        if (Call.is(args[0], "xcfgset") || Call.is(args[0], "xidmprecord")) {
            return NONE;
        }
        if (!Call.is(args[0], "xadd")) {
            return args;
        }
        int at = 2;
        while (at < args.length && !Call.is(args[at], "idmp")) {
            int words = argumentsOfOption(args, at);
            if (words == 0) {
                return args; // This argument is the entry ID.
            }
            at += words;
        }
        List<byte[]> words = new ArrayList<>(List.of(args));
        words.subList(at, at + IDMP_ARGUMENTS).clear();
        return words.toArray(byte[][]::new);
    }

    /** Returns the argument count of the XADD option (other than IDMP) at this index, or 0 if there is none. */
    private static int argumentsOfOption(byte[][] args, int at) {
        if (OF_ONE_WORD.stream().anyMatch(option -> Call.is(args[at], option))) {
            return 1;
        }
        if (Call.is(args[at], "limit")) {
            return 2;
        }
        if (!Call.is(args[at], "maxlen") && !Call.is(args[at], "minid")) {
            return 0;
        }
        return Call.is(args[at + 1], "=") || Call.is(args[at + 1], "~") ? 3 : 2;
    }

    private static void require(boolean isWhole) throws MoveFailedException {
        if (!isWhole) {
            throw new MoveFailedException("Data was flushed");
        }
    }

    @Override
    public void close() throws IOException {
        heap.close();
        pin.close();
        commands.close();
    }
}
