package io.cairn.server.cluster.bus;

/**
 * The part of a {@link MemberNote} by which the members of a group compare their directives. It covers no secret.
 *
 * <p><i>Immutable.</i>
 *
 * @param digest a digest of the directives that should be equal on all members, or 0 if it is unknown
 * @param changesDigest a digest of those among them that were changed at runtime
 * @param isSharing whether the node shares its settings, or is new and will if its group does
 */
public record SettingsNote(int digest, int changesDigest, boolean isSharing) {
    /** Whether a change at runtime has made two nodes differ. Files that differ during a rolling restart do not count. */
    public boolean differsFrom(SettingsNote other) {
        return digest != 0 && other.digest != 0 && digest != other.digest && changesDigest != other.changesDigest;
    }
}
