package io.cairn.server.changes;

import io.cairn.engine.Engine;
import io.cairn.platform.heap.HeapLimit;
import io.cairn.server.blocking.Waiters;
import io.cairn.server.command.Call;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Reply;
import io.cairn.server.session.Deferral;
import io.cairn.server.session.Session;
import io.cairn.server.session.Suspension;
import io.cairn.wal.RecordCursor;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One call of CHANGES READ, from its deferral to its reply. It is queued for or running on a pool thread, or among the
 * {@link BlockedReads}, or its reply is in a {@link SyncWait}.
 *
 * <pre>
 *   reply       = [next-position, lag, [transaction ...]]
 *   transaction = [position, unix-millis, is-last, [command ...]]
 *   command     = [db, [key ...], [name, argument ...]]
 * </pre>
 *
 * <p><i>Thread-safe.</i>
 */
final class ClientRead implements Suspension, BlockedReads.Read {
    /** What all reads of a server share. */
    record Context(Engine engine, Supplier<CommittedWal> node, Executor pool, BlockedReads blocked) {}

    private static final Logger LOG = LoggerFactory.getLogger(ClientRead.class);
    private static final String NO_PERMISSION = "NOPERM CHANGES READ needs the permission to read all keys";
    private static final String NOT_SYNCED = "TRYAGAIN The WAL has failed before the next changes were synced";

    private static final long SMALL_BYTES = HeapLimit.LARGE_VALUE.bytes();

    /** A node can deliver each command that it can apply. */
    private static final long MAX_BYTES = HeapLimit.APPLIER.bytes();

    private final Context context;
    private final Session session;
    private final byte[][] args;
    private final ReadRequest request;
    private final Deferral deferral;
    private final AtomicBoolean isEnded = new AtomicBoolean();
    private volatile @Nullable Position position;
    private volatile CompletableFuture<Boolean> isDurable = CompletableFuture.completedFuture(true); // of the reply
    private volatile boolean mayBlock;
    private volatile long reservedBytes;
    private volatile Runnable cancelTimer = () -> {};

    ClientRead(Context context, Call call) {
        this.context = context;
        this.session = Session.of(call);
        this.args = call.args();
        if (!isPermitted()) {
            throw new CommandException(NO_PERMISSION);
        }
        this.request = ReadRequest.of(call);
        this.deferral = new Deferral(this, Call.heapBytes(args));
        this.position = request.position();
        this.mayBlock = request.blockMillis() >= 0;
    }

    private boolean isPermitted() {
        return session.readsAllKeys("changes|read", args);
    }

    /** Suspends the client, and starts to read. */
    void begin() {
        session.defer(deferral);
        if (hasTimeout()) {
            cancelTimer = session.wire().after(request.blockMillis(), this::stopBlocking);
        }
        resume(null);
    }

    @Override
    public ChangeFilter filter() {
        return request.filter();
    }

    @Override
    public void resume(@Nullable Position later) {
        if (later != null) {
            position = later;
        }
        context.pool().execute(this::run);
    }

    private void run() {
        if (isEnded.get()) {
            return;
        }
        Reply reply;
        try {
            reply = attempt();
        } catch (NeedsHeapException e) {
            reserve(e.bytes, () -> resume(null));
            return;
        } catch (CommandException e) {
            reply = Reply.error(e.reply());
        } catch (IOException e) {
            reply = Reply.error("ERR cannot read the WAL: " + e.getMessage());
        } catch (RuntimeException | Error e) {
            LOG.error("CHANGES READ failed client={}", session.id(), e);
            reply = Reply.error("ERR cannot read the WAL: " + e);
        }
        if (reply != null) {
            answerWhenDurable(reply);
        }
    }

    private void reserve(long bytes, Runnable next) {
        reservedBytes = bytes;
        session.wire().reserveForReply(deferral, bytes, next);
    }

    /** Returns the reply, or null if the read continues later. */
    private @Nullable Reply attempt() throws IOException {
        CommittedWal now = context.node().get();
        History history = new History(now.identity());
        Position from;
        ChangeBatch batch;
        try {
            from = position != null ? position : first(now, history);
            batch = from != null && now.admits(history, from) ? read(now, history, from) : null;
        } catch (IOException e) {
            context.engine().context().shared(() -> {}); // waits until a replacement of the WAL is complete
            if (now.wal() == context.engine().wal() && now.wal().start() <= now.start()) {
                throw e;
            }
            resume(null); // The next sample shows what has become of the position.
            return null;
        }
        if (now.wal() != context.engine().wal()) { // its successor has the same path
            resume(null);
            return null;
        }
        Position next = batch == null ? from : batch.next();
        List<ChangeBatch.Transaction> transactions = batch == null ? List.of() : batch.transactions();
        position = next;
        if (transactions.isEmpty() && mayBlock) {
            block(now, batch == null ? null : next);
            return null;
        }
        if (next == null) {
            throw new CommandException("TRYAGAIN This node does not know yet which of its writes are committed");
        }
        isDurable = SyncWait.begin(context.engine(), now.wal(), now.syncNeeded(next));
        return Reply.array(List.of(
                Reply.bulk(next.encode()),
                Reply.integer(now.lag(next, batch != null)),
                Reply.array(transactions.stream().map(ClientRead::reply).toList())));
    }

    private @Nullable Position first(CommittedWal now, History history) throws IOException {
        return now.end() < now.start() ? null : now.at(history, request.isFromOldest() ? now.start() : now.end());
    }

    private ChangeBatch read(CommittedWal now, History history, Position from) throws IOException {
        if (from.offset() >= now.end()) {
            return new ChangeBatch(from, List.of());
        }
        if (from.isInTransaction()) { // The first part may have come from another node, or from before a restart.
            now.wal().verifySegment(from.offset());
        }
        requireHeap(Math.min(now.end() - from.offset(), ChangeReader.BATCH_BYTES)); // a backlog is not read twice
        ChangeReader reader =
                new ChangeReader(request.filter(), request.count(), HeapLimit.CHANGES_PART.bytes(), this::requireHeap);
        try (RecordCursor records = now.wal().cursor(from.offset())) {
            return reader.read(records, history, from, now.end());
        }
    }

    /** Aborts the attempt unless the reply may take this much heap. A small one needs no reservation. */
    private void requireHeap(long bytes) {
        if (bytes > MAX_BYTES) {
            throw new CommandException("OOM the next change needs " + bytes + " bytes of heap, and at most " + MAX_BYTES
                    + " are allowed; read it from a node with a larger heap");
        }
        if (bytes > reservedBytes + SMALL_BYTES) {
            throw new NeedsHeapException(Math.max(bytes, Math.max(ChangeReader.BATCH_BYTES, 2 * reservedBytes)));
        }
    }

    /** The read waits for the heap like any large reply, without a thread, and then starts again. */
    private static final class NeedsHeapException extends RuntimeException {
        private static final long serialVersionUID = 1;

        final long bytes;

        NeedsHeapException(long bytes) {
            super("no reservation", null, false, false);
            this.bytes = bytes;
        }
    }

    /** @param admitted the position, if the node has it in its history */
    private void block(CommittedWal now, @Nullable Position admitted) {
        if (admitted != null && admitted.offset() < now.end()) {
            resume(null); // after the other reads in the queue
            return;
        }
        if (reservedBytes > 0) {
            reserve(0, () -> {});
        }
        context.blocked().add(this, now, admitted);
        if (!mayBlock) { // the timeout has found this read running
            context.blocked().resume(this);
        }
    }

    private static Reply reply(ChangeBatch.Transaction transaction) {
        Reply[] commands = new Reply[transaction.commands().size()];
        for (int i = 0; i < commands.length; i++) {
            Change change = transaction.commands().get(i);
            commands[i] = Reply.array(List.of(Reply.integer(change.db()), bulks(change.keys()), bulks(change.args())));
        }
        return Reply.array(List.of(
                Reply.bulk(transaction.position().encode()),
                Reply.integer(transaction.millis()),
                Reply.integer(transaction.isLast()),
                Reply.array(Arrays.asList(commands))));
    }

    private static Reply bulks(List<byte[]> strings) {
        Reply[] items = new Reply[strings.size()];
        for (int i = 0; i < items.length; i++) {
            items[i] = Reply.bulk(strings.get(i));
        }
        return Reply.array(Arrays.asList(items));
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The future never fails.
    private void answerWhenDurable(Reply reply) {
        isDurable.thenAccept(isSynced -> answer(isSynced ? reply : Reply.error(NOT_SYNCED)));
    }

    private void answer(Reply reply) {
        if (isEnded.compareAndSet(false, true)) {
            session.wire().between(() -> {
                cancelTimer.run();
                // The permission may have been revoked while the client was blocked.
                session.wire().complete(deferral, isPermitted() ? reply : Reply.error(NO_PERMISSION));
            });
        }
    }

    /** The read still replies with a position, which has advanced beyond what its filter has skipped. */
    private void stopBlocking() {
        mayBlock = false;
        context.blocked().resume(this);
    }

    @Override
    public boolean unblock(boolean withError) {
        boolean wasBlocking = mayBlock && !isEnded.get();
        if (wasBlocking && withError) {
            answer(Waiters.UNBLOCKED_BY_CLIENT);
        }
        stopBlocking();
        return wasBlocking;
    }

    @Override
    public boolean hasTimeout() {
        return request.blockMillis() > 0;
    }

    @Override
    public void abandon() {
        isEnded.set(true);
        cancelTimer.run();
        stopBlocking();
    }
}
