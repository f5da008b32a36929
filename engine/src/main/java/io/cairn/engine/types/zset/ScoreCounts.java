package io.cairn.engine.types.zset;

import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.StorageException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A node of a {@link ScoreIndex} whose counts a batch updates. It refers to the children that have been visited, so the
 * batch looks up and copies each node once, and later commands only adjust the counts in place.
 *
 * <p>It is valid until a node's row is replaced or a change is rolled back.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
final class ScoreCounts {
    /** An added ({@code by} is 1) or removed (-1) member, identified by its SCORES key. */
    record Change(byte[] key, int by) {}

    private final CommandBatch batch;
    private final long version;
    private final long number;
    private final byte[] key;
    private final @Nullable ScoreCounts[] children;
    private ScoreNode node;
    private boolean isWritable;

    // The entry of the last change, and whether the change before had it too, as at the ends of a queue.
    private int lastEntry;
    private boolean isSequential;

    /** Reads the root of a set's index. */
    ScoreCounts(CommandBatch batch, long version) {
        this(batch, version, ScoreIndex.ROOT);
    }

    private ScoreCounts(CommandBatch batch, long version, long number) {
        this.batch = batch;
        this.version = version;
        this.number = number;
        this.key = ScoreIndex.key(version, number);
        this.node = ScoreIndex.node(batch, version, number, key);
        this.children = new ScoreCounts[node.isLeaf() ? 0 : node.entries()];
    }

    /**
     * Updates the counts from the root down, after the members' rows have been changed.
     *
     * @return one key of each segment that is now oversized or undersized
     */
    List<byte[]> apply(List<Change> changes) {
        if (changes.size() > 1) {
            changes.sort((one, other) -> Arrays.compareUnsigned(one.key(), other.key()));
        }
        List<byte[]> unbalanced = new ArrayList<>();
        apply(changes, 0, changes.size(), unbalanced);
        return unbalanced;
    }

    /** Applies the sorted changes from index {@code from} to {@code to} (exclusive) to this subtree. */
    private void apply(List<Change> changes, int from, int to, List<byte[]> unbalanced) {
        for (int first = from, end; first < to; first = end) {
            Change change = changes.get(first);
            int entry = entryOf(change.key());
            long by = change.by();
            for (end = first + 1;
                    end < to && node.startsAfter(entry + 1, changes.get(end).key());
                    end++) {
                by += changes.get(end).by();
            }
            long count = node.count(entry) + by;
            if (count < 0) {
                throw new StorageException("sorted set of version " + version + " has inconsistent index counts");
            }
            if (by != 0) {
                raise(entry, by);
            }
            if (!node.isLeaf()) {
                child(entry).apply(changes, first, end, unbalanced);
            } else if (by > 0 ? count > ScoreIndex.SEGMENT_MAX : by < 0 && isSmall(entry, count)) {
                unbalanced.add(change.key());
            }
        }
    }

    private int entryOf(byte[] member) {
        if (isSequential
                && node.startsAfter(lastEntry + 1, member)
                && (lastEntry == 0 || !node.startsAfter(lastEntry, member))) {
            return lastEntry;
        }
        int entry = node.entryOf(member);
        isSequential = entry == lastEntry;
        lastEntry = entry;
        return entry;
    }

    private void raise(int entry, long by) {
        if (!isWritable) {
            node = new ScoreNode(batch.rows().writable(Family.SCORES, key, node.row()));
            isWritable = true;
        }
        batch.rows().edit(node.row(), new ScoreNode.Raise(entry, by));
    }

    private ScoreCounts child(int entry) {
        ScoreCounts child = children[entry];
        if (child == null) {
            child = new ScoreCounts(batch, version, node.child(entry));
            children[entry] = child;
        }
        return child;
    }

    /** Returns whether a segment that has shrunk should be merged with a neighbour. */
    private boolean isSmall(int entry, long count) {
        if (node.entries() == 1) {
            return count == 0 && number != ScoreIndex.ROOT;
        }
        return count == 0
                || (entry > 0 && count + node.count(entry - 1) <= ScoreIndex.SEGMENT_MADE)
                || (entry + 1 < node.entries() && count + node.count(entry + 1) <= ScoreIndex.SEGMENT_MADE);
    }
}
