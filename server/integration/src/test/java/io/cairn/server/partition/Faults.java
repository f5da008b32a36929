package io.cairn.server.partition;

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

    private final Shard shard;
    private final Network network;
    private final Random random;
    private int round;

    Faults(Shard shard, Network network, Random random) {
        this.shard = shard;
        this.network = network;
        this.random = random;
    }

    /**
     * Makes the primary fail, in each way in turn. One replica may lag behind at that moment, and the other may be
     * unavailable for a while. Most faults last until a replica is promoted; the others end near the election.
     */
    void inject(int primary) throws IOException, InterruptedException {
        Kind kind = Kind.values()[round++ % Kind.values().length];
        int lagging = (primary + 1 + random.nextInt(2)) % Shard.NODES;
        int other = Shard.NODES - primary - lagging;
        boolean lags = random.nextBoolean();
        int otherFault = random.nextInt(8);
        // A cluster node that can still open connections counts as alive, so waiting for a promotion would be in vain.
        boolean staysAlive = kind == Kind.ACCEPT_NOTHING && shard.setup().isCluster();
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
            case 0 -> shard.host(other).kill();
            case 1 -> shard.host(other).suspend();
            case 2 -> network.dropPackets(lagging, other);
            default -> {}
        }
        if (otherFault <= 2) {
            pause(Shard.TIMEOUT_MILLIS, 3 * Shard.TIMEOUT_MILLIS);
            shard.host(other).start();
            network.heal(other);
            fail(primary, kind); // Restores the rules that healing has removed.
        }
        if (isBrief) {
            pause(Shard.TIMEOUT_MILLIS, 3 * Shard.TIMEOUT_MILLIS);
        } else {
            awaitPromotion(lagging, other);
            pause(0, 300);
        }
        network.heal();
        shard.start();
    }

    /**
     * Waits until one of the replicas is promoted, but not indefinitely: a shard may rightly wait for the old primary.
     */
    private void awaitPromotion(int one, int other) throws InterruptedException {
        for (int i = 0; i < 300 && !shard.isPrimary(one) && !shard.isPrimary(other); i++) {
            TimeUnit.MILLISECONDS.sleep(Shard.TIMEOUT_MILLIS / 10);
        }
    }

    private void fail(int node, Kind kind) throws IOException {
        for (int host = 0; host < shard.setup().hosts(); host++) {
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
            shard.host(node).kill();
        } else if (kind == Kind.SUSPEND) {
            shard.host(node).suspend();
        }
    }

    private void pause(int minMillis, int maxMillis) throws InterruptedException {
        TimeUnit.MILLISECONDS.sleep(random.nextInt(minMillis, maxMillis));
    }
}
