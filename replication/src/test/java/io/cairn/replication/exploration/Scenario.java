package io.cairn.replication.exploration;

/**
 * The bounds that are explored.
 *
 * <p><i>Immutable.</i>
 */
enum Scenario {
    FAILOVER("writes=2 epochs=2 promotions=1"),
    BUS("writes=1 epochs=2 candidacies=1 cluster=1"),
    CRASH("writes=1 epochs=2 promotions=1 crashes=1"),
    POWER_LOSS("writes=1 epochs=2 promotions=1 power_losses=1"),
    LOST_VOLUME("writes=1 epochs=2 promotions=1 lost_volumes=1"),
    LOST_VOLUME_IN_A_CLUSTER("writes=1 epochs=2 promotions=1 lost_volumes=1 cluster=1"),
    JOIN("writes=1 epochs=2 promotions=1 joins=1 changes=1"),
    CLONE("writes=1 epochs=2 promotions=1 clones=1"),

    FULL_DISK("writes=1 epochs=2 promotions=1 full_disks=1"),
    FORGET("writes=1 epochs=2 promotions=1 forgets=1 changes=1 cluster=1"),
    TWO_FAILOVERS("writes=1 epochs=3 promotions=2"),
    TWO_FAILOVERS_AND_WRITES("writes=2 epochs=3 promotions=2"),
    FOURTH_NODE("writes=1 epochs=2 promotions=1 spares=1 changes=1");

    final String bounds;

    Scenario(String bounds) {
        this.bounds = bounds;
    }

    /** Whether a full run explores it completely. */
    boolean isSmall() {
        return compareTo(TWO_FAILOVERS) < 0;
    }
}
