package io.cairn.engine.keyspace.batch;

import io.cairn.engine.keyspace.KeyHash;
import io.cairn.engine.keyspace.state.SystemRows;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.NewerRows;
import io.cairn.engine.rows.RowChanges;
import io.cairn.engine.rows.RowCursor;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The order and the counts of the keys in a {@link MetaOverlay}, for commands that iterate, count or sample keys. Each
 * use brings it up to date with the entries that changed since the previous one, so a script that alternates between
 * such commands and writes takes linear time, and other batches pay nothing.
 *
 * <p>The predicates that select keys are tested on one key per namespace and database.
 *
 * <p><i>Confined to the owning batch's thread.</i>
 */
final class MetaIndex implements NewerRows {
    /** The most random draws that may hit keys deleted by this batch before the search stops. */
    private static final int DRAWS_MAX = 100;

    /** The entries of one namespace and database. */
    private static final class Group {
        final MetaOverlay.Entry first;
        final List<Node> created = new ArrayList<>(0);
        long existing;
        long addedKeys;
        long addedExpires;

        Group(MetaOverlay.Entry first) {
            this.first = first;
        }
    }

    /** An entry as it is indexed. */
    private final class Node implements Runnable {
        final MetaOverlay.Entry entry;
        final Group group;
        int existing;
        int addedKeys;
        int addedExpires;
        int createdAt; // the index in the group's list, if the batch has created the key

        @Nullable
        Node nextOutdated;

        Node(MetaOverlay.Entry entry, Group group) {
            this.entry = entry;
            this.group = group;
        }

        /** Notes that the entry has changed. It allocates nothing, because a rollback calls it too. */
        @Override
        public void run() {
            nextOutdated = outdated;
            outdated = this;
        }
    }

    private final MetaOverlay metas;
    private Map<Long, Group> groups = Map.of();
    private final NavigableMap<byte[], byte[]> live = new TreeMap<>(Arrays::compareUnsigned); // written keys that exist
    private int indexed; // the number of entries that have a node
    private @Nullable Node outdated;

    MetaIndex(MetaOverlay metas) {
        this.metas = metas;
    }

    void clear() {
        if (indexed > 0) {
            groups = Map.of();
            live.clear();
            indexed = 0;
            outdated = null;
        }
    }

    private void refresh() {
        int known = indexed;
        boolean isComplete = false;
        try {
            indexed = metas.size();
            for (Node node = outdated; node != null; node = node.nextOutdated) {
                update(node);
            }
            outdated = null;
            if (known == 0 && indexed > 0) {
                groups = new HashMap<>();
            }
            for (int i = known; i < indexed; i++) {
                MetaOverlay.Entry entry = metas.entry(i);
                long id = (long) entry.namespace << Integer.SIZE | entry.db;
                update(new Node(entry, groups.computeIfAbsent(id, absent -> new Group(entry))));
            }
            isComplete = true;
        } finally {
            if (!isComplete) { // out of memory: the next use starts over
                for (int i = 0; i < metas.size(); i++) {
                    metas.entry(i).onChange(null);
                }
                clear();
            }
        }
    }

    private void update(Node node) {
        MetaOverlay.Entry entry = node.entry;
        Group group = node.group;
        int existing = entry.row == null ? 0 : 1;
        if (node.addedKeys <= 0 && entry.addedKeys() > 0) {
            node.createdAt = group.created.size();
            group.created.add(node);
        } else if (node.addedKeys > 0 && entry.addedKeys() <= 0) {
            Node last = group.created.remove(group.created.size() - 1);
            if (last != node) {
                last.createdAt = node.createdAt;
                group.created.set(node.createdAt, last);
            }
        }
        group.existing += existing - node.existing;
        group.addedKeys += entry.addedKeys() - node.addedKeys;
        group.addedExpires += entry.addedExpires() - node.addedExpires;
        node.existing = existing;
        node.addedKeys = entry.addedKeys();
        node.addedExpires = entry.addedExpires();
        byte[] key = SystemRows.meta(entry.namespace, entry.key);
        // A key that was renamed away and back has its original row, but a gap may cover that in the store.
        if (entry.row != null && (entry.changed() || entry.touched())) {
            live.put(key, entry.row);
        } else {
            live.remove(key);
        }
        entry.onChange(node);
    }

    // ---- order

    @Override
    public List<RowCursor> cursors(byte[] from, byte @Nullable [] to, boolean mayWait) {
        refresh();
        return MapCursor.within(live, from, to);
    }

    @Override
    public byte @Nullable [] find(byte[] metaKey) {
        MetaOverlay.Entry entry = entry(metaKey);
        if (entry == null || !entry.changed()) {
            return null;
        }
        return entry.row == null ? RowChanges.DELETED : entry.row;
    }

    private MetaOverlay.@Nullable Entry entry(byte[] metaKey) {
        int namespace = MetaKey.namespace(metaKey);
        byte[] key = MetaKey.name(metaKey);
        return metas.find(KeyHash.of(namespace, key), namespace, key);
    }

    /** Whether the batch has loaded no key for writing. */
    boolean isEmpty() {
        return metas.size() == 0;
    }

    // ---- counts

    /** Returns the net number of added keys among those that {@code counts} accepts. */
    long addedKeys(Predicate<MetaOverlay.Entry> counts) {
        return sum(counts, group -> group.addedKeys);
    }

    /** As {@link #addedKeys}, for the keys that have an expiry time. */
    long addedExpires(Predicate<MetaOverlay.Entry> counts) {
        return sum(counts, group -> group.addedExpires);
    }

    private long sum(Predicate<MetaOverlay.Entry> counts, ToLongFunction<Group> count) {
        refresh();
        long sum = 0;
        for (Group group : groups.values()) {
            sum += counts.test(group.first) ? count.applyAsLong(group) : 0;
        }
        return sum;
    }

    /** Visits one entry of each namespace and database in which some loaded key exists. */
    void visitInUse(Consumer<MetaOverlay.Entry> visitor) {
        refresh();
        for (Group group : groups.values()) {
            if (group.existing > 0) {
                visitor.accept(group.first);
            }
        }
    }

    // ---- sampling

    /**
     * Draws a random meta row from the keys as the batch sees them. Returns null if the draw has found no key.
     *
     * @param counts selects the eligible keys
     * @param stored the number of eligible keys in the store
     * @param draw draws one of the stored keys
     */
    RowCursor.@Nullable Pick random(
            Predicate<MetaOverlay.Entry> counts,
            long stored,
            RandomGenerator random,
            Supplier<RowCursor.@Nullable Pick> draw) {
        long created = sum(counts, group -> group.created.size());
        for (int draws = 0; draws < DRAWS_MAX && stored + created > 0; draws++) {
            long drawn = random.nextLong(stored + created);
            if (drawn >= stored) {
                return pick(created(counts, drawn - stored));
            }
            RowCursor.Pick pick = draw.get();
            if (pick == null) {
                return null; // The count may be too high, and a draw from an empty store is slow.
            }
            MetaOverlay.Entry own = entry(pick.key());
            if (own == null) {
                return pick;
            }
            if (own.row != null) {
                return pick(own);
            }
        }
        return null;
    }

    private MetaOverlay.Entry created(Predicate<MetaOverlay.Entry> counts, long index) {
        long left = index;
        for (Group group : groups.values()) {
            int size = counts.test(group.first) ? group.created.size() : 0;
            if (left < size) {
                return group.created.get((int) left).entry;
            }
            left -= size;
        }
        throw new IllegalStateException("the batch has created fewer than " + (index + 1) + " keys");
    }

    private static RowCursor.Pick pick(MetaOverlay.Entry entry) {
        return new RowCursor.Pick(1, SystemRows.meta(entry.namespace, entry.key), Objects.requireNonNull(entry.row));
    }
}
