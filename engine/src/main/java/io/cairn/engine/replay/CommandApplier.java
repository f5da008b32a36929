package io.cairn.engine.replay;

import io.cairn.engine.entry.JsonDialect;
import io.cairn.engine.keyspace.DbKey;
import io.cairn.engine.keyspace.Mechanism;
import io.cairn.engine.keyspace.batch.BatchMode;
import io.cairn.engine.keyspace.batch.BatchTooLargeException;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.batch.RowPrefetcher;
import io.cairn.engine.keyspace.batch.SlotControlRecord;
import io.cairn.engine.keyspace.hint.Hint;
import io.cairn.engine.keyspace.state.Divergence;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.keyspace.state.WriteAdmission.Writer;
import io.cairn.engine.resp.ProtocolException;
import io.cairn.engine.resp.RequestDecoder;
import io.cairn.engine.resp.RequestTooLargeException;
import io.cairn.engine.rows.DiskReads;
import io.cairn.engine.rows.ElementHeap;
import io.cairn.engine.rows.LargeRows;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.platform.Switch;
import io.cairn.platform.heap.HeapAccount;
import io.cairn.platform.time.Stopwatch;
import io.cairn.wal.WalIdentity;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;
import java.util.function.ObjIntConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Executes a command stream against the keyspace in <em>atomic units</em>. A unit is a single command or a MULTI ...
 * EXEC block.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>The rows and the applied offset advance together, and only at unit boundaries, so an acknowledged or stored
 *       offset never splits a transaction. Many units share one commit.
 *   <li>A failed unit stops the stream. None of it is applied, everything before it is committed, and
 *       {@link UnitFailedException} reports its position. A replica may instead skip a known command, and is then
 *       recorded as diverged ({@link Divergence}).
 *   <li>The batch is in streaming mode exactly while a unit executes. Callers never set that mode.
 *   <li>A unit spills the rows that do not fit in the heap. On a replica and in a file, one that still does not fit fails in the same
 *       way.
 * </ul>
 *
 * <p>If the batch must not wait for the disk, the stream has the limits of an event loop. At a unit that would wait,
 * run long or fail, the applier commits the earlier units and throws, and another applier must continue from there.
 *
 * <p>Consecutive units of one {@linkplain CommandExecutor#simpleKey simple} command in a group of the
 * {@link CommandLookahead} form a <em>run</em>. They take their one lock directly, and read the clock once each.
 *
 * <p>The applier does not log the stream, which is either already in the WAL or not logged at all. It only records how
 * far the stream has been applied.
 *
 * <p><i>Confined to the owning thread.</i>
 */
public final class CommandApplier {
    /** Handles commands that concern the replication link rather than the keyspace, and decides whether to continue. */
    public interface Control {
        /**
         * Handles {@code REPLCONF GETACK *}. Called after everything before the request has been committed.
         *
         * @param offset the applied offset, excluding the request itself
         * @param isSynced whether the primary is waiting for that offset to be on disk
         */
        void acknowledgementWanted(long offset, boolean isSynced);

        /** Handles a {@link CheckMarker}. The keyspace is at the end of the marker until the call returns. */
        default void checkMarkerReached(String id) {}

        /**
         * Returns whether the keyspace is still at {@code applied} and this stream may still change it. Called while a
         * batch is open, since the role, the primary and the keyspace change only between batches.
         */
        default boolean isCurrent(long applied) {
            return true;
        }
    }

    private static final long KEYS_PER_COMMIT = Switch.REPLAY_COMMIT_KEYS.value();
    private static final int BYTES_PER_COMMIT = 2 << 20;

    /** How long a thread that must not block continues with further units. */
    private static final long NONBLOCKING_NANOS = 1_000_000;

    /** A few bytes of the stream can change many rows, so the changes are limited too. */
    private static final long CHANGED_BYTES_PER_COMMIT = 8L * LargeRows.THRESHOLD_BYTES;

    /** An argument is on the heap twice: as it was decoded, and in the rows built from it. */
    private static final int ARGUMENT_COPIES = 2;

    /** The heap overhead of a queued command, and of each of its arguments. */
    private static final int ARGUMENT_BYTES = 24;

    private record Queued(int db, byte[][] args, @Nullable Hint hint) {}

    private final CommittableBatch batch;
    private final CommandExecutor executor;
    private final Control control;
    private final boolean mayBlock;
    private final RowPrefetcher unitPrefetcher;
    private final RequestDecoder decoder = RequestDecoder.ofStream();
    private final List<Queued> unit = new ArrayList<>();
    private final StreamState stream;
    private final ReplayAids aids;
    private final UnitHeap heap = new UnitHeap();
    private final LongConsumer onChanges = this::reserveForChanges;

    private LongFunction<JsonDialect> dialects;
    private Mechanism caller = Mechanism.LINK;
    private long unitsPerCommit = Switch.REPLAY_COMMIT_UNITS.value();
    private boolean prefetches = Switch.REPLAY_PREFETCH.isOn();
    private @Nullable CommandLookahead lookahead;
    private long unchangedFrom; // position after the last unit that had commands
    private long runNanos; // when the last command of the current run ended; 0 outside a run
    private long lastMillis; // the timestamp of the last command
    private int appliedDb;
    private long decoded; // position after the last decoded byte
    private long applied; // position after the last executed unit
    private long committed;
    private long currentCycle = -1; // the cycle of the batch in which the stream was last found current
    private int units;
    private long unitBytes; // heap held by the commands of the unit
    private boolean contended;
    private boolean isFile;
    private long firstUnitNanos = -1; // when the first unit began, if the thread must not block

    /**
     * Creates an applier for the batch's keyspace, which is at {@code position} with {@code db} selected (-1 for none).
     */
    public CommandApplier(CommittableBatch batch, CommandExecutor executor, Control control, long position, int db) {
        this.batch = batch;
        this.executor = executor;
        this.control = control;
        this.mayBlock = batch.mayWaitForDisk();
        this.unitPrefetcher = new RowPrefetcher(batch.context());
        this.stream = new StreamState(Math.max(db, 0));
        this.aids = new ReplayAids(batch, executor, stream, () -> commit(lastMillis));
        this.appliedDb = stream.db();
        this.decoded = position;
        this.applied = position;
        this.committed = position;
        this.dialects = at -> batch.context().keyspace().dialects().history().at(at);
    }

    /** Sets the JSON dialect at each position of a stream that is not the keyspace's WAL, and returns this applier. */
    public CommandApplier withDialects(LongFunction<JsonDialect> byPosition) {
        dialects = byPosition;
        return this;
    }

    /** Declares that the commands come from a file, so that a unit that exceeds the heap fails, and returns this applier. */
    public CommandApplier forFile() {
        isFile = true;
        return this;
    }

    /** Names the kind of replay, for the {@link ReplayTrace}. */
    void runsFor(Mechanism kind) {
        caller = kind;
    }

    /** Uses the hints of a keyspace. The stream must be its WAL. */
    void useHintsOf(Keyspace keyspace) {
        aids.useHintsOf(keyspace, applied);
        unchangedFrom = applied;
    }

    /**
     * Returns the reader from which the caller must get the commands that it passes to {@link #take}. The rows of later
     * commands are then touched in main memory, and prefetched by a {@link KeyWindow} and a {@link CommandPrefetcher} from disk.
     */
    CommandLookahead lookAhead(WalCommands reader) {
        CommandLookahead commands = read(reader, new CommandLookahead(reader, batch.context(), executor));
        if (prefetches) {
            aids.prefetch(reader, commands, applied);
        }
        return commands;
    }

    /** Like {@link #lookAhead}, but nothing is touched or prefetched, and each unit has a batch of its own. */
    CommandLookahead oneByOne(WalCommands reader) {
        prefetches = false;
        unitsPerCommit = 1;
        return read(reader, new CommandLookahead(reader, batch.context(), executor, 1));
    }

    private CommandLookahead read(WalCommands reader, CommandLookahead commands) {
        reader.beforeAllocating(this::reserveForCommands);
        lookahead = commands;
        return commands;
    }

    /** Returns the database that the stream has selected. */
    public int db() {
        return stream.db();
    }

    /** Returns the position after the last unit that has been executed. */
    long executed() {
        return applied;
    }

    /** Returns the position up to which everything is committed. */
    public long committed() {
        return committed;
    }

    /**
     * Consumes all complete commands in the buffer and commits the units that they complete. The remaining bytes, less
     * than a line, must be at the start of the next call's buffer.
     *
     * @throws ReplayStoppedException if this stream may no longer change the keyspace
     * @throws ProtocolException if the bytes are not valid commands; earlier units are committed
     * @throws UnitFailedException if a unit cannot be executed; earlier units are committed
     * @throws WouldBlockException if a unit needs a thread that may block; earlier units are committed
     */
    public void apply(ByteBuffer buffer, long nowMillis) {
        try {
            for (byte[][] args = decode(buffer); args != null; args = decode(buffer)) {
                take(args, decoded, nowMillis);
            }
            commit(nowMillis);
        } catch (RequestTooLargeException e) {
            commit(nowMillis);
            throw tooLarge(new byte[0]);
        } catch (ProtocolException e) {
            commit(nowMillis);
            throw e;
        } finally {
            abandon();
        }
    }

    private byte @Nullable [][] decode(ByteBuffer buffer) {
        int from = buffer.position();
        decoder.failAbove(spareBytes());
        byte[][] args = decoder.next(buffer);
        decoded += buffer.position() - from;
        return args;
    }

    /**
     * Accepts a command that ends at position {@code end}. Executes the unit if the command completes it, and commits
     * once enough work has accumulated.
     *
     * @throws ReplayStoppedException if this stream may no longer change the keyspace
     * @throws UnitFailedException if the unit cannot be executed; earlier units are committed
     */
    public void take(byte[][] args, long end, long nowMillis) {
        lastMillis = nowMillis;
        if (lookahead != null && lookahead.isFirstOfGroup()) {
            runNanos = 0; // decoding is no part of a command's duration
        }
        aids.beforeCommand(applied);
        String checkId = null;
        switch (stream.advance(args)) {
            case SELECT, MULTI, EXEC, NONE -> {}
            case PING -> checkId = stream.isWithinUnit() ? null : CheckMarker.id(args);
            case REPLCONF -> {
                if (!stream.isWithinUnit()) {
                    unit.add(new Queued(stream.db(), args, null));
                }
            }
            case OTHER -> queue(args, end);
        }
        aids.awaitRows(end);
        if (!stream.isWithinUnit()) {
            if (checkId != null) {
                requireMayBlock(nowMillis);
            }
            complete(end, nowMillis);
            unit.clear();
            unitBytes = 0;
            if (checkId != null) {
                commit(nowMillis);
                control.checkMarkerReached(checkId);
            } else if (units >= unitsPerCommit
                    || heap.isReserved()
                    || batch.loadedKeys() >= KEYS_PER_COMMIT
                    || end - committed >= BYTES_PER_COMMIT
                    || batch.needs().uncommittedBytes() >= CHANGED_BYTES_PER_COMMIT) {
                commit(nowMillis);
            }
        }
    }

    private void queue(byte[][] args, long end) {
        unitBytes += 2 * ARGUMENT_BYTES;
        for (byte[] arg : args) {
            unitBytes += ARGUMENT_BYTES + arg.length;
        }
        if (isFile && spareBytes() < 0) { // Elsewhere, the decoder enforces this limit.
            commit(lastMillis);
            throw tooLarge(args[0]);
        }
        unit.add(new Queued(stream.db(), args, aids.takeHint(end)));
        reserveForCommands(0);
    }

    /** Reserves heap for the queued commands and the one being decoded. It commits first, to wait without locks. */
    private void reserveForCommands(long decodingBytes) {
        long bytes = ARGUMENT_COPIES * (unitBytes + decodingBytes);
        if (heap.lacks(bytes) && mayBlock) {
            if (applied > committed) {
                commit(lastMillis);
            }
            heap.reserve(bytes, heapWaitMillis(batch.isExclusive()));
        }
    }

    /** Reserves heap for a large row that a command is about to read, and for the part that it extracts. */
    void reserveForRow(long rowBytes) {
        heap.reserve(ARGUMENT_COPIES * (unitBytes + rowBytes) + batch.needs().uncommittedBytes(), heapWaitMillis(true));
    }

    private void reserveForChanges(long changedBytes) {
        heap.reserve(unitBytes + changedBytes, heapWaitMillis(true));
    }

    /** Without a log to read from, this is the thread of the replication link, which would time out. */
    private long heapWaitMillis(boolean holdsLocks) {
        if (lookahead == null) {
            return 0;
        }
        return holdsLocks ? UnitHeap.SHORT_WAIT_MILLIS : HeapAccount.CLAIM_MILLIS;
    }

    /** Returns the heap that the current unit may still use. */
    long spareBytes() {
        return isLimited() ? UnitHeap.MAX_BYTES - unitBytes : Long.MAX_VALUE;
    }

    /** A primary must replay whatever it has accepted. */
    private boolean isLimited() {
        return isFile || !batch.context().primary();
    }

    /** Returns the failure of the current unit. The name of its command is empty if that could not be decoded. */
    UnitFailedException tooLarge(byte[] command) {
        return new UnitFailedException(applied, command, UnitHeap.MAX_BYTES);
    }

    /** Returns whether a transaction has started and not yet ended. */
    public boolean isWithinUnit() {
        return stream.isWithinUnit();
    }

    /** Returns a reading of the {@link Stopwatch} from after the last unit. */
    long recentNanos() {
        return runNanos != 0 ? runNanos : Stopwatch.nanos();
    }

    /** Commits the units executed so far. */
    public void commit(long nowMillis) {
        runNanos = 0;
        if (applied > committed) {
            begin(nowMillis);
            batch.replayed(applied, appliedDb);
        }
        batch.commit();
        committed = applied;
        units = 0;
        if (unit.isEmpty()) {
            heap.release();
        }
    }

    /** Discards uncommitted changes. Intended for a {@code finally} block. */
    public void abandon() {
        heap.release();
        batch.abandon();
    }

    private void complete(long end, long nowMillis) {
        if (unit.size() == 1 && ControlCommand.of(unit.get(0).args()) == ControlCommand.REPLCONF) {
            if (ControlCommand.isGetAck(unit.get(0).args())) {
                commit(nowMillis); // the offset that is acknowledged excludes the request's own bytes, as in Redis
                control.acknowledgementWanted(
                        committed, ControlCommand.asksForSynced(unit.get(0).args()));
            }
        } else if (!unit.isEmpty()) {
            aids.compareCounts(unchangedFrom, applied);
            run(end, nowMillis);
            unchangedFrom = end;
        }
        applied = end;
        appliedDb = stream.db();
        units++;
    }

    private void run(long end, long nowMillis) {
        boolean isInRun = joinsRun();
        runNanos = isInRun ? recentNanos() : 0;
        boolean exclusive = false;
        for (int i = 0; i < unit.size() && !isInRun; i++) {
            byte[][] args = unit.get(i).args();
            exclusive |= SlotControlRecord.isOne(args) || executor.isExclusive(args);
        }
        if (exclusive || (!mayBlock && isTimeUp())) {
            requireMayBlock(nowMillis);
        }
        if (exclusive) {
            commit(nowMillis);
            batch.exclusively(nowMillis, () -> {
                requireCurrent();
                try {
                    execute(end, batch.mark(), true);
                } catch (UnitFailedException e) {
                    batch.abandon(); // an already exclusive batch would otherwise commit it with later units
                    throw e;
                }
            });
            batch.commit(); // an already exclusive batch has not committed yet
            committed = end;
            return;
        }
        begin(nowMillis);
        CommittableBatch.Mark mark = batch.mark();
        try {
            if (!isInRun) {
                lock(nowMillis);
            }
            execute(end, mark, false);
        } catch (UnitFailedException | WouldBlockException e) {
            batch.rollback(mark);
            boolean followsOthers = applied > committed;
            commit(nowMillis);
            if (!(e instanceof WouldBlockException && mayBlock && followsOthers)) {
                throw e;
            }
            run(end, nowMillis); // it spills, which needs a batch of its own
        }
    }

    /** Returns whether the unit is one simple command whose key the open batch has now locked. */
    private boolean joinsRun() {
        if (lookahead == null || unit.size() > 1 || !batch.isOpen()) {
            return false;
        }
        Queued command = unit.get(0);
        byte[] key = executor.simpleKey(command.args());
        return key != null && command.db() < batch.databases() && batch.tryLock(command.db(), key);
    }

    private boolean isTimeUp() {
        long nowNanos = Stopwatch.nanos();
        firstUnitNanos = firstUnitNanos == -1 ? nowNanos : firstUnitNanos;
        return nowNanos - firstUnitNanos > NONBLOCKING_NANOS;
    }

    /** Ends the stream before the current unit, unless the thread may block. */
    private void requireMayBlock(long nowMillis) {
        if (!mayBlock) {
            commit(nowMillis);
            throw WouldBlockException.INSTANCE;
        }
    }

    private void begin(long nowMillis) {
        boolean wasOpen = batch.isOpen();
        if (!wasOpen && mayBlock) {
            batch.context().admission().await(Writer.BACKGROUND);
        } else if (!wasOpen && !batch.context().admission().mayWrite(Writer.BACKGROUND)) {
            throw WouldBlockException.INSTANCE;
        }
        batch.begin(nowMillis); // each unit runs with its record's timestamp
        if (currentCycle != batch.cycle()) { // the caller may have opened the batch
            requireCurrent();
        }
    }

    private void requireCurrent() {
        if (!control.isCurrent(committed)) {
            batch.abandon();
            throw new ReplayStoppedException();
        }
        currentCycle = batch.cycle();
    }

    /** Every replayed command passes here, so its mode depends neither on the caller nor on the state of the batch. */
    private void execute(long end, CommittableBatch.Mark ofUnit, boolean isExclusiveUnit) {
        batch.mode().streaming(true);
        try {
            beginUnit();
            boolean hasOldRows = !isExclusiveUnit && aids.supplyOldRows(unchangedFrom, applied);
            executeCommands(end, ofUnit, batch.mode().uses(Mechanism.OLD_ROW, hasOldRows));
            batch.endUnit();
            batch.replayed(end, stream.db()); // per unit, so that any commit of the batch includes the offset
            if (Mechanism.ARE_TRACED) {
                trace(end, isExclusiveUnit);
            }
        } finally {
            batch.forgetSuppliedValues();
            batch.mode().streaming(false);
        }
    }

    private void trace(long end, boolean isExclusiveUnit) {
        BatchMode mode = batch.mode();
        Keyspace keyspace = batch.context().keyspace();
        mode.uses(caller, true);
        mode.uses(Mechanism.TRANSACTION, unit.size() > 1);
        mode.uses(Mechanism.EXCLUSIVE, isExclusiveUnit);
        mode.uses(Mechanism.RUN, runNanos != 0);
        mode.uses(Mechanism.SHARED_BATCH, unchangedFrom > committed);
        aids.trace(mode, applied, end);
        mode.uses(Mechanism.MAXDISK, keyspace.liveSize() != null);
        mode.uses(Mechanism.MEMORY_ENGINE, keyspace.readPool() == null);
        ReplayTrace.met(mode.mechanisms());
    }

    private void beginUnit() {
        if (!mayBlock) {
            batch.beginUnit(false); // limits the rows and the heap, as on an event loop
        } else if (isLimited()) {
            batch.needs().limitUnit(UnitHeap.MAX_BYTES, unitBytes, onChanges);
        }
        batch.allowSpill(); // before old rows load keys, since only a unit that finds the batch empty may spill
    }

    private void executeCommands(long end, CommittableBatch.Mark ofUnit, boolean hasOldRows) {
        long diskReads = unit.size() > 1 ? DiskReads.ofThread().count() : 0;
        int prefetched = 1;
        for (int i = 0; i < unit.size(); i++) {
            if (prefetches && i >= prefetched && DiskReads.ofThread().count() > diskReads) {
                prefetched = prefetchUnit(i);
                diskReads = DiskReads.ofThread().count();
            }
            Queued command = unit.get(i);
            requireHeapForCopies(command.args());
            if (i > 0) {
                batch.spillIfLarge();
            }
            CommittableBatch.Mark before = unit.size() == 1 ? ofUnit : batch.mark();
            boolean isHinted = hasOldRows; // a hint may be the cause of an error, so only the fallback may skip it
            try {
                requireDatabase(command.db());
                if (!SlotControlRecord.isOne(command.args())) {
                    batch.mode().replays(dialects.apply(applied));
                    isHinted |=
                            batch.mode().uses(Mechanism.HINT, aids.use(command.hint(), command.db(), command.args()));
                    call(command);
                    compareWithPrimary(command.args(), end);
                } else if (SlotControlRecord.isOfLost(command.args())) {
                    batch.whole().lose(SlotControlRecord.slots(command.args()));
                } else {
                    batch.whole().dropSlots(SlotControlRecord.slots(command.args()));
                }
            } catch (BatchTooLargeException e) {
                throw tooLarge(command.args()[0]);
            } catch (StorageException | WouldBlockException e) {
                throw e; // the engine's own failure, not the command's
            } catch (UnexecutableException e) {
                if (!e.isKnown() || !skipsErrors() || isHinted || !mayBlock) { // a skip is recorded on disk
                    throw new UnitFailedException(applied, command.args(), e);
                }
                batch.rollback(before);
                divergence()
                        .skip(
                                applied,
                                UnitFailedException.printable(command.args()[0]),
                                String.valueOf(e.getMessage()));
            } catch (RuntimeException | StackOverflowError e) {
                throw new UnitFailedException(applied, command.args(), e);
            }
            batch.needs().heldBytes(0); // no reply is kept
            if (unit.size() > 1) {
                batch.release(before);
            }
        }
    }

    /** The row of a large argument is allocated before the batch can count it, so it must be known to fit, also in a snapshot. */
    private void requireHeapForCopies(byte[][] args) {
        if (unitBytes > ElementHeap.MAX_BYTES && isLimited() && executor.copiesArguments(args)) {
            long bytes = Stream.of(args).mapToLong(arg -> arg.length).sum();
            if (bytes > Math.min(spareBytes(), ElementHeap.MAX_BYTES)) {
                throw tooLarge(args[0]);
            }
        }
    }

    private void call(Queued command) {
        if (runNanos == 0) {
            executor.execute(batch, command.db(), command.args());
        } else {
            runNanos = executor.executeInRun(batch, command.db(), command.args(), runNanos);
        }
    }

    /** Loads the rows of the unit's next commands after one had to read from disk. Returns the index after them. */
    private int prefetchUnit(int from) {
        batch.mode().uses(Mechanism.PREFETCH, true);
        int to = Math.min(unit.size(), from + CommandPrefetcher.MAX_COMMANDS);
        unitPrefetcher.loadAll(unit.subList(from, to).stream()
                .filter(command -> command.hint() == null)
                .map(command -> executor.dryRun(command.db(), command.args()))
                .filter(Objects::nonNull)
                .toList());
        return to;
    }

    /** Records a divergence if the command that has just run may have had another effect on the primary. */
    private void compareWithPrimary(byte[][] args, long end) {
        String difference = batch.mode().difference();
        boolean isRedis = batch.mode().jsonDialect() == JsonDialect.UNKNOWN_REDIS;
        if (difference == null || !(isRedis || isFromValkey(end))) {
            return;
        }
        if (!mayBlock) {
            throw WouldBlockException.INSTANCE; // the divergence is recorded on disk, and cannot be rolled back
        }
        divergence().differs(applied, UnitFailedException.printable(args[0]), isRedis ? "Redis" : "Valkey", difference);
    }

    private boolean isFromValkey(long end) {
        WalIdentity history = batch.context().keyspace().wal().identity();
        return divergence().valkeyIds().wrote(history, end);
    }

    private Divergence divergence() {
        return batch.context().keyspace().divergence();
    }

    private boolean skipsErrors() {
        return divergence().first() != null || (!batch.context().primary() && executor.skipsErrors());
    }

    private void requireDatabase(int selected) {
        if (selected < 0 || selected >= batch.databases()) {
            throw new UnexecutableException("the stream writes to database " + selected + ", but databases is only "
                    + batch.databases() + ": raise it to at least " + (selected + 1L));
        }
    }

    private void lock(long nowMillis) {
        contended = false;
        for (int i = 0; i < unit.size() && !contended; i++) {
            Queued command = unit.get(i);
            keys(command, (key, ofDb) -> contended |= !batch.tryLock(ofDb, key));
        }
        if (contended) {
            requireMayBlock(nowMillis);
            commit(nowMillis);
            begin(nowMillis);
            List<DbKey> all = new ArrayList<>();
            for (Queued command : unit) {
                keys(command, (key, ofDb) -> all.add(new DbKey(ofDb, key)));
            }
            batch.lockAll(all);
        }
    }

    private void keys(Queued command, ObjIntConsumer<byte[]> each) {
        try {
            requireDatabase(command.db());
            executor.keys(command.db(), command.args(), (key, db) -> {
                requireDatabase(db);
                each.accept(key, db);
            });
        } catch (RuntimeException e) {
            throw new UnitFailedException(applied, command.args(), e);
        }
    }
}
