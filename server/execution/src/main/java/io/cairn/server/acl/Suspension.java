package io.cairn.server.acl;

import java.util.List;

/**
 * What is left of the logins of a user on this node, in addition to the checks of its definition.
 *
 * <p><i>Immutable.</i>
 *
 * @param isEnabled whether the user may log in at all, for example with a certificate
 * @param hashes the hashes of the only passwords that are accepted
 */
public record Suspension(boolean isEnabled, List<String> hashes) {
    /** Whether a client that knows a password of the user can still log in. */
    public boolean leavesPassword(User user) {
        return isEnabled
                && hashes.stream()
                        .anyMatch(hash -> user.isOpen() || user.hashes().contains(hash));
    }
}
