package io.cairn.server.failover;

import io.cairn.testing.nodes.Fault;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Random;

/**
 * One fault, with the node that has it and the moment at which it begins.
 *
 * @param isOnPrimary whether the node is the primary, or during a failover the one that hands over
 * @param hasAllPeers whether a fault of links affects those to all other nodes, or only those to one
 */
record FaultDraw(Fault fault, boolean isOnPrimary, Moment moment, boolean hasAllPeers) {
    enum Moment {
        STEADY,
        /** A replica is taking over. It is the node with the fault, unless that is the primary. */
        FAILOVER,
        /** Another node has returned with megabytes to fetch, over a slow link. */
        CATCH_UP
    }

    /** Returns each fault once on the primary and once on a replica, in random order and with the other parts random. */
    static List<FaultDraw> round(Random random) {
        List<FaultDraw> draws = new ArrayList<>();
        for (Fault fault : Fault.all()) {
            for (boolean isOnPrimary : new boolean[] {true, false}) {
                int moment = random.nextInt(6);
                draws.add(new FaultDraw(
                        fault,
                        isOnPrimary,
                        moment == 0 ? Moment.FAILOVER : moment == 1 ? Moment.CATCH_UP : Moment.STEADY,
                        random.nextInt(4) > 0));
            }
        }
        Collections.shuffle(draws, random);
        return draws;
    }

    FaultDraw at(Moment other) {
        return new FaultDraw(fault, isOnPrimary, other, hasAllPeers);
    }

    String node() {
        return isOnPrimary ? "primary" : "replica";
    }

    /** Returns a text such as {@code reads hangs primary steady all}. */
    @Override
    public String toString() {
        return fault + " " + node() + " " + moment.name().toLowerCase(Locale.ROOT) + (hasAllPeers ? " all" : " one");
    }
}
