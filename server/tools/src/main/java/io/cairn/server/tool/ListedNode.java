package io.cairn.server.tool;

import io.cairn.engine.entry.SlotRanges;
import java.io.IOException;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A node as listed by CLUSTER NODES.
 *
 * <p><i>Immutable.</i>
 *
 * @param hostname the node's {@code cluster-announce-hostname}, or an empty string
 * @param primaryId the node that a replica follows; otherwise null
 * @param openSlot a slot that SETSLOT has marked as migrating or importing, or null; a node reports only its own
 */
public record ListedNode(
        String id,
        String host,
        int port,
        int busPort,
        String hostname,
        boolean isConnected,
        List<String> flags,
        @Nullable String primaryId,
        BitSet slots,
        @Nullable String openSlot) {
    private static final int ID_AT = 0;
    private static final int ADDRESS_AT = 1;
    private static final int FLAGS_AT = 2;
    private static final int PRIMARY_AT = 3;
    private static final int LINK_AT = 7;
    private static final int SLOTS_AT = 8;

    /**
     * Parses a CLUSTER NODES reply. Nodes in the handshake are left out, because they are not members yet.
     *
     * @param askedHost the host at which the replying node was reached, since it may not know its own address
     */
    public static List<ListedNode> all(String nodes, String askedHost) throws IOException {
        try {
            return nodes.lines()
                    .map(line -> of(line.split(" "), askedHost))
                    .filter(node -> !node.flags.contains("handshake"))
                    .toList();
        } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
            throw new IOException("unexpected format of CLUSTER NODES: " + nodes, e);
        }
    }

    /** Like {@link #all}, but returns only the primaries that have an address. */
    public static List<ListedNode> primaries(String nodes, String askedHost) throws IOException {
        return all(nodes, askedHost).stream()
                .filter(node -> node.isPrimary() && node.hasAddress())
                .toList();
    }

    private static ListedNode of(String[] words, String askedHost) {
        String address = words[ADDRESS_AT].replaceFirst("[@,].*", "");
        int colon = address.lastIndexOf(':');
        String[] busAndNames = words[ADDRESS_AT].replaceFirst("^[^@]*@?", "").split(",", -1);
        BitSet slots = new BitSet(SlotRanges.SLOTS);
        String open = null;
        for (String word : Arrays.asList(words).subList(Math.min(SLOTS_AT, words.length), words.length)) {
            if (word.startsWith("[")) {
                open = word.substring(1).replaceFirst("-.*", "");
            } else {
                slots.or(SlotRanges.of(word));
            }
        }
        return new ListedNode(
                words[ID_AT],
                colon == 0 ? askedHost : address.substring(0, colon),
                Integer.parseInt(address.substring(colon + 1)),
                busAndNames[0].isEmpty() ? 0 : Integer.parseInt(busAndNames[0]),
                busAndNames.length > 1 ? busAndNames[1] : "",
                words[LINK_AT].equals("connected"),
                List.of(words[FLAGS_AT].split(",")),
                words[PRIMARY_AT].equals("-") ? null : words[PRIMARY_AT],
                slots,
                open);
    }

    /** Whether the node is a primary. */
    public boolean isPrimary() {
        return flags.contains("master");
    }

    /** Whether the node reported this itself, which makes {@code slots} authoritative. */
    public boolean isMyself() {
        return flags.contains("myself");
    }

    /** Whether a majority of the primaries considers the node failed. */
    public boolean isFailed() {
        return flags.contains("fail");
    }

    /** Whether {@code host} and {@code port} are known. */
    public boolean hasAddress() {
        return !flags.contains("noaddr");
    }

    /** Returns {@code host:port}, or the ID of a node whose address is unknown. */
    public String address() {
        return hasAddress() ? host + ":" + port : id;
    }
}
