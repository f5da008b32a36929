package io.cairn.server.keytransfer;

import static io.cairn.server.command.TextBytes.ascii;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.DbKey;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.ack.Dependency;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.event.Watches;
import io.cairn.engine.keyspace.lock.BlockingBatch;
import io.cairn.engine.rows.ElementHeap;
import io.cairn.engine.rows.LargeRows;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.types.DataTypes;
import io.cairn.engine.types.spi.ValueChunks;
import io.cairn.engine.types.spi.ValueCommands;
import io.cairn.platform.time.Stopwatch;
import io.cairn.server.command.Call;
import io.cairn.server.command.Numbers;
import io.cairn.server.command.Reply;
import io.cairn.server.command.keys.Payload;
import java.io.IOException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * One execution of MIGRATE.
 *
 * <p>Outside a cluster, keys are watched instead of locked while they are sent. Keys that are modified meanwhile are
 * sent again, replacing the earlier copy. Finally all keys are locked, and those that the target accepted and that are
 * still unmodified are deleted atomically. A key that changes faster than it can be sent would never finish, so after
 * {@value #LOOSE_ROUNDS} rounds it stays locked while it is sent, as in Redis. Inside a transaction, which is a single
 * batch, all keys stay locked.
 *
 * <p>In a cluster, a large value is sent to another Cairn node in chunks ({@link ValueChunks}), each read separately,
 * so that neither side blocks clients for long. The chunks are assembled under a temporary name and renamed when
 * complete ({@link RenameAsking}), so a partial value is never visible. The temporary key has a TTL, which cleans up
 * after an aborted transfer. Rows that clients modify meanwhile are resent, and the final switch happens under the
 * key's lock. The transfer restarts only if the value is replaced. A large value of a module type is sent in chunks
 * outside a cluster too, because it may exceed the size of any payload.
 *
 * <p>A transaction with MIGRATE cannot be retried, so it runs exclusively. Deriving the changes of a large value from the
 * WAL, instead of resending its rows, would need a rule for each command.
 *
 * <p>Watching the keys spares clients the wait for another node. In a cluster, the stripes are held until the keys are
 * deleted, because a redirected client must not find a value on the target that it has just deleted.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
final class KeyMigration {
    private static final int LOOSE_ROUNDS = 8;
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
    private static final long CONFIRMATION_NANOS = TimeUnit.MICROSECONDS.toNanos(200);
    private static final long LARGE_BYTES = 512 << 10;

    /** Larger collections are chunked without being measured, because measuring them would block clients. */
    private static final long LARGE_COUNT = 20_000;

    private static final String AGAIN = "";
    private static final String UNKNOWN_FORM = "DUMP payload version";
    private static final String LOST = "ERR the partially transferred key was lost on the target";
    private static final byte[] DEL = ascii("DEL");

    /** A key that is being migrated. */
    private static final class Item implements Watches.Watcher {
        private final byte[] key;
        private boolean again; // The target has an older copy from this command.
        private boolean sent;
        private boolean isLarge;
        private boolean isOfModule;
        private boolean isTimed; // A hash with expiring fields.
        private boolean isUnfinished; // Modified before it was sent completely.
        private @Nullable ModifiedRows writes; // The modified rows, if they are tracked.
        private volatile boolean modified;

        private Item(byte[] key) {
            this.key = key;
        }

        @Override
        public void modified() {
            modified = true;
        }

        private boolean hasChanged() {
            return modified || (writes != null && writes.any());
        }
    }

    private final EngineContext context;
    private final MigrateTargets targets;
    private final Call call;
    private final CommittableBatch batch;
    private final MigrateRequest request;
    private final boolean within;
    private final boolean inCluster;
    private final List<Item> items = new ArrayList<>();
    private final List<Item> taken = new ArrayList<>();
    private final ElementHeap elementHeap =
            new ElementHeap(); // Others wait for it, so it is not held in a wait for a lock.
    private int arrivals; // The number of keys that the target has acknowledged.
    private String doing = "";

    /**
     * @param within whether the command runs inside a transaction
     */
    KeyMigration(EngineContext context, MigrateTargets targets, Call call, MigrateRequest request, boolean within) {
        this.context = context;
        this.targets = targets;
        this.call = call;
        this.batch = CommittableBatch.of(call.batch());
        this.request = request;
        this.within = within;
        this.inCluster = batch.context().keyspace().state().hasSlots();
    }

    /** Runs the command. The keys are locked on entry. */
    Reply run() {
        long givenBytes = batch.needs().givenBytes();
        long heldBytes = batch.needs().heldBytes();
        batch.needs().grantHeap(Long.MAX_VALUE); // The command cannot be retried once keys have been sent.
        batch.mode().quiet(true); // Migrated keys are unlikely to be read again.
        LongConsumer outer = LargeRows.ask(within ? bytes -> {} : elementHeap::cover); // A transaction must not wait.
        try (elementHeap) {
            return moveAll();
        } finally {
            LargeRows.ask(outer);
            batch.needs().grantHeap(givenBytes);
            batch.needs().heldBytes(heldBytes);
        }
    }

    private Reply moveAll() {
        for (byte[] key : request.keys()) {
            if (batch.read(call.db(), key) != null) {
                items.add(new Item(key));
            }
        }
        if (items.isEmpty()) {
            return Reply.simple("NOKEY");
        }
        if (within && !request.copy()) {
            reserveDeletions();
        }
        items.forEach(item -> context.watches().add(call.db(), item.key, item));
        try {
            return move();
        } finally {
            items.forEach(item -> context.watches().remove(call.db(), item.key, item));
            items.forEach(this::unfollow);
            if (inCluster) {
                items.forEach(item ->
                        context.changedAside(call.db(), item.key)); // Each key was deleted in a separate commit.
            }
        }
    }

    /** Deletes the keys and rolls back, so that a batch without heap for that fails before anything is sent. */
    private void reserveDeletions() {
        CommittableBatch.Mark mark = batch.mark();
        items.forEach(item -> batch.set(call.db(), item.key, null));
        batch.rollback(mark);
        batch.release(mark);
    }

    /** Starts tracking the modified rows of a value. The key must be locked. */
    private ModifiedRows follow(Item item, byte[] row) {
        unfollow(item);
        ModifiedRows writes = new ModifiedRows(row);
        item.writes = writes;
        context.watches().listen(writes);
        return writes;
    }

    private void unfollow(Item item) {
        ModifiedRows writes = item.writes;
        if (writes != null) {
            context.watches().ignore(writes);
            item.writes = null;
        }
    }

    private Reply move() {
        List<Item> pending = items;
        for (int round = 1; ; round++) {
            boolean holding = within || round > LOOSE_ROUNDS;
            if (!holding) {
                batch.commit();
            }
            String error = send(pending, holding);
            if (!holding) {
                lockOnceWritesResume(items);
            }
            List<Item> modified = taken.stream()
                    .filter(item -> item.isUnfinished || (item.hasChanged() && !request.copy()))
                    .toList();
            taken.removeAll(modified);
            if (error != null || modified.isEmpty()) {
                delete(taken);
                return error == null ? Reply.OK : Reply.error(error);
            }
            pending = modified;
        }
    }

    /**
     * Locks the keys once writes are not paused. The pause may be intended to let replicas catch up, so
     * deletions must wait until the pause ends.
     */
    private void lockOnceWritesResume(List<Item> which) {
        lock(which);
        while (context.admission().isPaused() && !targets.isClosed()) {
            batch.commit();
            LockSupport.parkNanos(PAUSE_NANOS);
            lock(which);
        }
    }

    private void lock(List<Item> which) {
        elementHeap.release();
        List<DbKey> keys =
                which.stream().map(item -> new DbKey(call.db(), item.key)).toList();
        batch.begin();
        for (BlockingBatch blockingBatch = batch.tryLockAll(keys);
                blockingBatch != null;
                blockingBatch = batch.tryLockAll(keys)) {
            batch.commit(); // An exclusive batch must not have to wait for this batch as well.
            blockingBatch.awaitEnd();
            batch.begin();
        }
        batch.begin(); // A key may have expired during the wait.
    }

    private void delete(List<Item> which) {
        if (request.copy()) {
            return;
        }
        List<byte[]> effect = new ArrayList<>(List.of(DEL));
        for (Item item : which) {
            if (batch.write(call.db(), item.key) != null) {
                batch.set(call.db(), item.key, null);
                effect.add(item.key);
                call.notifyDeleted(item.key);
            }
        }
        if (effect.size() > 1) {
            call.propagate(effect.toArray(byte[][]::new));
        }
    }

    // ---- sending

    /** Sends keys and adds those that the target accepted to {@link #taken}. Returns the error reply, or null. */
    private @Nullable String send(List<Item> pending, boolean holding) {
        MigrateTarget target = targets.take(request.address());
        for (boolean retries = true; ; retries = false) {
            int arrivalsBefore = arrivals;
            if (target == null) {
                try {
                    target = targets.connect(request.host(), request.port(), request.timeoutMillis());
                } catch (ConnectException | NoRouteToHostException e) {
                    // Redis notices a refused connection only when it writes.
                    return "IOERR error or timeout writing to target instance";
                } catch (IOException e) {
                    return "IOERR error or timeout connecting to the client";
                }
            }
            targets.inUse(target);
            try {
                return exchange(target, pending, holding);
            } catch (SocketTimeoutException e) {
                return broken(target);
            } catch (IOException e) {
                if (!retries || arrivals > arrivalsBefore) {
                    return broken(target);
                }
                MigrateTargets.close(target);
            } catch (StorageException e) {
                MigrateTargets.close(target);
                if (!within) {
                    throw e;
                }
                return e.getMessage(); // The keys that the target has accepted must still be deleted.
            } finally {
                targets.outOfUse(target);
            }
            target = null;
        }
    }

    private @Nullable String exchange(MigrateTarget target, List<Item> pending, boolean holding) throws IOException {
        doing = "writing";
        KeyTransfer transfer = new KeyTransfer(target, request, inCluster);
        String error = sendWhole(target, transfer, pending, holding, false);
        for (Item item : pending) {
            if (item.isLarge && error == null) {
                error = sendLarge(target, transfer, item, holding);
            }
        }
        if (error == null) {
            transfer.done();
        } else {
            target.db(MigrateTarget.NO_DB);
        }
        targets.keep(request.address(), target);
        return error == null ? null : "ERR Target instance replied with error: " + error;
    }

    /** Like {@link #sendOnce}, but retries rejected hashes with expiring fields in Valkey's format. */
    private @Nullable String sendWhole(
            MigrateTarget target, KeyTransfer transfer, List<Item> which, boolean holding, boolean anySize)
            throws IOException {
        List<Item> refused = new ArrayList<>();
        String error = sendOnce(target, transfer, which, refused, holding, anySize);
        if (refused.isEmpty()) {
            return error;
        }
        target.beValkey();
        String again = sendOnce(target, transfer, refused, new ArrayList<>(), holding, anySize);
        return error == null ? again : error;
    }

    /**
     * Sends each value with a single RESTORE. In a cluster, the keys stay locked from before they are read until they
     * are deleted here: a client that deletes such a key is redirected to the target, where it must neither find the
     * old value nor have its own writes overwritten.
     *
     * @param refused receives the hashes whose format the target rejected, if another format may work
     * @param anySize whether to send large values too; they are read twice, to measure and to send them, so they stay
     *     locked outside a cluster as well
     */
    private @Nullable String sendOnce(
            MigrateTarget target,
            KeyTransfer transfer,
            List<Item> which,
            List<Item> refused,
            boolean holding,
            boolean anySize)
            throws IOException {
        boolean holds = (inCluster || anySize) && !holding;
        List<Item> arrived = new ArrayList<>();
        if (holds) {
            lockOnceWritesResume(which);
        }
        try {
            for (Item item : which) {
                item.sent = restore(transfer, item, holding || holds, anySize);
            }
            target.connection().flush();
            doing = "reading";
            transfer.begun();
            String error = null;
            for (Item item : which) {
                String refusal = item.sent ? transfer.reply() : null;
                if (item.sent && refusal == null) {
                    arrivals++;
                    item.again = !holds;
                    (holds ? arrived : taken).add(item);
                }
                if (refusal != null && refusal.contains(UNKNOWN_FORM) && item.isTimed && !target.isValkey()) {
                    refused.add(item);
                } else {
                    error = error == null ? refusal : error;
                }
            }
            return error;
        } finally {
            if (holds) {
                delete(arrived);
                batch.nextUnit();
                batch.commit();
            }
        }
    }

    /**
     * Reads a locked key and waits until replicas have confirmed its value, because the target's clients must not see a
     * write that can still be lost here. A transaction cannot wait: it blocks the threads that read acknowledgements.
     */
    private byte @Nullable [] readConfirmed(Item item) throws SocketTimeoutException {
        Dependency value = new Dependency();
        Dependency client = batch.dependencies().switchTo(within ? null : value);
        try {
            batch.readStored(call.db(), item.key);
        } finally {
            batch.dependencies().switchTo(client);
        }
        long startNanos = Stopwatch.nanos();
        while (value.unconfirmed(context.committed()) != 0) {
            long waitedMillis = TimeUnit.NANOSECONDS.toMillis(Stopwatch.nanos() - startNanos);
            if (waitedMillis > request.timeoutMillis() || context.isPreempted()) {
                doing = "waiting for replicas before writing";
                throw new SocketTimeoutException("replicas have not confirmed the value");
            }
            LockSupport.parkNanos(CONFIRMATION_NANOS);
        }
        return batch.read(call.db(), item.key);
    }

    private String broken(MigrateTarget target) {
        MigrateTargets.close(target);
        return "IOERR error or timeout " + doing + " to target instance";
    }

    /**
     * Sends the key's value, or a DEL if it no longer exists but the target has a copy. Returns false if nothing was
     * sent.
     */
    private boolean restore(KeyTransfer transfer, Item item, boolean holding, boolean anySize) throws IOException {
        Payload payload;
        long ttlMillis;
        item.isLarge = false;
        item.isUnfinished = false;
        if (!holding) {
            lock(List.of(item));
        }
        try {
            item.modified = false;
            unfollow(item);
            byte[] row = readConfirmed(item);
            if (row == null) {
                if (item.again) {
                    transfer.delete(item.key);
                }
                return item.again;
            }
            if (!holding && MetaRow.type(row) == ValueType.STREAM) {
                follow(item, row); // Consumer group changes do not trigger a key watch.
            }
            item.isTimed = Payload.isTimed(row);
            item.isOfModule = ValueType.modules().contains(MetaRow.type(row));
            long due = MetaRow.expireAtMillis(row);
            ttlMillis = due == MetaRow.NO_EXPIRY ? 0 : Math.max(1, due - batch.nowMillis());
            if (anySize) {
                transfer.restore(item.key, ttlMillis, batch, row, request.replace() || item.again);
                return true;
            }
            boolean hasMany = inCluster && DataTypes.count(row) > LARGE_COUNT;
            payload = hasMany ? null : Payload.upTo(batch, row, LARGE_BYTES, transfer.isForValkey());
            if (payload == null || !payload.isPortable()) { // Both need a question to the target first.
                item.isLarge = true;
                return false;
            }
        } finally {
            if (!holding) {
                batch.commit();
            }
        }
        transfer.restore(item.key, ttlMillis, payload, request.replace() || item.again);
        return true;
    }

    /** Sends a value in chunks if the target supports that, otherwise sends the key's current value in one command. */
    private @Nullable String sendLarge(MigrateTarget target, KeyTransfer transfer, Item item, boolean holding)
            throws IOException {
        if ((inCluster || item.isOfModule) && transfer.acceptsChunks()) {
            return new LargeTransfer(target, transfer, item, holding).run();
        }
        return sendWhole(target, transfer, List.of(item), holding, true);
    }

    /**
     * The chunked transfer of one value. Clients can keep writing to it, and block only while the last chunk is sent
     * and the key is renamed on the target and deleted here.
     */
    private final class LargeTransfer {
        private final MigrateTarget target;
        private final KeyTransfer transfer;
        private final Item item;
        private final boolean holding;
        private final byte[] unfinishedMillis =
                Numbers.bytes(Math.max(ValueChunks.MIN_UNFINISHED_MILLIS, 2 * request.timeoutMillis()));
        private final byte[] name;
        private @Nullable ValueChunks chunks;
        private boolean isFirst = true;
        private int pendingReplies; // Pending replies: the target stores one chunk while the next is read here.

        LargeTransfer(MigrateTarget target, KeyTransfer transfer, Item item, boolean holding) {
            this.target = target;
            this.transfer = transfer;
            this.item = item;
            this.holding = holding;
            this.name = ValueCommands.temporaryName(item.key);
        }

        /** Returns the target's error, or null on success or if the transfer must restart. */
        @Nullable
        String run() throws IOException {
            boolean replaces = request.replace() || item.again;
            if (!replaces) {
                transfer.send(ascii("EXISTS"), item.key);
                target.connection().flush();
                if (transfer.line().equals(":1")) {
                    return RenameAsking.BUSY;
                }
            }
            String error = sendBulk();
            if (error == null) {
                error = sendRest(replaces);
            }
            if (error == null) {
                return null;
            }
            transfer.delete(name);
            target.connection().flush();
            readChunkReplies(pendingReplies);
            transfer.reply();
            if (!error.equals(AGAIN) && (!error.equals(LOST) || holding)) {
                return error;
            }
            item.isUnfinished = true;
            taken.add(item);
            return null;
        }

        private @Nullable String sendBulk() throws IOException {
            String error = null;
            for (boolean more = true; more && error == null; ) {
                List<byte[][]> chunk;
                if (!holding) {
                    lock(List.of(item));
                }
                try {
                    chunk = next(holding ? () -> {} : this::unlock);
                } finally {
                    if (!holding) {
                        batch.commit();
                    }
                }
                if (chunk == null) {
                    error = AGAIN;
                } else {
                    error = send(chunk);
                    more = !isAtEnd() && !Objects.requireNonNull(chunks).isBehind();
                }
            }
            String last = readChunkReplies(pendingReplies);
            pendingReplies = 0;
            return error == null ? last : error;
        }

        private @Nullable String sendRest(boolean replaces) throws IOException {
            if (!holding) {
                lockOnceWritesResume(List.of(item));
            }
            try {
                String error = null;
                do {
                    List<byte[][]> chunk = next(() -> {});
                    if (chunk == null) {
                        return error == null ? AGAIN : error;
                    }
                    String before = send(chunk);
                    error = error == null ? before : error;
                } while (!isAtEnd());
                String last = readChunkReplies(pendingReplies);
                pendingReplies = 0;
                error = error == null ? last : error;
                return error == null ? finish(replaces) : error;
            } finally {
                if (!holding) {
                    batch.commit();
                }
            }
        }

        private void unlock() {
            elementHeap.release();
            batch.commit();
            batch.begin();
        }

        private boolean isAtEnd() {
            return Objects.requireNonNull(chunks).isAtEnd();
        }

        /** Returns the next chunk, or null if the value has been replaced or modified too much. */
        private @Nullable List<byte[][]> next(Runnable unlock) {
            byte[] row = batch.read(call.db(), item.key);
            if (row == null || !MetaRow.inRows(row)) {
                return null;
            }
            ValueChunks all = chunks;
            ModifiedRows writes = item.writes;
            if (all == null || writes == null) {
                follow(item, row);
                all = DataTypes.of(row).chunks(batch, name, row, Payload::of);
                chunks = all;
                return all.next(batch, row, Set.of(), unlock);
            }
            Set<ByteBuffer> written = writes.take();
            return written == null || !writes.areOf(row) ? null : all.next(batch, row, written, unlock);
        }

        /** Sends a chunk and reads the replies to the previous one. */
        private @Nullable String send(List<byte[][]> chunk) throws IOException {
            for (byte[][] command : chunk) {
                transfer.send(command);
            }
            if (isFirst) {
                transfer.send(ascii("PEXPIRE"), name, unfinishedMillis);
            } else {
                transfer.send(ascii("PEXPIRE"), name, unfinishedMillis, ascii("XX"));
            }
            isFirst = false;
            target.connection().flush();
            String error = readChunkReplies(pendingReplies);
            pendingReplies = chunk.size() + 1;
            return error;
        }

        /**
         * Reads the replies to a chunk. The last one shows whether the temporary key still existed: it may have expired
         * while either process was stalled.
         */
        private @Nullable String readChunkReplies(int replies) throws IOException {
            String error = null;
            for (int i = 0; i < replies; i++) {
                String line = transfer.line();
                if (error == null && line.startsWith("-")) {
                    error = line.substring(1);
                } else if (error == null && i == replies - 1 && line.equals(":0")) {
                    error = LOST;
                }
            }
            return error;
        }

        /** Renames the temporary key on the target and deletes the key here. */
        private @Nullable String finish(boolean replaces) throws IOException {
            byte[] row = Objects.requireNonNull(readConfirmed(item));
            List<byte[][]> last = Objects.requireNonNull(chunks).last();
            for (byte[][] command : last) {
                transfer.send(command);
            }
            transfer.send(RenameAsking.words(
                    name,
                    item.key,
                    MetaRow.expireAtMillis(row),
                    replaces,
                    Objects.requireNonNull(chunks).extraState()));
            boolean hadIt = item.again;
            item.again = true; // If no reply arrives, the target may have the key.
            target.connection().flush();
            String error = null;
            for (int i = 0; i <= last.size(); i++) {
                String refusal = transfer.reply();
                error = error == null ? refusal : error;
            }
            if (error != null) {
                item.again = hadIt;
            } else if (holding) {
                taken.add(item);
            } else {
                delete(List.of(item));
                item.again = false;
                batch.nextUnit();
            }
            return error;
        }
    }
}
