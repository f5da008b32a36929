package io.cairn.server.cluster.moves;

import io.cairn.engine.keyspace.DbKey;
import io.cairn.engine.keyspace.ack.CommittedOffset;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.state.WriteAdmission.Writer;
import io.cairn.engine.replay.CommandExecutor;
import io.cairn.engine.replay.CommandPrefetcher;
import io.cairn.engine.replay.UnitHeap;
import io.cairn.engine.rows.ElementHeap;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.platform.heap.HeapAccount;
import io.cairn.platform.heap.HeapLimit;
import io.cairn.server.acl.Denial;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.Flag;
import io.cairn.server.session.Session;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Applies the commands from a migration source as a replica would, and appends them to the WAL unchanged. To replicas
 * and to crash recovery, they are this node's own writes. Expired keys count as live, because the slot's owner decides
 * when they are deleted.
 *
 * <p>Many commands share one commit. That blocks no client, because clients cannot access these keys.
 *
 * <p><i>Confined to the import thread.</i>
 */
final class ImportedWrites {
    private static final int COMMANDS_PER_COMMIT = 512;

    private final EngineContext context;
    private final CommandExecutor executor;
    private final Supplier<CommandTable> table;
    private final BooleanSupplier ends;
    private final CommittableBatch batch;
    private final UnitHeap heap = new UnitHeap();
    private @Nullable SlotMove heapOwner;
    private long argumentBytes;
    private int commands;

    /**
     * @param executor executes the commands of a replication stream
     * @param table the client commands
     * @param ends whether the server is shutting down, which ends any wait
     */
    ImportedWrites(
            EngineContext context, CommandExecutor executor, Supplier<CommandTable> table, BooleanSupplier ends) {
        this.context = context;
        this.executor = executor;
        this.table = table;
        this.ends = ends;
        this.batch = new CommittableBatch(context, true);
        batch.mode().streaming(true);
    }

    /** Creates a prefetcher for the commands of one import, whose undecoded bytes {@code upcoming} returns. */
    CommandPrefetcher newPrefetcher(Supplier<ByteBuffer> upcoming) {
        return new CommandPrefetcher(context, executor, upcoming);
    }

    /**
     * Executes a write, which takes effect at {@link #commit}.
     *
     * @param then makes further changes to the write's key, which are not logged
     * @throws CommandException if the command is not a write, accesses other slots, or is denied to the connection's
     *     user
     */
    void run(SlotMove move, Session session, int db, byte[][] args, Consumer<CommandBatch> then) {
        CommandTable.Entry entry = table.get().find(args);
        if (entry == null || !entry.command().accepts(args.length) || !isWrite(entry)) {
            throw new CommandException("ERR '" + name(args) + "' is not a single-slot write command");
        }
        Denial denial = session.denies(entry, args);
        if (denial != null) {
            throw new CommandException(
                    "NOPERM " + denial.message(session.account().name()));
        }
        if (argumentBytes > ElementHeap.MAX_BYTES
                && executor.copiesArguments(args)
                && Stream.of(args).mapToLong(arg -> arg.length).sum() > ElementHeap.MAX_BYTES) {
            throw new CommandException(
                    "ERR '" + name(args) + "' is too large for this node's heap; increase memory-budget");
        }
        if (!batch.isOpen()) {
            begin(move);
        }
        if (db >= batch.databases()) {
            throw new CommandException("ERR DB index is out of range");
        }
        lock(move, entry, db, args);
        CommittableBatch.Mark mark = batch.mark();
        try {
            batch.needs().limitUnit(HeapLimit.APPLIER.bytes(), argumentBytes, this::reserveForChanges);
            batch.allowSpill();
            executor.execute(batch, db, args);
            then.accept(batch);
        } catch (WouldBlockException e) {
            if (commands == 0) {
                throw e;
            }
            batch.rollback(mark);
            commit();
            run(move, session, db, args, then); // it spills, which needs a batch of its own
            return;
        }
        batch.needs().heldBytes(0);
        batch.passOn(db, args);
        batch.endUnit();
        if (++commands >= COMMANDS_PER_COMMIT || batch.needs().isFull()) {
            commit();
        }
    }

    /** Reserves heap for the next command, whose arguments take this much so far, and for the rows that copy them. */
    void reserveForCommand(SlotMove move, long bytes) {
        heapOwner = move;
        argumentBytes = bytes;
        if (heap.lacks(2 * bytes)) {
            commit();
            heap.reserve(2 * bytes, HeapAccount.CLAIM_MILLIS);
        }
    }

    private void reserveForChanges(long bytes) {
        heap.reserve(argumentBytes + bytes, UnitHeap.SHORT_WAIT_MILLIS);
    }

    /** Returns whether another import is receiving a large command. They take turns, because each may need half of the heap. */
    boolean isBusyBeside(SlotMove move) {
        return heap.isReserved() && heapOwner != move;
    }

    /** Releases the heap of the last command, or of an import that has ended. */
    void releaseHeap(SlotMove move) {
        if (heap.isReserved() && heapOwner == move) {
            commit();
            heap.release();
        }
    }

    private static boolean isWrite(CommandTable.Entry entry) {
        return entry.usesOnlyDeclaredKeys()
                && entry.is(Flag.WRITE)
                && !entry.is(Flag.REMOTE)
                && !entry.is(Flag.RUNS_SCRIPT);
    }

    private static String name(byte[][] args) {
        return new String(args[0], 0, Math.min(args[0].length, 64), StandardCharsets.ISO_8859_1);
    }

    /** Begins a batch, waiting for as long as client writes are stalled too. */
    private void begin(SlotMove move) {
        while (true) {
            batch.begin();
            requireWanted(move);
            if (context.admission().mayWrite(Writer.SLOT_IMPORT)) {
                return;
            }
            batch.abandon();
            context.admission().backOff();
        }
    }

    /** Checks that the import is still valid: its data has not been flushed, and this node may write. */
    void requireWanted(SlotMove move) {
        String refusal = context.writeError();
        if (ends.getAsBoolean()) {
            refusal = "The server is shutting down";
        } else if (!context.primary()) {
            refusal = "This node has become a replica";
        } else if (context.committed().lacksReplicas()) {
            refusal = CommittedOffset.NOREPLICAS;
        } else if (!context.keyspace().state().imports().arriving().containsKey(move.name())) {
            refusal = "Data was flushed";
        }
        if (refusal != null) {
            throw new CommandException(refusal);
        }
    }

    private void lock(SlotMove move, CommandTable.Entry entry, int db, byte[][] args) {
        if (entry.onlyKey() > 0) {
            byte[] key = args[entry.onlyKey()];
            requireMoves(move, key);
            if (!batch.tryLock(db, key)) {
                lockAll(move, List.of(new DbKey(db, key)));
            }
            return;
        }
        List<DbKey> keys = new ArrayList<>();
        entry.collectKeys(batch.databases(), db, args, keys);
        boolean isLocked = !keys.isEmpty();
        for (DbKey key : keys) {
            requireMoves(move, key.key());
            isLocked = isLocked && batch.tryLock(key.db(), key.key());
        }
        if (!isLocked) {
            lockAll(move, keys);
        }
    }

    private void requireMoves(SlotMove move, byte[] key) {
        int slot = batch.slot(key);
        if (!move.slots().get(slot)) {
            throw new CommandException("ERR slot " + slot + " is not part of the migration");
        }
    }

    /** Commits and then waits for the locks, which an unrelated key in the same lock stripe may hold. */
    private void lockAll(SlotMove move, List<DbKey> keys) {
        commit();
        begin(move);
        batch.lockAll(keys);
    }

    /** Commits the executed commands. */
    void commit() {
        commands = 0;
        batch.commit();
    }

    /** Discards the uncommitted commands. */
    void abandon() {
        commands = 0;
        batch.abandon();
    }
}
