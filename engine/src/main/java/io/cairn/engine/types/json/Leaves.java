package io.cairn.engine.types.json;

import io.cairn.engine.rows.CorruptStoreException;
import org.jspecify.annotations.Nullable;

/**
 * Reads the leaves of a {@link PageTree} in order, with one node of each level on the heap.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class Leaves {
    private final DocumentRows rows;
    private final byte[][] nodes; // The current node of each height.
    private final int[] children; // The current child of each of them.
    private long offset;
    private boolean isStarted;

    /** Starts at the leaf with the given position, or at the last one if the position is beyond the end. */
    Leaves(DocumentRows rows, byte[] root, long position) {
        this.rows = rows;
        nodes = new byte[Nodes.height(root) + 1][];
        children = new int[nodes.length];
        nodes[nodes.length - 1] = root;
        offset = position;
        for (int height = nodes.length - 1; height > 0; height--) {
            byte[] branch = nodes[height];
            while (children[height] < Nodes.children(branch) - 1
                    && offset >= Nodes.childCount(branch, children[height])) {
                offset -= Nodes.childCount(branch, children[height]++);
            }
            readChild(height);
        }
    }

    /** Returns the start position relative to the first leaf. */
    long offset() {
        return offset;
    }

    /** Returns the next leaf, or null after the last. */
    byte @Nullable [] next() {
        if (isStarted) {
            int height = 1;
            while (height < nodes.length && children[height] == Nodes.children(nodes[height]) - 1) {
                height++;
            }
            if (height == nodes.length) {
                return null;
            }
            for (children[height]++; height > 0; height--) {
                readChild(height);
                children[height - 1] = 0;
            }
        }
        isStarted = true;
        return nodes[0];
    }

    private void readChild(int height) {
        nodes[height - 1] = rows.node(Nodes.childId(nodes[height], children[height]));
        if (Nodes.height(nodes[height - 1]) != height - 1) {
            throw new CorruptStoreException("a node of a JSON document has the wrong height");
        }
    }
}
