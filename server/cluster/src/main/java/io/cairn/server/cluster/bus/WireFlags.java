package io.cairn.server.cluster.bus;

import io.cairn.server.cluster.NodeFlag;
import java.util.Collections;
import java.util.EnumSet;
import java.util.Set;

/**
 * Converts node flags to and from their wire bits. Unknown bits belong to newer versions or are local to the sender,
 * and are ignored.
 */
final class WireFlags {
    private WireFlags() {}

    private static int bit(NodeFlag flag) {
        return switch (flag) {
            case PRIMARY -> 1;
            case REPLICA -> 2;
            case SUSPECTED -> 4;
            case FAILED -> 8;
            case MYSELF -> 16;
            case HANDSHAKE -> 32;
            case NO_ADDRESS -> 64;
            case NO_FAILOVER -> 512;
        };
    }

    static int bits(Set<NodeFlag> flags) {
        int bits = 0;
        for (NodeFlag flag : flags) {
            bits |= bit(flag);
        }
        return bits;
    }

    static Set<NodeFlag> of(int bits) {
        EnumSet<NodeFlag> flags = EnumSet.noneOf(NodeFlag.class);
        for (NodeFlag flag : NodeFlag.values()) {
            if ((bits & bit(flag)) != 0) {
                flags.add(flag);
            }
        }
        return Collections.unmodifiableSet(flags);
    }
}
