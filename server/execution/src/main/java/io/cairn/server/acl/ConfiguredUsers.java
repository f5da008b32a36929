package io.cairn.server.acl;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The users that a configuration and its ACL file define.
 *
 * <p><i>Immutable.</i>
 *
 * @param rules the result of {@link User#toString} by name; it includes {@code default}, with {@code requirepass} applied
 * @param requiredHashes the hash of {@code requirepass}, or else {@code requirepass-hashes}, or null if neither is set
 */
public record ConfiguredUsers(
        Map<String, String> rules,
        DefaultLine defaultLine,
        @Nullable List<String> requiredHashes) {
    /** How the files define {@code default}. */
    public enum DefaultLine {
        OMITTED,
        NOPASS,
        /** The line decides on the passwords, so {@code requirepass} has no effect. */
        PROTECTED
    }
}
