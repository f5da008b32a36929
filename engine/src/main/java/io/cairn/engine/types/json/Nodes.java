package io.cairn.engine.types.json;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The nodes of a {@link PageTree}.
 *
 * <pre>
 *   leaf    stored text: an array, an object or a string with some consecutive items or characters of the value
 *   branch  height(1) ( child ID(8) count(8) )+      the height is 1 above leaves
 * </pre>
 *
 * <p>A count is a number of items, or of a string's UTF-8 bytes.
 *
 * <p><i>Immutable.</i>
 */
final class Nodes {
    /** The longest value that stays within its parent's text, and the length to which leaves are filled. */
    static final int PAGE_BYTES = 4 << 10;

    /** A node that shrinks below this length is merged with the one before it. */
    static final int MIN_BYTES = 512;

    static final int ENTRY_BYTES = 16;

    /** The room beyond a page keeps the first change after a load from splitting a leaf. */
    private static final int MAX_LEAF_BYTES = PAGE_BYTES * 3 / 2;

    private static final int MAX_CHILDREN = 128;

    private Nodes() {}

    /** Returns the height, which is 0 for a leaf. */
    static int height(byte[] node) {
        return node[0] < ' ' ? node[0] : 0;
    }

    static boolean isLeaf(byte[] node) {
        return height(node) == 0;
    }

    static boolean isEmpty(byte[] node) {
        return node.length <= 2;
    }

    static int children(byte[] branch) {
        return branch.length / ENTRY_BYTES;
    }

    static long childId(byte[] branch, int child) {
        return ByteBuffer.wrap(branch).getLong(1 + child * ENTRY_BYTES);
    }

    static long childCount(byte[] branch, int child) {
        return ByteBuffer.wrap(branch).getLong(1 + child * ENTRY_BYTES + Long.BYTES);
    }

    static long count(byte[] node) {
        if (isLeaf(node)) {
            return JsonText.count(node, 0, node.length);
        }
        long count = 0;
        for (int child = 0; child < children(node); child++) {
            count += childCount(node, child);
        }
        return count;
    }

    /** Concatenates two nodes of the same height. */
    static byte[] join(byte[] left, byte[] right) {
        TextBuffer joined = new TextBuffer(left.length + right.length - 1L);
        joined.add(left, 0, isLeaf(left) ? left.length - 1 : left.length);
        if (left[0] == '[' || left[0] == '{') {
            joined.add(',');
        }
        return joined.add(right, 1, right.length).toArray();
    }

    /** Returns the node itself, or parts of about equal length if it is too long. */
    static List<byte[]> split(byte[] node) {
        boolean isLeaf = isLeaf(node);
        if (isLeaf ? node.length <= MAX_LEAF_BYTES : children(node) <= MAX_CHILDREN) {
            return List.of(node);
        }
        int bytes = isLeaf
                ? node.length / divideUp(node.length, PAGE_BYTES)
                : ENTRY_BYTES * divideUp(children(node), divideUp(children(node), MAX_CHILDREN));
        int end = isLeaf ? node.length - 1 : node.length;
        List<byte[]> parts = new ArrayList<>();
        for (int from = 1; from < end; ) {
            int to = from + Math.min(bytes, end - from);
            to = isLeaf ? boundary(node, from, to) : to;
            TextBuffer part = new TextBuffer(to - from + 2L).add(node[0]).add(node, from, to);
            parts.add((isLeaf ? part.add(node[end]) : part).toArray());
            from = isLeaf && node[0] != '"' ? to + 1 : to;
        }
        return parts;
    }

    /** Returns where the part of a leaf that starts at {@code from} ends: near {@code wanted}, and not empty. */
    private static int boundary(byte[] leaf, int from, int wanted) {
        if (leaf[0] == '"') {
            return JsonText.skipCharacters(leaf, from, wanted);
        }
        int next = JsonText.skipItem(leaf[0], leaf, from, leaf.length);
        while (next <= wanted) {
            int after = JsonText.skipItem(leaf[0], leaf, next, leaf.length);
            if (after - from >= MAX_LEAF_BYTES) {
                break;
            }
            next = after;
        }
        return next - 1;
    }

    private static int divideUp(int dividend, int divisor) {
        return (dividend - 1) / divisor + 1;
    }
}
