package io.cairn.server.blocking;

import io.cairn.engine.keyspace.batch.Outcome;
import io.cairn.engine.rows.OutcomeUnknownException;
import io.cairn.engine.rows.StorageException;
import io.cairn.server.command.BlockRequest;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.Reply;
import io.cairn.server.session.Deferral;
import io.cairn.server.session.Session;
import io.cairn.server.session.Suspension;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * One blocked client.
 *
 * <pre>
 *   waiting --claim--> claimed --serve--> ended
 *      ^                  |
 *      +--start, release--+
 *   waiting --end--> ended
 * </pre>
 *
 * <p>A batch claims a client before it consumes data for it, so that nothing is consumed for a client that is unblocked
 * meanwhile, and no two batches serve the same client. Events for a claimed client take effect when the claim is
 * released: a pending timeout or unblock ends the wait, and keys that other batches made ready are offered again. A
 * served client receives its reply when the batch is committed.
 *
 * <p>A new client is claimed by its own batch until it is in the table under all its keys. If it ended earlier, the
 * keys that are added afterwards would never be removed.
 *
 * <p><i>Thread-safe.</i>
 */
final class Waiter implements Suspension, Outcome {
    private enum State {
        WAITING,
        CLAIMED,
        ENDED
    }

    private record Ending(@Nullable Reply reply, boolean andClose) {}

    /** Heap overhead of a key in the table of blocked clients, excluding its bytes. */
    private static final int KEY_BYTES = 500;

    private static final Ending GONE = new Ending(null, false);
    private static final Ending TIMED_OUT = new Ending(Reply.NULL_ARRAY, false);

    private final Waiters table;
    private final long number;
    private final Session session;
    private final int db;
    private final Command command;
    private final BlockRequest waiting;
    private final Deferral deferral;

    private State state = State.CLAIMED;
    private boolean isNew = true; // its own batch has the claim, and will not serve it
    private @Nullable Ending late;
    private Set<ByteBuffer> missed = Set.of();
    private @Nullable Runnable timer;
    private Map<ByteBuffer, Runnable> rechecks = Map.of();
    private volatile @Nullable Reply reply;

    Waiter(Waiters table, long number, Session session, Command command, BlockRequest waiting) {
        this.table = table;
        this.number = number;
        this.session = session;
        this.db = session.db();
        this.command = command;
        this.waiting = waiting;
        this.deferral = new Deferral(
                this,
                Call.heapBytes(waiting.args())
                        + (long) KEY_BYTES * waiting.keys().size());
    }

    /** Defers the client's reply, starts the timeout, and releases the initial claim. */
    void start() {
        session.defer(deferral);
        if (waiting.millis() > 0) {
            Runnable started = session.wire().after(waiting.millis(), () -> end(TIMED_OUT));
            synchronized (this) {
                timer = started;
            }
        }
        release(); // no other batch has missed the client, because this one holds the stripes of its keys
    }

    /** Schedules a recheck of a key, replacing any earlier one. */
    void retryAfter(byte[] key, long millis, Runnable recheck) {
        Runnable started = session.wire().after(millis, recheck);
        Runnable former = started;
        synchronized (this) {
            if (state != State.ENDED) {
                rechecks = rechecks.isEmpty() ? new HashMap<>() : rechecks;
                former = rechecks.put(ByteBuffer.wrap(key), started);
            }
        }
        if (former != null) {
            former.run();
        }
    }

    /** Sequence number in order of arrival. */
    long number() {
        return number;
    }

    Session session() {
        return session;
    }

    int db() {
        return db;
    }

    Command command() {
        return command;
    }

    byte[][] args() {
        return waiting.args();
    }

    BlockRequest waiting() {
        return waiting;
    }

    /**
     * Claims the client for the calling batch; returns false if it is no longer blocked or another batch has claimed
     * it.
     */
    synchronized boolean claim(byte[] key) {
        if (state == State.CLAIMED) {
            missed = missed.isEmpty() ? new HashSet<>() : missed;
            missed.add(ByteBuffer.wrap(key));
        }
        if (state != State.WAITING || session.isClosing()) { // a socket is closed before its client is released
            return false;
        }
        state = State.CLAIMED;
        return true;
    }

    /**
     * Releases a claim without serving the client.
     *
     * @return the keys for which other batches failed to claim it; they must be offered again, or the client would stay
     *     blocked although data is available
     */
    Set<ByteBuffer> release() {
        Ending ending;
        Set<ByteBuffer> again;
        synchronized (this) {
            state = State.WAITING;
            isNew = false;
            reply = null;
            ending = late;
            again = missed;
            missed = Set.of();
        }
        if (ending != null) {
            end(ending);
        }
        return again;
    }

    /** Stores the reply, which is sent when the batch is committed. */
    void serve(Reply withReply) {
        reply = withReply;
    }

    /** Ends a claim with the reply of {@link #serve}, which can no longer be rolled back. */
    void served() {
        synchronized (this) {
            state = State.ENDED;
        }
        forget();
    }

    @Override
    public void committed(long offset) {
        Reply made = reply;
        if (made != null) {
            session.wire().complete(deferral, made, offset, false);
        }
    }

    @Override
    public void failed(StorageException failure) {
        if (failure instanceof OutcomeUnknownException) {
            session.wire().kill();
        } else {
            session.wire().complete(deferral, Reply.error(String.valueOf(failure.getMessage())));
        }
    }

    /** Unblocks the client with an error and then closes the connection. */
    void dismiss(Reply error) {
        end(new Ending(error, true));
    }

    /** Unblocks the client with an error. */
    boolean refuse(Reply error) {
        return end(new Ending(error, false));
    }

    @Override
    public boolean unblock(boolean withError) {
        return withError ? refuse(Waiters.UNBLOCKED_BY_CLIENT) : end(TIMED_OUT);
    }

    @Override
    public boolean hasTimeout() {
        return waiting.millis() > 0;
    }

    @Override
    public void abandon() {
        end(GONE);
    }

    private boolean end(Ending how) {
        synchronized (this) {
            if (state != State.WAITING) {
                boolean willEnd = isNew && late == null;
                late = how.reply() == null || late == null ? how : late;
                return willEnd;
            }
            state = State.ENDED;
        }
        forget();
        Reply endingReply = how.reply();
        if (endingReply != null) {
            session.wire().complete(deferral, endingReply, 0, how.andClose());
        }
        return true;
    }

    private void forget() {
        table.remove(this);
        Runnable started;
        Map<ByteBuffer, Runnable> ahead;
        synchronized (this) {
            started = timer;
            ahead = rechecks;
        }
        if (started != null) {
            started.run();
        }
        ahead.values().forEach(Runnable::run);
    }
}
