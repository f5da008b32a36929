package io.cairn.engine.rows;

/**
 * The head table of a {@link DiskStore}, with which a string is overwritten without a read. It knows keys only by their
 * fingerprints, so no reply, no stored value and no decision to keep a key may depend on it.
 *
 * <p>Only one thread calls {@link #maintain}.
 *
 * <p><i>Thread-safe.</i>
 */
public interface Overwrites {
    /**
     * Returns the {@link HeadAttributes} of a key whose head is only in the files, or {@link HeadAttributes#NONE} if the head must be
     * read as usual. The result is current only while the caller holds the lock of the key.
     */
    long find(int hash, int namespace, byte[] key);

    /** Announces a write that relies on the result of {@link #find}. It must be called from within the write's batch. */
    void assumed(byte[] key, long attributes);

    /** Reports an overwrite that has used the real head of the key with this hash. */
    void usedHead(int hash);

    /** Counts a SET that a replay has applied without a read. After a promotion, it would need the table for that. */
    void replayedUnread();

    /**
     * Takes one step in building, resizing or releasing the table, and returns whether another is due. Call it about once
     * per second.
     *
     * @param keys the number of keys in the store, or 0 if writes cannot use the table at present
     * @param expiringKeys how many of them have an expiry time
     */
    boolean maintain(long keys, long expiringKeys);
}
