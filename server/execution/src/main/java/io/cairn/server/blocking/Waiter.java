package io.cairn.server.blocking;

import io.cairn.engine.keyspace.Outcome;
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
 * One client that waits.
 *
 * <pre>
 *   waiting --claim--> claimed --serve--> ended
 *      ^                  |
 *      +-----release------+
 *   waiting --end--> ended
 * </pre>
 *
 * A batch claims a client before it takes anything for it, so that nothing is taken for one that is let go meanwhile, and
 * no two batches take something for the same. What happens to a claimed client counts when the claim is released: what would
 * have ended its waiting ends it, and keys that other batches made ready for it are offered again. Once served, the client is
 * told when the batch is committed.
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

    /** What a key takes besides its bytes in the table of waiting clients. */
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

    private State state = State.WAITING;
    private @Nullable Ending late;
    private Set<ByteBuffer> missed = Set.of();
    private @Nullable Runnable timer;
    private Map<ByteBuffer, Runnable> looks = Map.of();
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

    /** Lets others end the waiting, and time. */
    void start() {
        session.defer(deferral);
        if (waiting.millis() > 0) {
            Runnable started = session.wire().after(waiting.millis(), () -> end(TIMED_OUT));
            synchronized (this) {
                timer = started;
                if (state != State.ENDED) {
                    return;
                }
            }
            started.run();
        }
    }

    /** Has somebody look at a key after a while, instead of when that was to happen before. */
    void again(byte[] key, long millis, Runnable look) {
        Runnable started = session.wire().after(millis, look);
        Runnable former = started;
        synchronized (this) {
            if (state != State.ENDED) {
                looks = looks.isEmpty() ? new HashMap<>() : looks;
                former = looks.put(ByteBuffer.wrap(key), started);
            }
        }
        if (former != null) {
            former.run();
        }
    }

    /** Place in the order of arrival. */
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

    /** Keeps the client for the calling batch, which has a key ready; false if it waits no longer or another batch has it. */
    synchronized boolean claim(byte[] key) {
        if (state == State.CLAIMED) {
            missed = missed.isEmpty() ? new HashSet<>() : missed;
            missed.add(ByteBuffer.wrap(key));
        }
        if (state != State.WAITING) {
            return false;
        }
        state = State.CLAIMED;
        return true;
    }

    /**
     * Ends a claim with nothing taken for the client.
     *
     * @return keys for which others could not claim it meanwhile: they must be offered again, or it would wait beside them
     */
    Set<ByteBuffer> release() {
        Ending ending;
        Set<ByteBuffer> again;
        synchronized (this) {
            state = State.WAITING;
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

    /** Keeps what was taken for the client, to be told when the batch is committed. */
    void serve(Reply withReply) {
        reply = withReply;
    }

    /** Ends a claim with the reply of {@link #serve}: nothing of it is taken back any more. */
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

    /** Ends the waiting with an error, and the connection behind it. */
    void dismiss(Reply error) {
        end(new Ending(error, true));
    }

    /** Ends the waiting with an error. */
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
                late = how.reply() == null || late == null ? how : late;
                return false;
            }
            state = State.ENDED;
        }
        forget();
        Reply told = how.reply();
        if (told != null) {
            session.wire().complete(deferral, told, 0, how.andClose());
        }
        return true;
    }

    private void forget() {
        table.remove(this);
        Runnable started;
        Map<ByteBuffer, Runnable> ahead;
        synchronized (this) {
            started = timer;
            ahead = looks;
        }
        if (started != null) {
            started.run();
        }
        ahead.values().forEach(Runnable::run);
    }
}
