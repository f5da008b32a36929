package io.cairn.server.session;

import io.cairn.engine.keyspace.event.Watches;
import io.cairn.server.acl.Account;
import io.cairn.server.acl.Rights;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.Flag;
import io.cairn.server.command.Reply;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Client-side caching (CLIENT TRACKING): tracks the keys that a client may have cached and sends it invalidations.
 *
 * <p>A key is tracked before it is read, and a commit reports its keys before others can read them. A client that has
 * read an old value therefore gets an invalidation, always after the reply that contained the value. An invalidated key
 * is no longer tracked until it is read again. In {@link Mode#broadcast} mode no keys are tracked, and every change to
 * a key with a registered prefix is reported.
 *
 * <p>A commit reports its keys after all its commands have run. So that a read is not lost that followed the write, its
 * key stays tracked ({@link #hasRead}). The reply to a read that had blocked can be overtaken by later invalidations,
 * so it is followed by one of its own ({@link #answered}).
 *
 * <p>A writer is answered only after the invalidations have been sent, so a client that knows of the reply cannot find
 * the old value in a cache, which the connections of a pool share. A client gets the invalidations for its own writes
 * directly after the reply.
 *
 * <p>Tracking depends on the users as whom the client has turned it on or has read a key, also after it has logged in as
 * another. It ends with the connection if one of them {@linkplain #endIfRevoked loses the permission}. A broadcast names only the keys
 * that one of those users, or the current one, may read.
 *
 * <p>Committing threads call the methods that {@link Watches} declares, and other threads may read the fields that
 * CLIENT LIST shows.
 *
 * <p>A blocked client can receive extra invalidations, even with NOLOOP. If too many wait for one command, a null
 * invalidation replaces them.
 *
 * <p><i>Confined to the thread that runs the session's commands.</i>
 */
public final class Tracking implements Watches.Observer {
    /** Heap overhead of a tracked key, here and in the watch table, excluding its bytes. */
    private static final int KEY_BYTES = 300;

    /**
     * Maximum weight of the invalidations that wait for a command of the client, which may run for a long time. Each
     * weighs 1, and one more for each {@link #KEY_BYTES} of its names. The peak weight of the tracked keys is added, so
     * that one write can name all of them.
     */
    private static final int MAX_WAITING = 10_000;

    private static final Reply INVALIDATE = Reply.bulk("invalidate");
    private static final Reply MESSAGE = Reply.bulk("message");
    private static final Reply CHANNEL = Reply.bulk("__redis__:invalidate"); // for RESP2 clients
    private static final Reply BROKEN = Reply.bulk("tracking-redir-broken");

    /**
     * The options of CLIENT TRACKING.
     *
     * @param optIn track only the keys read after CLIENT CACHING YES
     * @param optOut track all keys except those read after CLIENT CACHING NO
     * @param noLoop do not report the client's own writes
     * @param redirect ID of the client that receives the invalidations instead, or 0
     * @param prefixes the key prefixes in broadcast mode
     */
    public record Mode(
            boolean broadcast, boolean optIn, boolean optOut, boolean noLoop, long redirect, List<byte[]> prefixes) {}

    private record DbKey(int db, ByteBuffer bytes) {}

    /** A tracked key. */
    private final class TrackedKey implements Watches.Watcher {
        private final DbKey key;
        private final Account reader = session.account();
        private volatile boolean wasReadAfterWrite; // in the batch that is about to commit

        TrackedKey(DbKey key) {
            this.key = key;
        }

        private Reply key() {
            return Reply.array(List.of(Reply.bulk(key.bytes().array())));
        }

        @Override
        public void modified() {
            boolean stays = wasReadAfterWrite;
            wasReadAfterWrite = false;
            if ((stays || forget(this)) && !isLoop()) {
                invalidate(key(), true);
            }
        }
    }

    private final Session session;
    private final Watches watches;
    private final LongFunction<@Nullable Session> sessions;
    private final LongSupplier max;
    private final Map<DbKey, TrackedKey> keys = new ConcurrentHashMap<>();
    private final Map<Account, TrackingGrant> grants = new ConcurrentHashMap<>();
    private final Set<Account> readers = new CopyOnWriteArraySet<>(); // spares other users a scan of the keys
    private final AtomicLong heapBytes = new AtomicLong();
    private final AtomicLong waiting = new AtomicLong();
    private final AtomicBoolean isNullQueued = new AtomicBoolean();
    private volatile long peakWeight;
    private volatile Mode mode;
    private volatile boolean isBroken;
    private volatile boolean isRevoked;
    private @Nullable Boolean caching; // the CLIENT CACHING setting for the next command
    private boolean isCachingNew; // CLIENT CACHING itself has not been answered yet
    private List<DbKey> blockedOn = List.of(); // the keys of a read that has blocked

    /**
     * Starts tracking.
     *
     * @param sessions looks up a client by ID
     * @param max maximum number of tracked keys; 0 means no limit
     */
    public Tracking(
            Session session, Watches watches, LongFunction<@Nullable Session> sessions, LongSupplier max, Mode mode) {
        this.max = max;
        this.session = session;
        this.watches = watches;
        this.sessions = sessions;
        this.mode = mode;
        watches.observe(this, mode.broadcast());
    }

    /** The tracking options. */
    public Mode mode() {
        return mode;
    }

    /** Changes the options; broadcast mode cannot be switched. */
    public void mode(Mode next) {
        mode = next;
        isBroken = false;
        waiting.set(0); // messages queued for the old redirect client may have been lost with it
        isNullQueued.set(false);
    }

    /** Makes tracking depend on the client's current user, who has just set the options. The session must have this object. */
    public void granted() {
        TrackingGrant grant = TrackingGrant.of(session.account(), mode.prefixes());
        grants.put(grant.user(), grant);
        if (grant.isRevoked()) { // the permissions have changed since admission
            revoke();
        }
    }

    /**
     * Disconnects the client if a user that has changed may no longer track what it has asked for; from any thread. A client
     * that merely received no more invalidations would keep stale data.
     */
    public void endIfRevoked(Account user) {
        TrackingGrant grant = grants.get(user);
        Rights limits = user.limits();
        if ((grant != null && grant.isRevoked()) || (limits != null && hasDeniedKey(user, limits))) {
            revoke();
        } else if (limits != null
                && (grant != null || readers.contains(user))
                && !mode.prefixes().stream().allMatch(limits::readsPrefix)) {
            invalidate(Reply.NULL, false); // The client may have cached keys that the broadcast omits from now on.
        }
    }

    private boolean hasDeniedKey(Account user, Rights limits) {
        return readers.contains(user)
                && keys.values().stream()
                        .anyMatch(each -> each.reader == user
                                && !limits.knowsKey(each.key.bytes().array()));
    }

    private void revoke() {
        isRevoked = true; // a redirect client must receive nothing while the connection closes
        session.expel();
    }

    /** Whether the redirect client has disconnected. */
    public boolean isBroken() {
        return isBroken;
    }

    /** The CLIENT CACHING setting for the next command, or null. */
    public @Nullable Boolean caching() {
        return caching;
    }

    /** Sets whether the keys that the next command reads are tracked. */
    public void caching(boolean next) {
        caching = next;
        isCachingNew = !session.transaction().isOpen();
    }

    /** Number of tracked keys. */
    public int count() {
        return keys.size();
    }

    long heapBytes() {
        return heapBytes.get()
                + mode.prefixes().stream()
                        .mapToLong(prefix -> KEY_BYTES + prefix.length)
                        .sum();
    }

    /** Stops tracking. */
    void end() {
        watches.ignore(this);
        keys.values().forEach(this::forget);
    }

    // ---- the client's commands

    /** Tracks the keys that a command is about to read. Above the limit, some keys are invalidated. */
    public void reads(Command command, Call call) {
        if (!mayCache(command)) {
            return;
        }
        Account reader = session.account();
        boolean isBroadcast = mode.broadcast();
        if (isBroadcast) {
            readers.add(reader);
        }
        if (!isBroadcast || reader.limits() != null) {
            command.eachKey(call.db(), call.args(), (key, db) -> {
                // A broadcast omits a key that the user may only write, although EXISTS and TYPE report on it.
                if (!isBroadcast || !reader.readsKey(key)) {
                    track(new DbKey(db, ByteBuffer.wrap(key)));
                }
            });
            enforceLimit();
        }
    }

    /** Is called after a command has run, before its batch commits. */
    public void hasRead(Command command, Call call) {
        if (!mayCache(command)) {
            return;
        }
        List<DbKey> read = new ArrayList<>(1);
        command.eachKey(call.db(), call.args(), (key, db) -> read.add(new DbKey(db, ByteBuffer.wrap(key))));
        if (call.waiting() != null) {
            blockedOn = read;
        }
        for (DbKey key : read) {
            TrackedKey tracked = call.batch().isTouched(key.db(), key.bytes().array()) ? keys.get(key) : null;
            if (tracked != null) {
                tracked.wasReadAfterWrite = true;
            }
        }
    }

    /** Whether the client may cache the reply. A script's keys are tracked by the commands that read them. */
    private boolean mayCache(Command command) {
        Mode now = mode;
        boolean isTracked = now.optIn() ? Boolean.TRUE.equals(caching) : !now.optOut() || caching == null;
        return isTracked && command.is(Flag.READONLY) && !command.is(Flag.RUNS_SCRIPT);
    }

    /** Is called after the reply to each request, also to one that was refused. That uses up CLIENT CACHING. */
    public void answered(Reply reply) {
        if (!isCachingNew && !session.transaction().isOpen()) {
            caching = null;
        }
        isCachingNew = false;
        List<DbKey> woken = blockedOn;
        blockedOn = List.of();
        if (woken.isEmpty() || reply instanceof Reply.NullArray || reply instanceof Reply.Error) {
            return;
        }
        for (DbKey key : woken) {
            byte[] name = key.bytes().array();
            if (!mode.broadcast()) {
                track(key);
            }
            if (!mode.broadcast() || mode.prefixes().stream().anyMatch(prefix -> begins(name, prefix))) {
                invalidate(Reply.array(List.of(Reply.bulk(name))), false);
            }
        }
        enforceLimit();
    }

    /** Invalidates tracked keys until their number is within the limit; from any thread. */
    void enforceLimit() {
        long limit = max.getAsLong();
        for (Iterator<TrackedKey> all = keys.values().iterator(); limit > 0 && keys.size() > limit && all.hasNext(); ) {
            TrackedKey one = all.next();
            if (forget(one)) {
                invalidate(one.key(), false);
            }
        }
    }

    /** Whether a write command may change a key that this client tracks, as far as is known before execution. */
    public boolean mayChangeOwn(CommandTable.Entry entry, int db, byte[][] args) {
        boolean[] any = {!entry.is(Flag.WRITE) || !entry.locks()};
        entry.command().eachKey(db, args, (key, of) -> any[0] |= keys.containsKey(new DbKey(of, ByteBuffer.wrap(key))));
        return any[0];
    }

    private void track(DbKey named) {
        byte[] key = named.bytes().array();
        TrackedKey noted = new TrackedKey(named);
        readers.add(noted.reader);
        if (keys.putIfAbsent(named, noted) == null) {
            long weight = heapBytes.addAndGet(KEY_BYTES + key.length) / KEY_BYTES;
            if (weight > peakWeight) {
                peakWeight = weight;
            }
            watches.add(named.db(), key, noted);
            if (!keys.containsKey(named)) { // another thread has enforced the limit before the watcher was added
                watches.remove(named.db(), key, noted);
            }
        }
    }

    private boolean forget(TrackedKey noted) {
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

    // ---- invalidation

    @Override
    public void modified(List<byte[]> changed) {
        if (isLoop()) {
            return;
        }
        for (byte[] prefix : mode.prefixes()) {
            List<Reply> stale = changed.stream()
                    .filter(key -> begins(key, prefix) && isReadable(key))
                    .sorted(Arrays::compareUnsigned)
                    .map(Reply::bulk)
                    .toList();
            if (!stale.isEmpty()) {
                invalidate(Reply.array(stale), true);
            }
        }
    }

    private boolean isReadable(byte[] key) {
        return session.account().readsKey(key)
                || Stream.concat(grants.keySet().stream(), readers.stream()).anyMatch(user -> user.readsKey(key));
    }

    private static boolean begins(byte[] key, byte[] prefix) {
        return key.length >= prefix.length && Arrays.equals(key, 0, prefix.length, prefix, 0, prefix.length);
    }

    @Override
    public void flushed() {
        keys.values().forEach(this::forget);
        invalidate(Reply.NULL, true);
    }

    /**
     * Sends an invalidation after the client's command in progress, which may have read the key. For a change that is
     * being committed, it is also sent immediately.
     */
    private void invalidate(Reply stale, boolean isCommitted) {
        if (isRevoked) {
            return;
        }
        long weight = weight(stale);
        boolean overflows = waiting.getAndAdd(weight) + 1 >= MAX_WAITING + peakWeight;
        if (overflows && isNullQueued.getAndSet(true)) {
            waiting.addAndGet(-weight);
            return; // a queued message invalidates everything
        }
        long id = mode.redirect();
        Session redirected = id == 0 ? session : sessions.apply(id);
        isBroken = redirected == null;
        Session to = redirected == null ? session : redirected;
        Reply told = overflows ? Reply.NULL : stale;
        Runnable message = redirected == null ? () -> broken(id) : () -> push(to, told);
        Runnable last = () -> {
            waiting.addAndGet(-weight);
            if (overflows) {
                isNullQueued.set(false);
            }
            message.run();
        };
        if (isCommitted) {
            to.wire().warn(last, to == session && isOwn() ? () -> {} : message);
        } else {
            to.wire().between(last);
        }
    }

    private static long weight(Reply stale) {
        long bytes = 0;
        for (Reply name : stale instanceof Reply.Array names ? names.items() : List.<Reply>of()) {
            bytes += name instanceof Reply.Bulk bulk ? bulk.to() - bulk.from() : 0;
        }
        return 1 + bytes / KEY_BYTES;
    }

    private void broken(long redirect) {
        if (session.messageProtocol() > 2) {
            session.wire().push(new Reply.Push(List.of(BROKEN, Reply.integer(redirect))));
        }
    }

    /** RESP2 can deliver an invalidation only to a redirect client in subscribed mode. */
    private void push(Session to, Reply stale) {
        if (to.messageProtocol() > 2) {
            to.wire().push(new Reply.Push(List.of(INVALIDATE, stale)));
        } else if (mode.redirect() != 0 && to.isListening()) {
            to.wire().push(new Reply.Push(List.of(MESSAGE, CHANNEL, stale)));
        }
    }
}
