package io.cairn.server.blocking;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.DbKey;
import io.cairn.engine.keyspace.KeyHash;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.keyspace.batch.Outcome;
import io.cairn.engine.rows.StorageException;
import io.cairn.server.command.BlockRequest;
import io.cairn.server.command.Command;
import io.cairn.server.command.Flag;
import io.cairn.server.command.Reply;
import io.cairn.server.session.Session;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The table of blocked clients by key, in order of arrival.
 *
 * <p>A client is added by the batch that found no data for it, while that batch holds the lock stripes of its keys. A
 * batch that changes one of the keys holds the same stripe, so no change can be missed between the check and the
 * registration.
 *
 * <p>Keys are identified by database number, not by namespace, so SWAPDB changes the keys that a blocked client sees.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Waiters {
    /** The reply to a blocked client when its node becomes a replica. */
    public static final Reply ROLE_CHANGED =
            Reply.error("UNBLOCKED force unblock from blocking operation, instance state changed (master -> replica?)");

    /** The reply to a client unblocked by CLIENT UNBLOCK ERROR. */
    public static final Reply UNBLOCKED_BY_CLIENT = Reply.error("UNBLOCKED client unblocked via CLIENT UNBLOCK");

    /** Checks whether a blocked client can still be served on this node. */
    @FunctionalInterface
    public interface Refusal {
        /**
         * Returns the error reply, or null if the client may keep waiting.
         *
         * @param isGone whether the key existed and has been deleted
         */
        @Nullable
        String why(Session session, byte[] key, boolean isGone);
    }

    /** Rechecks the permissions for a blocked command; returns the error reply, or null if it is still allowed. */
    @FunctionalInterface
    public interface Rights {
        @Nullable
        String refuse(Session session, byte[][] args);
    }

    private record Key(int db, ValueType type, byte[] bytes, int hash) {
        static Key of(int db, ValueType type, byte[] bytes) {
            return new Key(db, type, bytes, KeyHash.of(db, bytes) * 31 + type.ordinal());
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Key that && db == that.db && type == that.type && Arrays.equals(bytes, that.bytes);
        }

        @Override
        public int hashCode() {
            return hash;
        }
    }

    private static final ValueType[] TYPES = ValueType.values();

    private final Map<Key, ConcurrentSkipListMap<Long, Waiter>> byKey = new ConcurrentHashMap<>();
    private final AtomicInteger count = new AtomicInteger();
    private final AtomicInteger noticingLoss = new AtomicInteger();
    private final AtomicLong arrivals = new AtomicLong();
    private volatile Refusal refusal = (session, key, isGone) -> null;
    private volatile Rights rights = (session, args) -> null;

    /** Creates an empty table. */
    public Waiters() {}

    /** Whether no client is blocked. In that case, this check is the only cost to a write command. */
    public boolean none() {
        return count.get() == 0;
    }

    /** Blocks a client whose command found no data in {@code batch}, which holds the lock stripes of its keys. */
    Waiter add(CommandBatch batch, Session session, Command command, BlockRequest waiting) {
        Waiter waiter = register(session, command, waiting);
        batch.whenEnded(new Outcome() {
            @Override
            public void committed(long offset) {
                unblockIfUnservable(waiter); // the empty result is now final
            }

            @Override
            public void failed(StorageException failure) {
                waiter.refuse(Reply.error(String.valueOf(failure.getMessage()))); // a deletion may have failed
            }
        });
        return waiter;
    }

    /** Enters a client into the table under all its keys, and starts its wait. */
    Waiter register(Session session, Command command, BlockRequest waiting) {
        Waiter waiter = new Waiter(this, arrivals.incrementAndGet(), session, command, waiting);
        count.incrementAndGet();
        if (waiting.noticesLoss()) {
            noticingLoss.incrementAndGet();
        }
        for (byte[] key : waiting.keys()) {
            byKey.compute(Key.of(waiter.db(), waiting.type(), key), (k, known) -> {
                ConcurrentSkipListMap<Long, Waiter> queue = known == null ? new ConcurrentSkipListMap<>() : known;
                queue.put(waiter.number(), waiter);
                return queue;
            });
        }
        waiter.start();
        return waiter;
    }

    void remove(Waiter waiter) {
        for (byte[] key : waiter.waiting().keys()) {
            byKey.computeIfPresent(Key.of(waiter.db(), waiter.waiting().type(), key), (k, queue) -> {
                queue.remove(waiter.number());
                return queue.isEmpty() ? null : queue;
            });
        }
        if (waiter.waiting().noticesLoss()) {
            noticingLoss.decrementAndGet();
        }
        count.decrementAndGet();
    }

    /** Whether any client must be unblocked when its key is deleted or changes type. */
    boolean anyNoticesLoss() {
        return noticingLoss.get() > 0;
    }

    /** Whether any client is blocked on the key. */
    public boolean any(int db, byte[] key) {
        for (ValueType type : TYPES) {
            if (any(db, type, key)) {
                return true;
            }
        }
        return false;
    }

    /** Whether any client is blocked on the key for a value of the given type. */
    boolean any(int db, ValueType type, byte[] key) {
        return byKey.containsKey(Key.of(db, type, key));
    }

    /** Returns the first client after a sequence number that is blocked on the key for the given type, or null. */
    @Nullable
    Waiter next(int db, ValueType type, byte[] key, long after) {
        ConcurrentSkipListMap<Long, Waiter> queue = byKey.get(Key.of(db, type, key));
        Map.Entry<Long, Waiter> next = queue == null ? null : queue.higherEntry(after);
        return next == null ? null : next.getValue();
    }

    /** All keys that clients are blocked on. */
    public Set<DbKey> keys() {
        Set<DbKey> keys = new TreeSet<>((one, other) -> one.db() == other.db()
                ? Arrays.compareUnsigned(one.key(), other.key())
                : Integer.compare(one.db(), other.db()));
        byKey.keySet().forEach(key -> keys.add(new DbKey(key.db(), key.bytes())));
        return keys;
    }

    /** Number of keys whose deletion unblocks a client (XREADGROUP). */
    public long keysNoticingLoss() {
        return byKey.values().stream()
                .filter(queue -> queue.values().stream()
                        .anyMatch(waiter -> waiter.waiting().noticesLoss()))
                .count();
    }

    /** Sets the check that is applied when a client blocks, in {@link #recheck}, and when a key is deleted. */
    public void refusal(Refusal says) {
        refusal = says;
    }

    /** Sets the permission check that is applied before a blocked client is served. */
    public void rights(Rights says) {
        rights = says;
    }

    /** Returns the error reply if the client may no longer run its command, otherwise null. */
    @Nullable
    String refusesCall(Waiter waiter) {
        return rights.refuse(waiter.session(), waiter.args());
    }

    /** Returns the error reply for a client whose key was deleted, or null if the command's own error applies. */
    @Nullable
    String refusesGone(Waiter waiter, byte[] key) {
        return refusal.why(waiter.session(), key, true);
    }

    /** Unblocks, with an error, the clients that can no longer be served on this node. */
    public void recheck() {
        byKey.values().forEach(queue -> queue.values().forEach(this::unblockIfUnservable));
    }

    private void unblockIfUnservable(Waiter waiter) {
        String reason = refusal.why(waiter.session(), waiter.waiting().keys().get(0), false);
        if (reason != null) {
            waiter.refuse(Reply.error(reason));
        }
    }

    /**
     * Claims the clients whose commands write, so that they are neither served nor timed out. No batch may be in progress.
     *
     * @return the action that releases them, again while no batch is in progress; their keys must then be offered again
     */
    public Runnable holdConsumers() {
        return hold(waiter -> waiter.command().is(Flag.WRITE));
    }

    private Runnable hold(Predicate<Waiter> isHeld) {
        List<Waiter> held = all().stream()
                .filter(waiter -> isHeld.test(waiter)
                        && waiter.claim(waiter.waiting().keys().get(0)))
                .toList();
        return () -> held.forEach(Waiter::release);
    }

    private List<Waiter> all() {
        return byKey.values().stream()
                .flatMap(queue -> queue.values().stream())
                .distinct()
                .toList();
    }

    /**
     * Unblocks the clients when the node gets a primary. Those that follow redirects keep their connections, and continue
     * to wait if they read after READONLY. The others are disconnected. No batch may be in progress.
     *
     * @param redirect the error that names the primary, or null if no client can be redirected
     */
    public void roleChanged(@Nullable String redirect) {
        for (Waiter waiter : all()) {
            if (redirect == null || !waiter.session().followsRedirects()) {
                waiter.dismiss(ROLE_CHANGED);
            } else if (waiter.command().is(Flag.WRITE)
                    || !waiter.session().slots().isReadOnly()) {
                waiter.refuse(Reply.error(redirect));
            }
        }
    }

    /**
     * Like {@link #roleChanged}, while the new primary may still refuse to take over. It would send redirected clients back,
     * so they are held.
     *
     * @return the action that releases them, as for {@link #holdConsumers}
     */
    public Runnable roleMayChange() {
        all().stream()
                .filter(waiter -> !waiter.session().followsRedirects())
                .forEach(waiter -> waiter.dismiss(ROLE_CHANGED));
        return hold(waiter -> waiter.session().followsRedirects());
    }
}
