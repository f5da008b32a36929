package io.cairn.server.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests what the cluster could do if the primary a failed. */
class TopologyTest {
    private final List<ClusterNode> nodes = new ArrayList<>();
    private final Map<String, BitSet> slots = new HashMap<>();

    /** The first letter of an ID names the shard, whose primary has only that letter. */
    private Topology with(String id, NodeFlag... flags) {
        String shard = id.substring(0, 1);
        nodes.add(new ClusterNode(id, "127.0.0.1", 1, 0, 2, "", Set.of(flags), null, 1, shard));
        slots.computeIfAbsent(id, same -> new BitSet()).set(nodes.size(), id.equals(shard));
        return new Topology("a", nodes, slots, Map.of(), Map.of(), new BitSet(), Topology.State.OK, 1);
    }

    @Test
    void needsTheMembersOrAMajorityOfWorkingPrimaries() {
        with("a");
        Topology two = with("b");
        assertFalse(two.failoverSetup(true, false).hasVoters());
        assertTrue(two.failoverSetup(true, true).hasVoters());
        assertTrue(with("c").failoverSetup(true, false).hasVoters());
        assertFalse(with("d", NodeFlag.SUSPECTED).failoverSetup(true, false).hasVoters());
    }

    @Test
    void anAsynchronousClusterFailsOverWithThreeShardsAndACandidate() {
        assertTrue(with("a").failoverSetup(true, false).isAutomatic());
        with("b");
        with("c");
        Topology passive = with("a1", NodeFlag.REPLICA, NodeFlag.NO_FAILOVER);
        assertFalse(passive.failoverSetup(false, false).isAutomatic());
        assertTrue(with("b1", NodeFlag.REPLICA).failoverSetup(false, false).isAutomatic());
    }

    @Test
    void reachesOnlyTheWorkingNodesOfTheShard() {
        with("a");
        with("a1", NodeFlag.REPLICA);
        with("a2", NodeFlag.REPLICA, NodeFlag.FAILED);
        Topology all = with("b1", NodeFlag.REPLICA);
        assertEquals(
                List.of("a1"),
                Stream.of("a1", "a2", "b1", "forgotten")
                        .filter(all.failoverSetup(true, true).isReachable())
                        .toList());
    }
}
