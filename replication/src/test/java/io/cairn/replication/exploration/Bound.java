package io.cairn.replication.exploration;

import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;

/**
 * A parameter of an exploration. Most say how often something may happen on one path, and default to 0.
 *
 * <p><i>Immutable.</i>
 */
enum Bound {
    /** Entries that primaries and candidates append to their WALs. */
    WRITES,
    /** Promotions without a candidacy on the bus, as by Sentinel or an operator. Demotions are not limited. */
    PROMOTIONS,
    /** Candidacies on the cluster bus, each of which can end in a promotion. */
    CANDIDACIES,
    /** Restarts with the complete WAL. The run ID changes only with {@link #DELAYS}. */
    CRASHES,
    /** Restarts without any part of the unsynced end of the WAL. */
    POWER_LOSSES,
    /** Restarts with an empty directory and a new ID, after which the node can replace its former self. */
    LOST_VOLUMES,
    /** Replicas that become ineligible, and are therefore removed from the membership. */
    LEAVES,
    /** Replicas whose disk fills up. A hung or failing disk is that of a node whose steps are not taken. */
    FULL_DISKS,
    /** Replicas that the cluster forgets, and that keep running or return later. */
    FORGETS,
    /** Increments of N, which is 1 at first. */
    RAISES,
    /** Changes of the membership that primaries begin, whatever the cause. */
    CHANGES,

    /** The highest epoch number. The first primary has 1. */
    EPOCHS,
    /** 1 if the third node is empty at first, and not yet a member. */
    JOINS,
    /** 1 if there is a fourth node that is empty at first, and not yet a member. */
    SPARES,
    /** 1 if a block-level copy of the third node runs beside it. */
    CLONES,
    /** 1 if the nodes are a shard of a cluster. */
    CLUSTER,
    /** 1 if acknowledgements, reports and the closing of connections can be delayed, and handshake replies lost. */
    DELAYS;

    /** Whether this bound limits how often something happens. */
    boolean isCount() {
        return compareTo(EPOCHS) < 0;
    }

    /** Parses text such as {@code writes=1 epochs=2}. */
    static Map<Bound, Integer> parse(String text) {
        Map<Bound, Integer> bounds = new EnumMap<>(Bound.class);
        for (Bound bound : values()) {
            bounds.put(bound, 0);
        }
        for (String setting : text.split("[ ,]+", -1)) {
            String[] parts = setting.split("=", -1);
            if (parts.length != 2 || !parts[1].matches("[0-9]")) {
                throw new IllegalArgumentException("expected name=digit, found " + setting);
            }
            bounds.put(valueOf(parts[0].toUpperCase(Locale.ROOT)), Integer.parseInt(parts[1]));
        }
        if (bounds.get(SPARES) + bounds.get(CLONES) > 1) {
            throw new IllegalArgumentException("there can be one spare node or one clone, found " + text);
        }
        return bounds;
    }
}
