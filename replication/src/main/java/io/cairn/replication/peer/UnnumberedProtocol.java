package io.cairn.replication.peer;

import java.util.Collection;
import java.util.List;
import java.util.Set;

/**
 * Everything that this node does for the releases up to 1.5, which announce no {@link Protocol} number: it infers their
 * number, and tells them what they need to hear. Releases 1.4 and 1.5 have the same protocol, which counts as 1.
 *
 * <p>These releases would otherwise take this node for an earlier one, and refuse JSON or large writes. Acknowledgements
 * need nothing, because they named only what a node lacked. On the bus of a standalone group, the number takes the byte
 * in which they expect any value but zero from a node that reads format 2 of the shared settings.
 *
 * <p>Once {@link Protocol#OLDEST} is 2, delete this class and its uses, and count a Cairn node without a number as 0.
 *
 * <p><i>Immutable.</i>
 */
public final class UnnumberedProtocol {
    private static final int NUMBER = 1;
    private static final String FORMER_IDS = "former-ids";
    private static final String LARGE_WRITES = "large-writes";

    /** What a primary of release 1.5 expects from a replica that supports all that it does. */
    static final List<String> CAPABILITIES = List.of(
            "nacked-entries",
            "version-order",
            "read-probes",
            "replay-hints",
            LARGE_WRITES,
            "types:9",
            "json-dialects=",
            FORMER_IDS);

    /** The capability of a replica that expects {@link #membersMessage}. */
    public static final String WANTS_MEMBERS = Capabilities.MESSAGE + LARGE_WRITES;

    private UnnumberedProtocol() {}

    /** Whether a primary must remember this capability to infer the number of a replica. */
    public static boolean isEvidence(String capability) {
        return capability.equals(LARGE_WRITES);
    }

    static boolean isIntroduction(String capability) {
        return capability.equals(FORMER_IDS);
    }

    static int ofReplica(Set<String> capabilities) {
        return capabilities.contains(LARGE_WRITES) ? NUMBER : 0;
    }

    /**
     * Returns the number of a primary whose greeting has none.
     *
     * @param version its {@code cairn_version}, or an empty string if the replica may not run INFO. Releases 1.2 and 1.3
     *     then pass for 1.5, which is safe, because they send nothing that this node cannot read.
     */
    public static int ofPrimary(Greeting greeting, String version) {
        return greeting.dialects() == null || version.matches("(0\\.[0-9]+|1\\.[0-3])\\..*") ? 0 : NUMBER;
    }

    /** Returns a greeting without the fields that a replica with this number cannot parse. */
    public static Greeting readableBy(int number, Greeting greeting) {
        return number > NUMBER
                ? greeting
                : new Greeting(greeting.ids(), number == NUMBER ? greeting.dialects() : null, 0, null);
    }

    /** The line that tells a replica that all members apply large writes. As their next primary it would refuse those otherwise. */
    public static String membersMessage(Collection<String> members) {
        return SideMessage.NAMED.line(LARGE_WRITES + " " + String.join(" ", members));
    }
}
