package io.cairn.server.failover;

import io.cairn.testing.nodes.NodeGroup;
import java.io.IOException;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Injects a random combination of faults into a healthy shard, and then repairs them.
 *
 * <p><i>Confined to the test's thread.</i>
 */
final class Faults {
    /** The primary and its replicas are the first nodes, and the others decide about failovers. */
    static final int MEMBERS = 3;

    /** The time after which an unreachable node is considered down. */
    static final int TIMEOUT_MILLIS = 1_000;

    private static final Logger LOG = LoggerFactory.getLogger(Faults.class);

    /** The ways in which a node fails. */
    private enum Kind {
        ISOLATE,
        KILL,
        RECEIVE_NOTHING,
        SUSPEND,
        ACCEPT_NOTHING,
        SEND_NOTHING
    }

    private final NodeGroup nodes;
    private final boolean isCluster;
    private final Network network;
    private final Random random;
    private int round;

    Faults(NodeGroup nodes, boolean isCluster, Network network, Random random) {
        this.nodes = nodes;
        this.isCluster = isCluster;
        this.network = network;
        this.random = random;
    }

    /**
     * Makes the primary fail, in each way in turn. One replica may lag behind at that moment, and the other may be
     * unavailable for a while. Most faults last until a replica is promoted; the others end near the election.
     */
    void inject(int primary) throws IOException, InterruptedException {
        Kind kind = Kind.values()[round++ % Kind.values().length];
        int lagging = (primary + 1 + random.nextInt(2)) % MEMBERS;
        int other = MEMBERS - primary - lagging;
        boolean lags = random.nextBoolean();
        int otherFault = random.nextInt(8);
        // A cluster node that can still open connections counts as alive, so waiting for a promotion would be in vain.
        boolean staysAlive = kind == Kind.ACCEPT_NOTHING && isCluster;
        boolean isBrief = staysAlive || (round > 1 && random.nextInt(6) == 0);
        LOG.info(
                "fault={} primary={} lagging={} other-fault={} brief={}",
                kind,
                primary,
                lags ? lagging : "none",
                otherFault,
                isBrief);
        pause(100, 400);
        if (lags) {
            network.dropPackets(primary, lagging);
            pause(50, 400);
        }
        fail(primary, kind);
        switch (otherFault) {
            case 0 -> nodes.get(other).kill();
            case 1 -> nodes.get(other).suspend();
            case 2 -> network.dropPackets(lagging, other);
            default -> {}
        }
        if (otherFault <= 2) {
            pause(TIMEOUT_MILLIS, 3 * TIMEOUT_MILLIS);
            nodes.get(other).revive();
            network.heal(other);
            fail(primary, kind); // Restores the rules that healing has removed.
        }
        if (isBrief) {
            pause(TIMEOUT_MILLIS, 3 * TIMEOUT_MILLIS);
        } else {
            awaitPromotion(lagging, other);
            pause(0, 300);
        }
        network.heal();
        nodes.revive();
    }

    /**
     * Waits until one of the replicas is promoted, but not indefinitely: a shard may rightly wait for the old primary.
     */
    private void awaitPromotion(int one, int other) throws InterruptedException {
        for (int i = 0;
                i < 300 && !nodes.get(one).isPrimary() && !nodes.get(other).isPrimary();
                i++) {
            TimeUnit.MILLISECONDS.sleep(TIMEOUT_MILLIS / 10);
        }
    }

    private void fail(int node, Kind kind) throws IOException {
        for (int host = 0; host < nodes.size(); host++) {
            if (host != node && (kind == Kind.ISOLATE || kind == Kind.RECEIVE_NOTHING)) {
                network.dropPackets(host, node);
            }
            if (host != node && (kind == Kind.ISOLATE || kind == Kind.SEND_NOTHING)) {
                network.dropPackets(node, host);
            }
            if (host != node && kind == Kind.ACCEPT_NOTHING) {
                network.dropConnections(host, node);
            }
        }
        if (kind == Kind.KILL) {
            nodes.get(node).kill();
        } else if (kind == Kind.SUSPEND) {
            nodes.get(node).suspend();
        }
    }

    private void pause(int minMillis, int maxMillis) throws InterruptedException {
        TimeUnit.MILLISECONDS.sleep(random.nextInt(minMillis, maxMillis));
    }
}
