package io.cairn.replication.peer;

import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The number of the protocol between Cairn nodes. A replica announces it with {@code REPLCONF capa protocol=N}, its primary
 * answers with a {@link Greeting}, and every message on the cluster bus carries it.
 *
 * <pre>
 *   0  releases up to 1.5, which announce no number
 *   2  release 2.0: the number itself, the IDs of data sets, the login on the bus, and {@link SideMessage#COMMITTED}
 *   3  release 3.0: a larger {@link SharedDocument}, of which a replica receives only the changes
 * </pre>
 *
 * <p>A release works with the previous one. Of two nodes, the newer one therefore uses only what the other's number includes,
 * and refuses a number below {@link #OLDEST}. A release that adds a message, a data type or a logged command raises
 * {@link #CURRENT}. What depends on a node's configuration or role is one of the {@link Capabilities} instead.
 *
 * <p>The refusal names the older node and the remedy. A primary logs it and sends it as the reply to PSYNC, and a replica
 * shows it in {@code link_refused_reason}.
 *
 * <p><i>Immutable.</i>
 */
public final class Protocol {
    /** The number of this release. */
    public static final int CURRENT = 3;

    /** The oldest number with which this release works. */
    public static final int OLDEST = 2;

    /** The first number that accepts the changes of a {@link SharedDocument}, and one of its maximum length. */
    public static final int LARGE_DOCUMENTS = 3;

    private static final String PREVIOUS_RELEASE = "2.0";

    /** A node without a number recognizes a Cairn node only by this capability. Otherwise it would pass for Redis. */
    private static final String FORMER_IDS = "former-ids";

    private Protocol() {}

    /** The capabilities with which this node introduces itself to a primary. */
    public static List<String> introduction() {
        return List.of(Capabilities.PROTOCOL + CURRENT, FORMER_IDS);
    }

    /** Whether a capability identifies its sender as a Cairn node, which then expects a {@link Greeting}. */
    public static boolean isIntroduction(String capability) {
        return Capabilities.protocolIn(capability) > 0 || capability.equals(FORMER_IDS);
    }

    /** Returns the number of a Cairn replica that has announced these capabilities. */
    public static int ofReplica(Set<String> capabilities) {
        return capabilities.stream().mapToInt(Capabilities::protocolIn).max().orElse(0);
    }

    /**
     * Returns why this node does not replicate with a Cairn node, and the remedy, or null if it does.
     *
     * @param peer the role and the address of that node
     */
    public static @Nullable String refusal(String peer, int number) {
        return number >= OLDEST
                ? null
                : peer + " runs a release of Cairn that is too old for its peer (protocol " + number + ", required "
                        + OLDEST + "): upgrade it to release " + PREVIOUS_RELEASE
                        + " first, or stop all nodes and start them with the new release";
    }
}
