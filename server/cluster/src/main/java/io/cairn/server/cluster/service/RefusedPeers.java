package io.cairn.server.cluster.service;

import io.cairn.platform.time.Clock;
import io.cairn.server.cluster.login.BusRefusal;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The peers that this node has recently refused on the bus, or that have refused it. A refused peer tries again ten times
 * per second, so it is logged only once, and reported until it is admitted or has stopped trying.
 *
 * <p><i>Thread-safe.</i>
 */
final class RefusedPeers {
    /** How long a peer is reported after its last refusal. */
    static final long REPORT_MILLIS = 30_000;

    /** Any peer can cause a refusal, so further ones are only counted. */
    static final int MAX_PEERS = 8;

    private static final Logger LOG = LoggerFactory.getLogger(RefusedPeers.class);

    private record Entry(BusRefusal reason, long millis) {}

    private final Clock clock;
    private final Map<String, Entry> byAddress = new HashMap<>();
    private long total;

    RefusedPeers(Clock clock) {
        this.clock = clock;
    }

    /** Records a refusal, by this node or by the peer at this bus address. */
    synchronized void add(String address, BusRefusal reason, boolean isByPeer) {
        total++;
        expire();
        if (!byAddress.containsKey(address)) {
            if (byAddress.size() == MAX_PEERS) {
                return;
            }
            LOG.warn(
                    "{} on the cluster bus peer={} reason=\"{}\"",
                    isByPeer ? "a peer refuses this node" : "refusing a peer",
                    address,
                    reason.explanation());
        }
        byAddress.put(address, new Entry(reason, clock.monotonicMillis()));
    }

    /** Ends the report of a peer that has been admitted. */
    synchronized void remove(String address) {
        if (byAddress.remove(address) != null) {
            LOG.info("a refused peer is now admitted to the cluster bus peer={}", address);
        }
    }

    /** Returns the number of refused connections since startup. */
    synchronized long total() {
        return total;
    }

    /** Returns each recent peer as its address, followed by the reason in parentheses. */
    synchronized List<String> current() {
        expire();
        return byAddress.entrySet().stream()
                .map(peer -> peer.getKey() + " (" + peer.getValue().reason().code() + ")")
                .sorted()
                .toList();
    }

    private void expire() {
        byAddress.values().removeIf(entry -> clock.monotonicMillis() - entry.millis() >= REPORT_MILLIS);
    }
}
