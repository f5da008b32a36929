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
 * @param before stop before the last occurrence of this command, which may be followed by its first arguments or by any of
 *     its keys; null for none
 * @param inRun which command to stop before if that occurrence ends a run of them; null to refuse such a target
 */
public record Target(
        int timeline,
        @Nullable String base,
        long untilMillis,
        long offset,
        @Nullable String before,
        @Nullable InRun inRun) {
    /** A command of a run. */
    public enum InRun {
        FIRST,
        LAST
    }

    /** A target that chooses no command of a run. */
    public Target(int timeline, @Nullable String base, long untilMillis, long offset, @Nullable String before) {
        this(timeline, base, untilMillis, offset, before, null);
    }

    /** The end of the archive. */
    public static final Target LATEST = new Target(0, null, -1, -1, null);
}
