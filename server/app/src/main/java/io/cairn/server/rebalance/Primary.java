package io.cairn.server.rebalance;

import io.cairn.engine.entry.SlotRanges;
import java.io.IOException;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A primary as listed by CLUSTER NODES.
 *
 * <p><i>Immutable.</i>
 *
 * @param isMyself whether the node reported this itself, which makes {@code slots} authoritative
 * @param openSlot a slot that SETSLOT has marked as migrating or importing, or null; a node reports only its own
 */
record Primary(
        String id,
        String host,
        int port,
        BitSet slots,
        boolean isMyself,
        boolean isFailed,
        @Nullable String openSlot) {
    private static final int ID_AT = 0;
    private static final int ADDRESS_AT = 1;
    private static final int FLAGS_AT = 2;
    private static final int SLOTS_AT = 8;

    /**
     * Parses the primaries in a CLUSTER NODES reply.
     *
     * @param askedHost the host at which the replying node was reached, since it may not know its own address
     */
    static List<Primary> of(String nodes, String askedHost) throws IOException {
        try {
            return nodes.lines()
                    .map(line -> line.split(" "))
                    .filter(words -> isPrimary(words[FLAGS_AT]))
                    .map(words -> of(words, askedHost))
                    .toList();
        } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
            throw new IOException("unexpected format of CLUSTER NODES: " + nodes, e);
        }
    }

    private static boolean isPrimary(String flags) {
        List<String> all = List.of(flags.split(","));
        return all.contains("master") && !all.contains("handshake") && !all.contains("noaddr");
    }

    private static Primary of(String[] words, String askedHost) {
        String address = words[ADDRESS_AT].replaceFirst("[@,].*", "");
        int colon = address.lastIndexOf(':');
        List<String> flags = List.of(words[FLAGS_AT].split(","));
        BitSet slots = new BitSet(SlotRanges.SLOTS);
        String open = null;
        for (String word : Arrays.asList(words).subList(Math.min(SLOTS_AT, words.length), words.length)) {
            if (word.startsWith("[")) {
                open = word.substring(1).replaceFirst("-.*", "");
            } else {
                slots.or(SlotRanges.of(word));
            }
        }
        return new Primary(
                words[ID_AT],
                colon == 0 ? askedHost : address.substring(0, colon),
                Integer.parseInt(address.substring(colon + 1)),
                slots,
                flags.contains("myself"),
                flags.contains("fail"),
                open);
    }

    /** Returns {@code host:port}. */
    String address() {
        return host + ":" + port;
    }
}
