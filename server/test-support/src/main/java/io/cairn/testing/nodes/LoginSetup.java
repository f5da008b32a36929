package io.cairn.testing.nodes;

import java.util.List;
import java.util.stream.IntStream;

/**
 * Where the nodes of a group keep their users, and how they log in to each other.
 *
 * <p><i>Immutable.</i>
 */
public record LoginSetup(boolean hasMasteruser, boolean hasAclFile, boolean shares) {
    /** All combinations. */
    public static List<LoginSetup> all() {
        return IntStream.range(0, 8)
                .mapToObj(bits -> new LoginSetup((bits & 1) != 0, (bits & 2) != 0, (bits & 4) != 0))
                .toList();
    }

    public String replicationUser() {
        return hasMasteruser ? "replica" : "default";
    }
}
