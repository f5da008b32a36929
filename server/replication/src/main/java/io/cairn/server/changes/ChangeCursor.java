package io.cairn.server.changes;

import io.cairn.engine.inspect.LoggedCommand;
import io.cairn.engine.keyspace.DbKey;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.functions.FunctionEngine;
import io.cairn.server.command.search.ReplayedIndexCommands;
import io.cairn.server.pubsub.Broker;
import io.cairn.server.replay.ReplicatedCommands;
import io.cairn.wal.RecordCursor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the commands of a WAL that change data, and the ends of their transactions. A command outside MULTI is a
 * transaction of its own. Arguments are loaded only on request.
 *
 * <p>It decodes the WAL with the same {@code LoggedCommand} as {@code cairn log}, and bypasses the page cache far behind
 * the end of the WAL. It hides the deletion of another shard's keys, which the WAL marks. The cleanup of a failed import
 * and the flush of a node that leaves its shard are not marked, because a consumer must repeat them.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class ChangeCursor {
    /** What the cursor has moved to. */
    enum Step {
        CHANGE,
        /** The end of a transaction, which may have had no change. */
        COMMIT,
        END
    }

    static final CommandTable TABLE = new CommandTable(Stream.concat(
                    ReplicatedCommands.stream(new Broker(), FunctionEngine.TRUSTING).stream(),
                    ReplayedIndexCommands.commands().stream())
            .toList());

    private static final Set<String> UNNAMED_KEYS = Set.of("FLUSHDB", "FLUSHALL", "SWAPDB", "TRIMSLOTS");

    /** The objects of an argument, and those of a command with its transaction, from the WAL to the reply. */
    private static final int ARGUMENT_BYTES = 64;

    private static final int COMMAND_BYTES = 384;

    /** A longer key is read only with its whole command, for which the caller reserves heap. */
    private static final int SHORT_KEY_BYTES = 64 << 10;

    private final RecordCursor records;
    private final LoggedCommand command;
    private final long end;
    private final List<DbKey> keys = new ArrayList<>();
    private long offset;
    private int db;
    private boolean isInRecord;
    private boolean isRecordVerified;
    private boolean isInTransaction;
    private boolean isCommitDue;
    private String name = "";
    private CommandTable.@Nullable Entry named;
    private byte @Nullable [][] args;
    private boolean mayChangeAnyKey;

    /**
     * @param records is before the record that contains the position. For a position within a transaction the caller
     *     verifies that record, because doing so here for each part would take quadratic time.
     * @param end the end of a transaction, up to which the records exist
     */
    ChangeCursor(RecordCursor records, Position from, long end) {
        this.records = records;
        this.command = new LoggedCommand(records);
        this.end = end;
        this.offset = from.offset();
        this.db = from.db();
        this.isInTransaction = from.isInTransaction();
        this.isRecordVerified = from.isInTransaction();
    }

    Step next() throws IOException {
        if (isCommitDue) {
            isCommitDue = false;
            return Step.COMMIT;
        }
        while (nextCommand()) {
            if (isChange()) {
                isCommitDue = !isInTransaction;
                select();
                return Step.CHANGE;
            }
            if (!isInTransaction) {
                return Step.COMMIT;
            }
        }
        if (isInTransaction) {
            throw new IOException("the WAL ends within a transaction at offset " + offset);
        }
        return Step.END;
    }

    private boolean nextCommand() throws IOException {
        while (offset < end) {
            if (!isInRecord) {
                if (!records.next() || !(isRecordVerified || records.verify())) {
                    throw new IOException("the WAL has no record at offset " + offset);
                }
                isRecordVerified = false;
                command.begin(offset, db);
            }
            isInRecord = command.next();
            if (isInRecord && command.offset() < end) {
                offset = command.end();
                db = command.db();
                return true;
            }
            offset = Math.min(end, records.end()); // after keepalives
        }
        return false;
    }

    /** Follows the structure of the stream, and returns whether consumers see the current command. */
    private boolean isChange() throws IOException {
        switch (command.name()) {
            case "MULTI" -> isInTransaction = true;
            case "EXEC" -> isInTransaction = false;
            case "PING", "SELECT", "REPLCONF", "PUBLISH", "SPUBLISH", "SCRIPT" -> {}
            case "CLUSTER" -> {
                return command.firstArgument().equalsIgnoreCase("FLUSHSLOT");
            }
            default -> {
                return true;
            }
        }
        return false;
    }

    private void select() {
        args = null;
        if (!name.equals(command.name())) {
            name = command.name();
            named = TABLE.find(name.getBytes(StandardCharsets.ISO_8859_1));
        }
        mayChangeAnyKey = named == null || UNNAMED_KEYS.contains(name);
    }

    /** The offset after the last step. */
    long offset() {
        return offset;
    }

    /** The offset of the current change. */
    long start() {
        return command.offset();
    }

    int db() {
        return db;
    }

    long millis() {
        return command.millis();
    }

    /** The heap that {@link #load} takes. */
    long heapBytes() {
        return COMMAND_BYTES + command.end() - command.offset() + (long) ARGUMENT_BYTES * command.count();
    }

    /** Determines the keys of the current change without its other arguments. Returns false if that takes a {@link #load}. */
    boolean readKey() throws IOException {
        CommandTable.Entry entry = named;
        if (entry == null || entry.onlyKey() <= 0 || entry.onlyKey() >= command.count()) {
            return false;
        }
        command.rewind();
        for (int i = 0; i <= entry.onlyKey(); i++) {
            command.nextArgument();
        }
        if (command.remaining() > SHORT_KEY_BYTES) {
            return false;
        }
        keys.clear();
        keys.add(new DbKey(db, command.read(SHORT_KEY_BYTES)));
        return true;
    }

    /** Reads all arguments of the current change, and determines its keys. */
    void load() throws IOException {
        byte[][] all = new byte[command.count()][];
        command.rewind();
        for (int i = 0; command.nextArgument(); i++) {
            all[i] = command.read(Integer.MAX_VALUE);
        }
        args = all;
        keys.clear();
        CommandTable.Entry entry = named != null && named.isContainer() ? TABLE.find(all) : named;
        if (entry == null || entry.isContainer() || !entry.command().accepts(all.length)) {
            mayChangeAnyKey = true;
        } else if (entry.onlyKey() > 0 && entry.onlyKey() < all.length) {
            keys.add(new DbKey(db, all[entry.onlyKey()]));
        } else {
            entry.command().eachKey(db, all, (key, ofDb) -> keys.add(new DbKey(ofDb, key)));
        }
    }

    /** Whether a filter selects the current change, whose keys must be determined. An unknown command passes any filter. */
    boolean passes(ChangeFilter filter) {
        if (mayChangeAnyKey) {
            return true;
        }
        for (int i = 0; i < keys.size(); i++) {
            if (filter.accepts(keys.get(i).db(), keys.get(i).key())) {
                return true;
            }
        }
        return keys.isEmpty() && filter.acceptsKeyless(db);
    }

    /** Returns the change that was loaded. */
    Change change() {
        List<byte[]> names = keys.size() == 1
                ? List.of(keys.get(0).key())
                : keys.stream()
                        .map(key -> ByteBuffer.wrap(key.key()))
                        .distinct()
                        .map(ByteBuffer::array)
                        .toList();
        return new Change(db, names, Arrays.asList(Objects.requireNonNull(args)));
    }
}
