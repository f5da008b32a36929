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
 * What became of slots that a target was allowed to take, as the target tells.
 *
 * <p><i>Immutable.</i>
 */
enum Outcome {
    /** Another node has them. */
    TAKEN,
    /** The target has not taken them, and will not. */
    LEFT,
    UNKNOWN;

    private static final Logger LOG = LoggerFactory.getLogger(Outcome.class);
    private static final List<String> ENDS = List.of("success", "failed", "cancelled", "cleaning-up");
    private static final int SLOTS_AT = 8; // in a line of CLUSTER NODES

    private interface Question {
        Outcome ask(TargetLink link) throws IOException;
    }

    /** Asks on a connection of its own. */
    private static Outcome ask(MovingNode node, ClusterNode other, SlotMove move, Question question) {
        try (TargetLink link = TargetLink.connect(node, other)) {
            String refusal = link.logIn(node);
            if (refusal != null) {
                throw new IOException(refusal);
            }
            return question.ask(link);
        } catch (IOException | RuntimeException e) {
            LOG.warn("a node does not tell who has slots move={} node={} reason={}", move, other, e.getMessage());
            return UNKNOWN;
        }
    }

    /** What the target says. */
    static Outcome ask(MovingNode node, ClusterNode target, SlotMove move) {
        return ask(node, target, move, link -> ask(link, move));
    }

    /** What all others say that work: a target tells them before it serves anybody. */
    static Outcome askOthers(MovingNode node, SlotMove move) {
        Topology now = node.control().topology();
        for (ClusterNode other : now.nodes()) {
            boolean isAsked = !now.isMyself(other)
                    && !other.id().equals(move.target())
                    && !other.is(NodeFlag.FAILED)
                    && !other.is(NodeFlag.NO_ADDRESS)
                    && !other.is(NodeFlag.HANDSHAKE);
            Outcome said = isAsked ? ask(node, other, move, link -> owner(link, move)) : LEFT;
            if (said != LEFT) {
                return said;
            }
        }
        return LEFT;
    }

    /** First how far the move is, then who has the slots: so what it had not taken by then it never takes. */
    static Outcome ask(TargetLink link, SlotMove move) throws IOException {
        Object moves = link.query("GETSLOTMIGRATIONS");
        if (moves == null) {
            return denied(move);
        }
        Outcome owner = owner(link, move);
        return owner == LEFT && !hasEnded(moves, move) ? UNKNOWN : owner;
    }

    /** A node that was started again may know of no owner: it had heard that the source does not claim the slots, and of nobody who does. */
    private static Outcome owner(TargetLink link, SlotMove move) throws IOException {
        Object nodes = link.query("NODES");
        if (nodes == null) {
            return denied(move);
        }
        return slotsOfOthers(String.valueOf(nodes), move.source()).intersects(move.slots()) ? TAKEN : LEFT;
    }

    private static Outcome denied(SlotMove move) {
        LOG.warn(
                "if this slot migration is interrupted during the handover, writes to its slots stay blocked until masteruser is"
                        + " granted +cluster|getslotmigrations +cluster|nodes on the other nodes move={}",
                move);
        return UNKNOWN;
    }

    /**
     * Whether the target takes none of these slots from the source any more. A target that was started again may not know the move, and a source that was
     * does not know its name.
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
                if (!words[i].startsWith("[")) { // on its way the older way
                    slots.or(SlotRanges.of(words[i]));
                }
            }
        });
        return slots;
    }
}
