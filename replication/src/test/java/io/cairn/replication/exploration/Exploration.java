package io.cairn.replication.exploration;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;

/**
 * A breadth-first search of all states that a group can reach within bounds. It remembers 63 bits of the fingerprints of the
 * visited states. Among 10^8 states, two share one with a probability of 0.05 %.
 *
 * <p><i>Confined to the test's thread.</i>
 */
public final class Exploration implements ToLongFunction<String> {
    /** Begins the message of the error for a state that violates the claim. */
    static final String VIOLATION = "a committed write is lost: ";

    private long[] visited = new long[1 << 10]; // open addressing; 0 is a free slot
    private int states;
    private final Consumer<GroupState> check;

    /** Creates a search for a lost write. */
    public Exploration() {
        this(state -> {});
    }

    /** Creates a search that also applies a check to every state. */
    Exploration(Consumer<GroupState> check) {
        this.check = check;
    }

    /**
     * Explores once, and returns the number of states.
     *
     * @param bounds see {@link Bound#parse}
     * @throws AssertionError with a shortest trace to a state that violates the claim
     * @throws IllegalArgumentException if the bounds allow something that never happens, so that they overstate the search
     */
    @Override
    public long applyAsLong(String bounds) {
        GroupState initial = new GroupState(new NodeState.Table(Bound.parse(bounds)));
        Queue<GroupState> frontier = new ArrayDeque<>();
        visit(initial.fingerprint());
        frontier.add(initial);
        boolean isComplete = false;
        while (!frontier.isEmpty()) {
            for (GroupState next : Steps.from(frontier.remove())) {
                String violation = next.violation();
                if (violation != null) {
                    throw new AssertionError(VIOLATION + violation + " after " + states + " states" + next.trace());
                }
                isComplete = isComplete || next.isComplete();
                if (visited[slotOf(next.fingerprintWithCrashLeft())] == 0 && visit(next.fingerprint())) {
                    check.accept(next);
                    frontier.add(next);
                }
            }
        }
        if (!isComplete) {
            throw new IllegalArgumentException("no path uses all of " + bounds + " and commits after a failover");
        }
        return states;
    }

    private boolean visit(long fingerprint) {
        if (states > visited.length / 2) {
            long[] old = visited;
            visited = new long[2 * old.length];
            for (long known : old) {
                if (known != 0) {
                    visited[slotOf(known)] = known;
                }
            }
        }
        int slot = slotOf(fingerprint);
        boolean isNew = visited[slot] == 0;
        visited[slot] = fingerprint | 1;
        states += isNew ? 1 : 0;
        return isNew;
    }

    /** The slot that holds the fingerprint, or else the free one for it. */
    private int slotOf(long fingerprint) {
        int slot = (int) (fingerprint >>> 1) & (visited.length - 1);
        while (visited[slot] != 0 && visited[slot] != (fingerprint | 1)) {
            slot = (slot + 1) & (visited.length - 1);
        }
        return slot;
    }
}
