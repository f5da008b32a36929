package io.cairn.server.backup.restore;

import org.jspecify.annotations.Nullable;

/**
 * The recovery target: the point to which data is restored.
 *
 * <p><i>Immutable.</i>
 *
 * @param timeline the {@linkplain Catalog#number number} of the timeline; 0 to choose one
 * @param base the name of the base backup to start from; null to choose one
 * @param untilMillis restore the writes up to this time; -1 for no limit
 * @param offset restore the writes up to this WAL offset; -1 for no limit
 * @param before stop before the last occurrence of this command, which may be followed by its first arguments; null for
 *     none
 */
public record Target(
        int timeline,
        @Nullable String base,
        long untilMillis,
        long offset,
        @Nullable String before) {
    /** The end of the archive. */
    public static final Target LATEST = new Target(0, null, -1, -1, null);
}
