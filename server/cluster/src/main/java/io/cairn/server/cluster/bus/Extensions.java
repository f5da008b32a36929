package io.cairn.server.cluster.bus;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The ping extensions that newer Redis versions append to a heartbeat.
 *
 * <p><i>Immutable.</i>
 *
 * @param hostname the sender's announced hostname, empty for none
 * @param shard the sender's shard ID, shared by a primary and its replicas; null before Redis 7.2
 * @param forgotten the nodes that the sender has been told to forget
 */
public record Extensions(String hostname, @Nullable String shard, List<Forgotten> forgotten) {
    /** No extensions. */
    public static final Extensions NONE = new Extensions("", null, List.of());

    /**
     * A forgotten node, and how long it must not be added again.
     *
     * <p><i>Immutable.</i>
     */
    public record Forgotten(String id, long seconds) {}
}
