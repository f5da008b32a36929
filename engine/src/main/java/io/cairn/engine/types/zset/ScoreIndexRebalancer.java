package io.cairn.engine.types.zset;

import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.types.element.ElementRows;
import io.cairn.engine.types.zset.ScoreNode.Entry;
import java.util.ArrayList;
import java.util.List;

/**
 * Rebalances one segment of a {@link ScoreIndex} and the nodes above it.
 *
 * <p>It descends to the segment and works back up, splitting whatever is too large and merging whatever is small with a
 * sibling. Only the root may stay small. When the root overflows, its entries move into new nodes and the tree gains a
 * level.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
final class ScoreIndexRebalancer {
    private final CommandBatch batch;
    private final SortedSetMeta ends;
    private final long version;
    private long next;

    ScoreIndexRebalancer(CommandBatch batch, SortedSetMeta ends, long version) {
        this.batch = batch;
        this.ends = ends;
        this.version = version;
    }

    /** Rebalances the path from the root to the segment that contains a SCORES key. */
    void at(byte[] key) {
        ScoreNode root = ScoreIndex.node(batch, version, ScoreIndex.ROOT);
        next = root.next();
        List<Entry> entries = root.list();
        boolean changed = rebalance(root.level(), entries, key, ElementRows.NOTHING, ElementRows.NOTHING);
        if (changed || next != root.next()) {
            writeRoot(root.level(), entries);
        }
    }

    private void writeRoot(int level, List<Entry> entries) {
        if (entries.size() > ScoreNode.ENTRIES_MAX) {
            List<Entry> above = new ArrayList<>();
            for (List<Entry> part : ScoreIndex.parts(entries)) {
                above.add(write(level, next++, part));
            }
            writeRoot(level + 1, above);
        } else if (level > 0 && entries.size() == 1) {
            long only = entries.get(0).child();
            ScoreNode child = ScoreIndex.node(batch, version, only);
            batch.rows().delete(Family.SCORES, ScoreIndex.key(version, only));
            writeRoot(child.level(), child.list());
        } else {
            batch.rows()
                    .put(Family.SCORES, ScoreIndex.key(version, ScoreIndex.ROOT), ScoreNode.row(level, next, entries));
        }
    }

    /**
     * Rebalances the entry of a node that contains {@code key}, and its subtree.
     *
     * @param start the start of the node, empty for the root
     * @param end the start of the next node, empty if there is none
     * @return whether the entries changed
     */
    private boolean rebalance(int level, List<Entry> entries, byte[] key, byte[] start, byte[] end) {
        int at = entryOf(entries, key);
        Entry entry = entries.get(at);
        byte[] from = at == 0 ? start : entry.start();
        byte[] to = at + 1 < entries.size() ? entries.get(at + 1).start() : end;
        if (level == 0) {
            return rebalanceSegment(entries, at, from, to);
        }
        ScoreNode child = ScoreIndex.node(batch, version, entry.child());
        List<Entry> below = child.list();
        if (!rebalance(level - 1, below, key, from, to)) {
            return false;
        }
        return rebalanceNode(level - 1, entries, at, below);
    }

    private static int entryOf(List<Entry> entries, byte[] key) {
        int at = entries.size() - 1;
        while (at > 0 && isAfter(entries.get(at).start(), key)) {
            at--;
        }
        return at;
    }

    private static boolean isAfter(byte[] start, byte[] key) {
        return java.util.Arrays.compareUnsigned(start, 0, start.length, key, Long.BYTES, key.length) > 0;
    }

    // ---- segments

    private boolean rebalanceSegment(List<Entry> entries, int at, byte[] from, byte[] to) {
        long count = entries.get(at).count();
        if (count > ScoreIndex.SEGMENT_MAX) {
            List<Entry> chunks = split(entries.get(at), from, to);
            entries.remove(at);
            entries.addAll(at, chunks);
            return true;
        }
        if (at + 1 < entries.size() && fits(count, entries.get(at + 1).count())) {
            join(entries, at);
            return true;
        }
        if (at > 0 && fits(count, entries.get(at - 1).count())) {
            join(entries, at - 1);
            return true;
        }
        return count == 0; // the only segment of its leaf
    }

    private static boolean fits(long count, long other) {
        return count == 0 || count + other <= ScoreIndex.SEGMENT_MADE;
    }

    /** Merges a leaf entry with the next one. */
    private static void join(List<Entry> entries, int at) {
        Entry one = entries.get(at);
        Entry other = entries.remove(at + 1);
        entries.set(at, new Entry(one.start(), one.count() + other.count(), 0));
    }

    /** Splits a segment. The scan is amortized over the insertions that made the segment grow. */
    private List<Entry> split(Entry segment, byte[] from, byte[] to) {
        List<Entry> chunks = new ArrayList<>();
        byte[] start = segment.start();
        byte[] upper = to.length == 0 ? ends.to() : ScoreIndex.from(ends, version, to);
        long left = segment.count();
        try (RowCursor members = batch.rows().cursor(Family.SCORES, ScoreIndex.from(ends, version, from), upper)) {
            members.seekToFirst();
            while (left > ScoreIndex.SEGMENT_MAX) {
                byte[] before = ElementRows.NOTHING;
                for (int i = 0; i < ScoreIndex.SEGMENT_MADE && members.valid(); i++) {
                    if (i + 1 == ScoreIndex.SEGMENT_MADE) {
                        before = members.key();
                    }
                    members.next();
                }
                if (!members.valid()) {
                    throw new StorageException("sorted set of version " + version + " has fewer members than counted");
                }
                chunks.add(new Entry(start, ScoreIndex.SEGMENT_MADE, 0));
                start = ScoreNode.startBetween(before, members.key());
                left -= ScoreIndex.SEGMENT_MADE;
            }
        }
        chunks.add(new Entry(start, left, 0));
        return chunks;
    }

    // ---- nodes

    /** Writes an entry's child node, split if it is too large or merged with a sibling if it is small. */
    private boolean rebalanceNode(int level, List<Entry> entries, int at, List<Entry> below) {
        Entry entry = entries.get(at);
        List<Entry> whole = new ArrayList<>(below);
        whole.set(0, below.get(0).startingAt(entry.start()));
        if (below.size() > ScoreNode.ENTRIES_MAX) {
            List<Entry> made = new ArrayList<>();
            for (List<Entry> part : ScoreIndex.parts(whole)) {
                made.add(write(level, made.isEmpty() ? entry.child() : next++, part));
            }
            entries.remove(at);
            entries.addAll(at, made);
            return true;
        }
        if (entry.count() == 0 && entries.size() > 1) {
            drop(level, entries, at, below);
            return true;
        }
        if (below.size() < ScoreIndex.NODE_SMALL) {
            int other = at + 1 < entries.size() ? at + 1 : at - 1;
            if (other >= 0 && joinNodes(level, entries, at, other, whole)) {
                return true;
            }
        }
        write(level, entry.child(), whole);
        return entry.count() == 0; // the parent may then be empty too
    }

    /**
     * Removes an empty node. The previous sibling, or else the next one, takes over its key range.
     *
     * @param below the node's current entries; its stored row may still refer to nodes that were just deleted
     */
    private void drop(int level, List<Entry> entries, int at, List<Entry> below) {
        Entry gone = entries.remove(at);
        for (int i = 0; level > 0 && i < below.size(); i++) {
            deleteAll(below.get(i).child());
        }
        delete(gone.child());
        if (at == 0) {
            entries.set(0, entries.get(0).startingAt(gone.start()));
        }
    }

    private boolean joinNodes(int level, List<Entry> entries, int at, int other, List<Entry> whole) {
        Entry neighbour = entries.get(other);
        ScoreNode node = ScoreIndex.node(batch, version, neighbour.child());
        if (whole.size() + node.entries() > ScoreIndex.NODE_MADE) {
            return false;
        }
        List<Entry> added = node.list();
        added.set(0, added.get(0).startingAt(neighbour.start()));
        List<Entry> both = new ArrayList<>(other < at ? added : whole);
        both.addAll(other < at ? whole : added);
        int first = Math.min(at, other);
        delete(entries.remove(first + 1).child());
        entries.set(first, write(level, entries.get(first).child(), both));
        return true;
    }

    /** Deletes a subtree. A node without members may still have an empty child. */
    private void deleteAll(long number) {
        ScoreNode node = ScoreIndex.node(batch, version, number);
        for (int i = 0; !node.isLeaf() && i < node.entries(); i++) {
            deleteAll(node.child(i));
        }
        delete(number);
    }

    private void delete(long number) {
        batch.rows().delete(Family.SCORES, ScoreIndex.key(version, number));
    }

    private Entry write(int level, long number, List<Entry> part) {
        return ScoreIndex.write(version, (key, row) -> batch.rows().put(Family.SCORES, key, row), level, number, part);
    }
}
