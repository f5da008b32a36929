package io.cairn.server.search.index;

import org.jspecify.annotations.Nullable;

/**
 * One write in the sequence from which a search learns what was written after it began. An index refers only to the
 * last one, so the others take heap only until the running searches have seen them.
 *
 * <p><i>Thread-safe.</i>
 */
public final class WriteChain {
    private final String key;
    private volatile @Nullable WriteChain next;

    WriteChain(String key) {
        this.key = key;
    }

    WriteChain append(String written) {
        WriteChain appended = new WriteChain(written);
        next = appended;
        return appended;
    }

    /** Returns the key. */
    public String key() {
        return key;
    }

    /** Returns the write that followed this one, or null if there is none yet. */
    public @Nullable WriteChain next() {
        return next;
    }
}
