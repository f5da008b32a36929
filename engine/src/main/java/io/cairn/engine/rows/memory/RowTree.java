package io.cairn.engine.rows.memory;

import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The rows of a {@link Partition} in key order, as a B+ tree.
 *
 * <p>Every key that is passed in must belong to the partition or be empty. Each operation holds the tree's monitor for
 * one descent, so no thread waits long. A full node is split on the way down, and a small one is merged with a sibling
 * on the way back up.
 *
 * <p>Supports one writer at a time and any number of readers. <i>Thread-safe.</i>
 */
final class RowTree {
    /** The lowest key. */
    static final byte[] FIRST = new byte[0];

    private static final int SMALL = TreeNode.CAPACITY / 4;
    private static final int MERGED_MAX = TreeNode.CAPACITY * 3 / 4;

    private static final @Nullable Object[] NO_ENTRIES = {};

    private final int prefixBytes;
    private TreeNode root;
    private long size;

    /** The leaf of the last change, and whether the change before went there too, as at the ends of a queue. */
    private @Nullable TreeNode lastLeaf;

    private boolean isSequential;

    /** Creates a tree for keys whose first {@code prefixBytes} bytes, padded with zeros, are equal. */
    RowTree(int prefixBytes) {
        this.prefixBytes = prefixBytes;
        this.root = new TreeNode(true, FIRST, null, prefixBytes, TreeNode.GROUP);
    }

    // ---- readers

    synchronized long size() {
        return size;
    }

    /** Returns a key's value, or null. */
    synchronized @Nullable Object get(byte[] key) {
        TreeNode leaf = leafOf(key);
        int entry = leaf.search(key);
        return entry < 0 ? null : leaf.value(entry);
    }

    private TreeNode leafOf(byte[] key) {
        TreeNode node = root;
        while (!node.isLeaf) {
            node = node.child(node.entryOf(key));
        }
        return node;
    }

    /** Returns the leaf that covers the keys just below {@code key}, or the last leaf if that is null. */
    private TreeNode leafBelow(byte @Nullable [] key) {
        TreeNode node = root;
        while (!node.isLeaf) {
            node = node.child((key == null ? node.size : node.below(key)) - 1);
        }
        return node;
    }

    /** Starts a scan of the keys from {@code from} (inclusive) to {@code to} (exclusive; null for no upper bound). */
    Scan scan(byte[] from, byte @Nullable [] to, boolean upwards) {
        return new Scan(from, to, upwards);
    }

    /**
     * An iterator that copies the entries of one leaf at a time. It returns each entry that exists throughout the scan
     * once and in order, and may or may not reflect concurrent changes. Confined to the calling thread.
     */
    final class Scan {
        private final boolean upwards;

        // The range that has not been copied yet.
        private byte[] from;
        private byte @Nullable [] to;
        private boolean isExhausted;

        private @Nullable Object[] entries = NO_ENTRIES;
        private int at;

        private Scan(byte[] from, byte @Nullable [] to, boolean upwards) {
            this.from = from;
            this.to = to;
            this.upwards = upwards;
            this.isExhausted = to != null && Arrays.compareUnsigned(from, to) >= 0;
        }

        /** Moves to the next entry in the direction of the scan, and returns false if there is none. */
        boolean next() {
            at += upwards ? 2 : -2;
            while (at < 0 || at >= entries.length) {
                if (isExhausted) {
                    return false;
                }
                copyLeaf();
                at = upwards ? 0 : entries.length - 2;
            }
            return true;
        }

        private void copyLeaf() {
            synchronized (RowTree.this) {
                byte[] end = to;
                TreeNode leaf = upwards ? leafOf(from) : leafBelow(end);
                byte[] high = leaf.high;
                boolean startsHere = upwards || Arrays.compareUnsigned(from, leaf.low) >= 0;
                boolean endsHere = !upwards || high == null || (end != null && Arrays.compareUnsigned(end, high) <= 0);
                entries = leaf.copy(
                        startsHere ? leaf.below(from) : 0, endsHere && end != null ? leaf.below(end) : leaf.size);
                if (startsHere && endsHere) {
                    isExhausted = true;
                } else if (upwards) {
                    from = Objects.requireNonNull(high);
                } else {
                    to = leaf.low;
                }
            }
        }

        byte[] key() {
            return (byte[]) Objects.requireNonNull(entries[at]);
        }

        Object value() {
            return Objects.requireNonNull(entries[at + 1]);
        }
    }

    // ---- the writer

    /** Sets a key's value, and returns the previous one or null. */
    synchronized @Nullable Object put(byte[] key, Object value) {
        TreeNode leaf = sequentialLeaf(key);
        if (leaf == null || leaf.size == TreeNode.CAPACITY) {
            leaf = leafWithSpace(key);
        }
        changed(leaf);
        int entry = leaf.search(key);
        if (entry >= 0) {
            Object before = leaf.value(entry);
            leaf.set(entry, value);
            return before;
        }
        leaf.insert(~entry, key, value);
        size++;
        return null;
    }

    /** Returns the leaf of the last changes if it covers this key too, which saves the descent, or else null. */
    private @Nullable TreeNode sequentialLeaf(byte[] key) {
        return isSequential && lastLeaf != null && lastLeaf.covers(key) ? lastLeaf : null;
    }

    private void changed(TreeNode leaf) {
        isSequential = leaf == lastLeaf;
        lastLeaf = leaf;
    }

    private TreeNode leafWithSpace(byte[] key) {
        if (root.size == TreeNode.CAPACITY) {
            TreeNode above = new TreeNode(false, FIRST, null, prefixBytes, TreeNode.CAPACITY);
            above.insert(0, FIRST, root);
            root = above;
        }
        TreeNode node = root;
        while (!node.isLeaf) {
            int entry = node.entryOf(key);
            TreeNode child = node.child(entry);
            if (child.size == TreeNode.CAPACITY) {
                TreeNode upper = child.split();
                node.insert(entry + 1, upper.low, upper);
                child = node.child(node.entryOf(key));
            }
            node = child;
        }
        return node;
    }

    /** Removes a key, and returns its value or null. */
    synchronized @Nullable Object remove(byte[] key) {
        TreeNode leaf = sequentialLeaf(key);
        Object before = remove(leaf != null && leaf.size > SMALL ? leaf : root, key);
        while (!root.isLeaf && root.size == 1) {
            root = root.child(0);
        }
        return before;
    }

    private @Nullable Object remove(TreeNode node, byte[] key) {
        if (node.isLeaf) {
            changed(node);
            int entry = node.search(key);
            if (entry < 0) {
                return null;
            }
            Object before = node.value(entry);
            node.remove(entry);
            size--;
            return before;
        }
        int entry = node.entryOf(key);
        Object before = remove(node.child(entry), key);
        if (node.child(entry).size < SMALL && !merge(node, entry)) {
            merge(node, entry - 1);
        }
        return before;
    }

    /** Merges a child with the next one, if both exist and either one is empty or the result is not nearly full. */
    private boolean merge(TreeNode parent, int entry) {
        if (entry < 0 || entry + 1 == parent.size) {
            return false;
        }
        TreeNode lower = parent.child(entry);
        TreeNode upper = parent.child(entry + 1);
        if (lower.size > 0 && upper.size > 0 && lower.size + upper.size > MERGED_MAX) {
            return false;
        }
        lower.merge(upper);
        parent.remove(entry + 1);
        if (lastLeaf == upper) {
            lastLeaf = lower;
        }
        return true;
    }

    /**
     * Touches the leaves of keys that are about to be inserted or removed, so that the cache misses overlap. The
     * result is meaningless.
     */
    synchronized int touch(byte[][] keys, int count) {
        if (count == 0 || sequentialLeaf(keys[0]) != null) {
            return 0;
        }
        TreeNode[] nodes = new TreeNode[count];
        Arrays.fill(nodes, root);
        int[] entries = new int[count];
        int seen = 0;
        while (!nodes[0].isLeaf) {
            for (int i = 0; i < count; i++) {
                entries[i] = nodes[i].entryOf(keys[i]);
            }
            for (int i = 0; i < count; i++) {
                nodes[i] = nodes[i].child(entries[i]);
            }
        }
        for (int i = 0; i < count; i++) {
            seen += i > 0 && nodes[i] == nodes[i - 1] ? 0 : nodes[i].touch();
        }
        for (int i = 0; i < count; i++) {
            seen += nodes[i].touch(keys[i]);
        }
        return seen;
    }

    /** The number of nodes, for tests. */
    synchronized int nodes() {
        return nodes(root);
    }

    private static int nodes(TreeNode node) {
        int count = 1;
        for (int i = 0; !node.isLeaf && i < node.size; i++) {
            count += nodes(node.child(i));
        }
        return count;
    }
}
