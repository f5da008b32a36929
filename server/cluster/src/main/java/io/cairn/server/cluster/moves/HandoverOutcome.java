package io.cairn.server.cluster.moves;

import io.cairn.engine.entry.SlotRanges;
import io.cairn.server.cluster.ClusterNode;
import io.cairn.server.cluster.NodeFlag;
import io.cairn.server.cluster.Topology;
import java.io.IOException;
import java.util.BitSet;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The outcome of a slot handover, as reported by other nodes.
 *
 * <p><i>Immutable.</i>
 */
enum HandoverOutcome {
    /** Another node owns the slots. */
    TAKEN,
    /** The target has not taken the slots and never will. */
    LEFT,
    UNKNOWN;

    private static final Logger LOG = LoggerFactory.getLogger(HandoverOutcome.class);
    private static final List<String> ENDS = List.of("success", "failed", "cancelled", "cleaning-up");
    private static final int SLOTS_AT = 8; // The index of the first slot field in a line of CLUSTER NODES.

    private interface Question {
        HandoverOutcome ask(TargetLink link) throws IOException;
    }

    /** Queries a node on a new connection. */
    private static HandoverOutcome ask(MovingNode node, ClusterNode other, SlotMove move, Question question) {
        try (TargetLink link = TargetLink.connect(node, other)) {
            String refusal = link.logIn(node);
            if (refusal != null) {
                throw new IOException(refusal);
            }
            return question.ask(link);
        } catch (IOException | RuntimeException e) {
            LOG.warn(
                    "could not query a node for slot ownership move={} node={} reason={}", move, other, e.getMessage());
            return UNKNOWN;
        }
    }

    /** Queries the target. */
    static HandoverOutcome ask(MovingNode node, ClusterNode target, SlotMove move) {
        return ask(node, target, move, link -> ask(link, move));
    }

    /**
     * Queries all other reachable nodes. A target announces its takeover to them before it serves clients. With
     * synchronous replication it is only certain that some of its replicas know, so they must answer even if they have
     * failed.
     */
    static HandoverOutcome askOthers(MovingNode node, SlotMove move) {
        Topology now = node.control().topology();
        boolean isSynchronous = node.engine().context().committed().isActive();
        for (ClusterNode other : now.nodes()) {
            boolean isWitness = isSynchronous && move.target().equals(other.primaryId());
            boolean isAsked = !now.isMyself(other)
                    && !other.id().equals(move.target())
                    && (isWitness || !other.is(NodeFlag.FAILED))
                    && !other.is(NodeFlag.NO_ADDRESS)
                    && !other.is(NodeFlag.HANDSHAKE);
            HandoverOutcome said = isAsked ? ask(node, other, move, link -> owner(link, move)) : LEFT;
            if (said != LEFT) {
                return said;
            }
        }
        return LEFT;
    }

    /**
     * Reads the migration's state first and slot ownership second, so that a migration found to have ended cannot take
     * the slots afterwards.
     */
    static HandoverOutcome ask(TargetLink link, SlotMove move) throws IOException {
        Object moves = link.query("GETSLOTMIGRATIONS");
        if (moves == null) {
            return denied(move);
        }
        HandoverOutcome owner = owner(link, move);
        return owner == LEFT && !hasEnded(moves, move) ? UNKNOWN : owner;
    }

    /**
     * Checks whether a node other than the source owns the slots. A restarted node may know no owner at all: it saw the
     * source drop its claim, but no new claim.
     */
    private static HandoverOutcome owner(TargetLink link, SlotMove move) throws IOException {
        Object nodes = link.query("NODES");
        if (nodes == null) {
            return denied(move);
        }
        return slotsOfOthers(String.valueOf(nodes), move.source()).intersects(move.slots()) ? TAKEN : LEFT;
    }

    private static HandoverOutcome denied(SlotMove move) {
        LOG.warn(
                "if this slot migration is interrupted during the handover, writes to its slots stay blocked until masteruser is"
                        + " granted +cluster|getslotmigrations +cluster|nodes on the other nodes move={}",
                move);
        return UNKNOWN;
    }

    /**
     * Returns whether the target has no active import of these slots from the source. Matches by source and slots,
     * because a restarted target may not know the migration, and a restarted source does not know its name.
     */
    private static boolean hasEnded(Object moves, SlotMove move) {
        return ((List<?>) moves)
                .stream()
                        .map(each -> (List<?>) each)
                        .filter(fields -> move.source().equals(field(fields, "source_node")))
                        .filter(fields -> SlotRanges.of(String.valueOf(field(fields, "slot_ranges")))
                                .intersects(move.slots()))
                        .allMatch(fields -> ENDS.contains(String.valueOf(field(fields, "state"))));
    }

    private static Object field(List<?> fields, String name) {
        int at = fields.indexOf(name);
        return at < 0 || at + 1 == fields.size() ? "" : fields.get(at + 1);
    }

    private static BitSet slotsOfOthers(String nodes, String id) {
        BitSet slots = new BitSet(SlotRanges.SLOTS);
        nodes.lines().filter(line -> !line.startsWith(id)).forEach(line -> {
            String[] words = line.split(" ");
            for (int i = SLOTS_AT; i < words.length; i++) {
                if (!words[i].startsWith("[")) { // Brackets mark a key-by-key migration.
                    slots.or(SlotRanges.of(words[i]));
                }
            }
        });
        return slots;
    }
}
