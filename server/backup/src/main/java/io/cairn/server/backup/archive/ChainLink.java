package io.cairn.server.backup.archive;

/**
 * A point in the checksum chain of an archived WAL. Two equal links stand for the same bytes up to their offset.
 *
 * <p><i>Immutable.</i>
 *
 * @param offset the WAL offset at which a part ends
 * @param checksum the checksum of that part; {@link #UNCHAINED} at the start of a history and for parts of format
 *     version 1
 */
public record ChainLink(long offset, String checksum) {
    public static final String UNCHAINED = "none";

    public static ChainLink unchained(long offset) {
        return new ChainLink(offset, UNCHAINED);
    }

    public boolean isChained() {
        return !checksum.equals(UNCHAINED);
    }
}
