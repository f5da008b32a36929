package io.cairn.server.cluster.group;

import io.cairn.server.cluster.bus.PromotionReason;
import io.cairn.server.info.InfoValues;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The last changes of the primary that this node has seen since its start. Every node keeps them, so that they outlast
 * the restart of one.
 *
 * <p><i>Thread-safe.</i>
 */
final class RoleHistory {
    static final int MAX_CHANGES = 10;

    /** A primary, with its config epoch and the reason that it reports. */
    record Term(String id, String address, long epoch, PromotionReason reason) {}

    private record Change(long wallMillis, String from, Term to) {}

    private final Deque<Change> changes = new ArrayDeque<>(); // The latest one is first.
    private @Nullable Term current;

    /** Records the present primary. Its reason may arrive later than the news of its promotion. */
    synchronized void observe(Term primary, long wallMillis) {
        Term former = current;
        current = primary;
        Change last = changes.peekFirst();
        if (former != null && !former.id().equals(primary.id())) {
            changes.addFirst(new Change(wallMillis, former.address(), primary));
            if (changes.size() > MAX_CHANGES) {
                changes.removeLast();
            }
        } else if (last != null
                && last.to().epoch() == primary.epoch()
                && primary.reason() != PromotionReason.UNKNOWN
                && primary.reason() != last.to().reason()) {
            changes.removeFirst();
            changes.addFirst(new Change(last.wallMillis(), last.from(), primary));
        }
    }

    /** Returns the changes as INFO shows them, the latest one first. */
    synchronized List<InfoValues> lines() {
        return changes.stream()
                .map(change -> new InfoValues()
                        .add("time", change.wallMillis() / 1000)
                        .add("epoch", change.to().epoch())
                        .add("from", change.from())
                        .add("to", change.to().address())
                        .add("reason", change.to().reason().code()))
                .toList();
    }
}
