package io.cairn.server.blocking;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.CommandBatch;
import io.cairn.engine.keyspace.DbKey;
import io.cairn.engine.keyspace.KeyHash;
import io.cairn.engine.keyspace.Outcome;
import io.cairn.engine.rows.StorageException;
import io.cairn.server.command.BlockRequest;
import io.cairn.server.command.Command;
import io.cairn.server.command.Reply;
import io.cairn.server.session.Session;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Which clients wait for which keys, in order of arrival.
 *
 * <p>A client is added by the batch that found nothing for it, while the batch holds the stripes of its keys. A batch that changes
 * one of them holds the same stripe. So no change slips between the look and the waiting.
 *
 * <p>Keys are known by the number of their database, not by its namespace: SWAPDB brings other keys to a client that waits.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Waiters {
    /** What a waiting client is told when its node becomes a replica. */
    public static final Reply ROLE_CHANGED =
            Reply.error("UNBLOCKED force unblock from blocking operation, instance state changed (master -> replica?)");

    /** What a client is told that another lets go with an error. */
    public static final Reply UNBLOCKED_BY_CLIENT = Reply.error("UNBLOCKED client unblocked via CLIENT UNBLOCK");

    /** Says, as an error, why a client waits for a key in vain. */
    @FunctionalInterface
    public interface Refusal {
        /**
         * The error, or null if the client may wait.
         *
         * @param isGone whether there was something at the key, and is nothing now
         */
        @Nullable
        String why(Session session, byte[] key, boolean isGone);
    }

    /** Says, as an error, why the call that a client waits with may not be made any more; null if it may. */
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

    /** Nobody waits. */
    public Waiters() {}

    /** Whether nobody waits: all that a command costs that changes something then. */
    public boolean none() {
        return count.get() == 0;
    }

    /** Number of clients that wait. */
    public int size() {
        return count.get();
    }

    /**
     * Has a client wait after its command found nothing in {@code batch}, which holds the stripes of its keys.
     */
    Waiter add(CommandBatch batch, Session session, Command command, BlockRequest waiting) {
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
        batch.whenEnded(new Outcome() {
            @Override
            public void committed(long offset) {
                refuseInVain(waiter); // nothing was found, and that stands
            }

            @Override
            public void failed(StorageException failure) {
                waiter.refuse(
                        Reply.error(String.valueOf(failure.getMessage()))); // it may have been a removal that failed
            }
        });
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

    /** Whether somebody is to be told when a key is gone or of another type. */
    boolean anyNoticesLoss() {
        return noticingLoss.get() > 0;
    }

    /** Whether somebody waits for a value of any type at the key. */
    public boolean any(int db, byte[] key) {
        for (ValueType type : TYPES) {
            if (any(db, type, key)) {
                return true;
            }
        }
        return false;
    }

    /** Whether somebody waits for a value of that type at the key. */
    boolean any(int db, ValueType type, byte[] key) {
        return byKey.containsKey(Key.of(db, type, key));
    }

    /** The client that waits for a value of that type at the key and came next after a number, or null. */
    @Nullable
    Waiter next(int db, ValueType type, byte[] key, long after) {
        ConcurrentSkipListMap<Long, Waiter> queue = byKey.get(Key.of(db, type, key));
        Map.Entry<Long, Waiter> next = queue == null ? null : queue.higherEntry(after);
        return next == null ? null : next.getValue();
    }

    /** All keys that somebody waits for. */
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

    /** Sets what says that a client waits in vain; asked of each that begins to wait, in {@link #lookAgain}, and when a key is gone. */
    public void refusal(Refusal says) {
        refusal = says;
    }

    /** Sets who is asked whether a client that is woken may still make its call. */
    public void rights(Rights says) {
        rights = says;
    }

    /** Why a client that is woken gets nothing, as an error; null if it does. */
    @Nullable
    String refusesCall(Waiter waiter) {
        return rights.refuse(waiter.session(), waiter.args());
    }

    /** Why a client waits in vain for what was at the key, as an error; null if only the key's being gone tells. */
    @Nullable
    String refusesGone(Waiter waiter, byte[] key) {
        return refusal.why(waiter.session(), key, true);
    }

    /** Ends the waiting of clients that do so in vain by now. */
    public void lookAgain() {
        byKey.values().forEach(queue -> queue.values().forEach(this::refuseInVain));
    }

    private void refuseInVain(Waiter waiter) {
        String reason = refusal.why(waiter.session(), waiter.waiting().keys().get(0), false);
        if (reason != null) {
            waiter.refuse(Reply.error(reason));
        }
    }

    /** Ends all waiting, and the connections: the node becomes a replica. Only while no batch is under way. */
    public void roleChanged() {
        byKey.values().forEach(queue -> queue.values().forEach(waiter -> waiter.dismiss(ROLE_CHANGED)));
    }
}
