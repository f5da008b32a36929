package io.cairn.server.session;

import io.cairn.engine.keyspace.CommandBatch;
import io.cairn.engine.keyspace.Watches;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.Flag;
import io.cairn.server.command.Reply;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * What a client keeps in a cache of its own, and that it is told when that is out of date (CLIENT TRACKING).
 *
 * <p>A key is noted before it is read, and a commit tells of its keys before others can read them. So a client that has read an old value is told,
 * and always behind the reply that had it. A key that is told of is forgotten until it is read again. With {@link Mode#broadcast} nothing is noted, and
 * every change of a key with one of the prefixes is told.
 *
 * <p>A client that has changed a key is answered when all that may keep it are told: none that knows of the answer finds the old value
 * in a cache. A client is told of its own changes right behind the answer.
 *
 * <p>Committing threads call what {@link Watches} declares, and others may read what CLIENT LIST shows.
 *
 * <p><i>Confined to the thread that runs the session's commands.</i>
 */
public final class Tracking implements Watches.Observer {
    /** What a noted key takes besides its bytes: here, and among the watches of all. */
    private static final int KEY_BYTES = 300;

    /** Messages that wait at most for a command of the client's to end, which may take long. */
    private static final int WAITING_MOST = 10_000;

    private static final Reply INVALIDATE = Reply.bulk("invalidate");
    private static final Reply MESSAGE = Reply.bulk("message");
    private static final Reply CHANNEL = Reply.bulk("__redis__:invalidate"); // on which a RESP2 client is told
    private static final Reply BROKEN = Reply.bulk("tracking-redir-broken");

    /**
     * How a client wants to be told.
     *
     * @param optIn only keys are noted that commands read behind CLIENT CACHING YES
     * @param optOut all but those behind CLIENT CACHING NO
     * @param noLoop not of what the client itself changes
     * @param redirect the client that is told instead, or 0
     * @param prefixes of a broadcast
     */
    public record Mode(
            boolean broadcast, boolean optIn, boolean optOut, boolean noLoop, long redirect, List<byte[]> prefixes) {}

    private record DbKey(int db, ByteBuffer bytes) {}

    /** A noted key. */
    private final class Noted implements Watches.Watcher {
        private final DbKey key;

        Noted(DbKey key) {
            this.key = key;
        }

        private Reply key() {
            return Reply.array(List.of(Reply.bulk(key.bytes().array())));
        }

        @Override
        public void modified() {
            if (forget(this) && !isLoop()) {
                tell(key(), true);
            }
        }
    }

    private final Session session;
    private final Watches watches;
    private final LongFunction<@Nullable Session> sessions;
    private final LongSupplier most;
    private final Map<DbKey, Noted> keys = new ConcurrentHashMap<>();
    private final AtomicLong heapBytes = new AtomicLong();
    private final AtomicInteger waiting = new AtomicInteger();
    private volatile Mode mode;
    private volatile boolean isBroken;
    private @Nullable Boolean caching; // what CLIENT CACHING said of the next command

    /**
     * Begins.
     *
     * @param sessions finds a client by its id
     * @param most keys that are noted at most; 0 for all
     */
    public Tracking(
            Session session, Watches watches, LongFunction<@Nullable Session> sessions, LongSupplier most, Mode mode) {
        this.most = most;
        this.session = session;
        this.watches = watches;
        this.sessions = sessions;
        this.mode = mode;
        watches.observe(this, mode.broadcast());
    }

    /** How the client wants to be told. */
    public Mode mode() {
        return mode;
    }

    /** Changes that; a broadcast stays one. */
    public void mode(Mode next) {
        mode = next;
        isBroken = false;
        waiting.set(0); // what waited for another client may have gone with it
    }

    /** Whether the client that is told instead is gone. */
    public boolean isBroken() {
        return isBroken;
    }

    /** What CLIENT CACHING has said, if that counts for the next command. */
    public @Nullable Boolean caching() {
        return caching;
    }

    /** Says whether keys that the next command reads are noted. */
    public void caching(boolean next) {
        caching = next;
    }

    /** Keys that are noted. */
    public int count() {
        return keys.size();
    }

    long heapBytes() {
        return heapBytes.get()
                + mode.prefixes().stream()
                        .mapToLong(prefix -> KEY_BYTES + prefix.length)
                        .sum();
    }

    /** Ends it. */
    void end() {
        watches.ignore(this);
        keys.values().forEach(this::forget);
    }

    // ---- what the client does

    /** Notes the keys that a command is about to read. If there are too many, some are told to be out of date. */
    public void reads(CommandTable.Entry entry, int db, byte[][] args) {
        Mode now = mode;
        boolean isWanted = now.optIn() ? Boolean.TRUE.equals(caching) : !now.optOut() || caching == null;
        // The keys of a script are noted by the commands that read them.
        if (isWanted && !now.broadcast() && entry.is(Flag.READONLY) && !entry.is(Flag.RUNS_SCRIPT)) {
            entry.command().eachKey(db, args, (key, of) -> note(of, key));
            enforceLimit();
        }
    }

    /** Invalidates tracked keys until their number is within the limit; from any thread. */
    void enforceLimit() {
        long limit = most.getAsLong();
        for (Iterator<Noted> all = keys.values().iterator(); limit > 0 && keys.size() > limit && all.hasNext(); ) {
            Noted one = all.next();
            if (forget(one)) {
                tell(one.key(), false);
            }
        }
    }

    /** Whether a command that changes keys may change one that the client keeps, as far as that can be told before it runs. */
    public boolean mayChangeOwn(CommandTable.Entry entry, int db, byte[][] args) {
        return !entry.is(Flag.WRITE) || !entry.locks() || isAny(entry, db, args, this::isNoted);
    }

    private boolean isNoted(int db, byte[] key) {
        return keys.containsKey(new DbKey(db, ByteBuffer.wrap(key)));
    }

    /** Whether a command would read a key of which the batch is yet to tell that it was changed. */
    public boolean readsUntold(CommandTable.Entry entry, CommandBatch batch, int db, byte[][] args) {
        return !mode.broadcast() && isAny(entry, db, args, batch::isTouched);
    }

    private interface KeyTest {
        boolean test(int db, byte[] key);
    }

    private static boolean isAny(CommandTable.Entry entry, int db, byte[][] args, KeyTest test) {
        boolean[] any = new boolean[1];
        entry.command().eachKey(db, args, (key, of) -> any[0] |= test.test(of, key));
        return any[0];
    }

    /** A command has run. */
    public void ran(CommandTable.Entry entry) {
        if (caching != null
                && !session.transaction().isOpen()
                && !entry.command().name().equals("client|caching")) {
            caching = null;
        }
    }

    private void note(int db, byte[] key) {
        DbKey named = new DbKey(db, ByteBuffer.wrap(key));
        Noted noted = new Noted(named);
        if (keys.putIfAbsent(named, noted) == null) {
            heapBytes.addAndGet(KEY_BYTES + key.length);
            watches.add(db, key, noted);
        }
    }

    private boolean forget(Noted noted) {
        if (!keys.remove(noted.key, noted)) {
            return false;
        }
        byte[] key = noted.key.bytes().array();
        heapBytes.addAndGet(-KEY_BYTES - key.length);
        watches.remove(noted.key.db(), key, noted);
        return true;
    }

    private boolean isOwn() {
        Committer committer = Committer.CURRENT.get();
        return committer != null && committer.author() == session;
    }

    private boolean isLoop() {
        return mode.noLoop() && isOwn();
    }

    // ---- what others change

    @Override
    public void modified(List<byte[]> changed) {
        if (isLoop()) {
            return;
        }
        for (byte[] prefix : mode.prefixes()) {
            List<Reply> stale = changed.stream()
                    .filter(key -> begins(key, prefix))
                    .sorted(Arrays::compareUnsigned)
                    .map(Reply::bulk)
                    .toList();
            if (!stale.isEmpty()) {
                tell(Reply.array(stale), true);
            }
        }
    }

    private static boolean begins(byte[] key, byte[] prefix) {
        return key.length >= prefix.length && Arrays.equals(key, 0, prefix.length, prefix, 0, prefix.length);
    }

    @Override
    public void flushed() {
        keys.values().forEach(this::forget);
        tell(Reply.NULL, true);
    }

    /**
     * Says that something is out of date: behind a command of the client's that is under way, since it may have read that, and of what is
     * committed now at once, too.
     */
    private void tell(Reply stale, boolean isCommitted) {
        int number = waiting.incrementAndGet();
        if (number > WAITING_MOST) {
            waiting.decrementAndGet();
            return; // the last one that waits says so of everything
        }
        long id = mode.redirect();
        Session redirected = id == 0 ? session : sessions.apply(id);
        isBroken = redirected == null;
        Session to = redirected == null ? session : redirected;
        Reply told = number == WAITING_MOST ? Reply.NULL : stale;
        Runnable message = redirected == null ? () -> broken(id) : () -> push(to, told);
        Runnable last = () -> {
            waiting.decrementAndGet();
            message.run();
        };
        if (isCommitted) {
            to.wire().warn(last, to == session && isOwn() ? () -> {} : message);
        } else {
            to.wire().between(last);
        }
    }

    private void broken(long redirect) {
        if (session.messageProtocol() > 2) {
            session.wire().push(new Reply.Push(List.of(BROKEN, Reply.integer(redirect))));
        }
    }

    /** RESP2 has messages only for clients that listen, as another one does that is told instead. */
    private void push(Session to, Reply stale) {
        if (to.messageProtocol() > 2) {
            to.wire().push(new Reply.Push(List.of(INVALIDATE, stale)));
        } else if (mode.redirect() != 0 && to.isListening()) {
            to.wire().push(new Reply.Push(List.of(MESSAGE, CHANNEL, stale)));
        }
    }
}
