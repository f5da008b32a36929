package io.cairn.replication.exploration;

import io.cairn.replication.exploration.Event.Kind;
import io.cairn.replication.quorum.Election;
import io.cairn.replication.quorum.Eligibility;
import io.cairn.replication.quorum.Leader;
import java.util.ArrayList;
import java.util.List;

/**
 * Everything that can happen next in a state of the group. Any node may be pointed at any primary, and any connection
 * may break. A node that is down or cut off is one whose steps are not taken, so no step is needed for that.
 *
 * <p>A handshake is one step, and so is the transfer of one entry or announcement.
 *
 * <p><i>Confined to the test's thread.</i>
 */
final class Steps {
    private final GroupState state;
    private final List<GroupState> successors = new ArrayList<>();

    private Steps(GroupState state) {
        this.state = state;
    }

    static List<GroupState> from(GroupState state) {
        Steps steps = new Steps(state);
        for (int node = 0; node < state.size(); node++) {
            for (int other = 0; other < state.size(); other++) {
                if (other != node) {
                    steps.replicate(node, other);
                }
            }
            if (!state.isClone(node)) {
                steps.asPrimary(node);
                steps.elect(node);
                steps.fail(node);
                steps.reconfigure(node);
            }
        }
        return steps.successors;
    }

    private void add(GroupState next) {
        if (next.settle()) {
            successors.add(next);
        }
    }

    private void add(int node, String verb, Kind kind) {
        add(state.then(node, verb, -1).with(node, new Event(kind)));
    }

    private void add(Bound bound, int node, String verb, Event event) {
        if (state.allows(bound)) {
            add(state.then(node, verb, -1).spend(bound).with(node, event));
        }
    }

    private void replicate(int replica, int primary) {
        NodeState source = state.node(primary);
        if (source.feeds(replica)) {
            add(state.then(primary, "disconnects", replica).with(primary, new Event(Kind.DETACH, replica, "")));
            if (state.isInTransit(replica, primary)) {
                add(state.then(primary, "hears from", replica).deliver(replica, primary));
            }
            if (state.node(replica).primary == primary) {
                stream(replica, primary);
            }
        } else if (source.isPrimary() && (!state.isClone(replica) || source.feeds(ExploredNode.ORIGINAL))) {
            connect(replica, primary, true);
            if (state.allows(Bound.DELAYS)) {
                connect(replica, primary, false);
            }
        }
    }

    private void connect(int replica, int primary, boolean isAnswered) {
        add(handshake(state, replica, primary, isAnswered));
    }

    static GroupState handshake(GroupState state, int replica, int primary, boolean isAnswered) {
        GroupState next = state.then(replica, isAnswered ? "sends a hello to" : "gets no reply from", primary);
        String hello = next.apply(replica, new Event(Kind.DIAL, primary, ""));
        String reply = next.apply(primary, new Event(Kind.HELLO, replica, hello));
        if (isAnswered) {
            next.apply(replica, new Event(Kind.MEET, primary, reply, next.node(primary).wal));
            if (next.node(replica).primary == primary && next.node(primary).phase == Leader.Phase.LEADING) {
                next.apply(primary, new Event(Kind.ATTACH, replica, hello));
            }
        }
        return next;
    }

    private void stream(int replica, int primary) {
        NodeState source = state.node(primary);
        int position = state.node(replica).wal.length();
        if (position < source.wal.length()) {
            add(state.then(replica, "receives an entry from", primary)
                    .with(replica, new Event(Kind.APPEND, -1, source.wal.substring(position, position + 1))));
        }
        if (position == source.wal.length()) {
            GroupState next = state.then(replica, "catches up with", primary);
            if (!source.announcement.isEmpty() && !source.announcement.equals(state.node(replica).announced)) {
                next.apply(replica, new Event(Kind.ADOPT, -1, source.announcement));
            }
            add(next.with(primary, new Event(Kind.CAUGHT_UP, replica, "")));
        }
    }

    private void asPrimary(int node) {
        NodeState own = state.node(node);
        if (own.isPrimary()) {
            add(node, "lets its delays expire", Kind.TIMEOUT);
        }
        if (own.isServing || own.phase == Leader.Phase.ELECTING) { // a candidate logs Sentinel's PUBLISH
            add(Bound.WRITES, node, "writes", new Event(Kind.APPEND, -1, "" + (state.spent(Bound.WRITES) + 1)));
        }
        if (own.donor >= 0) {
            add(node, "fails to fetch", Kind.FAIL_FETCH);
            NodeState donor = state.node(own.donor);
            if (own.hasReachedDonor) {
                add(node, "fetches an entry", Kind.CONTINUE_FETCH);
            } else {
                add(state.then(node, "begins to fetch from", own.donor)
                        .with(node, new Event(Kind.BEGIN_FETCH, -1, donor.encodedReport, donor.wal)));
            }
        }
    }

    private void elect(int node) {
        NodeState own = state.node(node);
        if (own.isPrimary() || state.node(0).hasForgotten(own)) { // Nobody votes for a forgotten node.
            return;
        }
        add(Bound.PROMOTIONS, node, "is promoted", new Event(Kind.PROMOTE));
        if (own.report.isSynchronous()) {
            add(Bound.CANDIDACIES, node, "stands on the bus", new Event(Kind.STAND));
        }
        if (own.busStep == Election.Step.FETCH || own.busStep == Election.Step.LEAD) {
            add(node, "wins the votes", Kind.WIN_VOTES);
        }
        for (int other = 0; other < state.size() && !state.isClone(other); other++) {
            if (other != node && own.fencesOthers) {
                add(state.then(node, "fences", other).with(other, new Event(Kind.FENCE, -1, own.encodedReport)));
            }
            if (other != node && own.busStep == Election.Step.FENCE) {
                add(state.then(node, "receives the report of", other)
                        .with(node, new Event(Kind.HEAR, -1, state.node(other).encodedReport)));
            }
        }
    }

    private void fail(int node) {
        NodeState own = state.node(node);
        add(Bound.CRASHES, node, "crashes and restarts", new Event(Kind.CRASH));
        for (int kept = own.synced; state.allows(Bound.POWER_LOSSES) && kept <= own.wal.length(); kept++) {
            add(Bound.POWER_LOSSES, node, "loses power", new Event(Kind.LOSE_POWER, -1, own.wal.substring(0, kept)));
        }
        if (state.allows(Bound.LOST_VOLUMES)) {
            GroupState next = state.then(node, "loses its volume", -1).spend(Bound.LOST_VOLUMES);
            for (int other = 0; state.allows(Bound.CLUSTER) && other < state.size(); other++) {
                next.apply(other, new Event(Kind.FORGET, -1, own.report.node()));
            }
            add(next.with(node, new Event(Kind.LOSE_VOLUME)));
        }
    }

    private void reconfigure(int node) {
        NodeState own = state.node(node);
        if (!own.isPrimary() && own.report.eligibility() == Eligibility.ELIGIBLE) {
            add(Bound.LEAVES, node, "becomes ineligible", new Event(Kind.LEAVE));
        }
        if (!own.isPrimary() && own.report.eligibility() == Eligibility.ELIGIBLE) {
            add(Bound.FULL_DISKS, node, "runs out of disk space", new Event(Kind.FILL_DISK));
        }
        if (own.report.eligibility() == Eligibility.CANNOT_WRITE) {
            add(node, "has disk space again", Kind.FREE_DISK);
        }
        if (node == ExploredNode.ORIGINAL && !own.isPrimary() && state.allows(Bound.FORGETS)) {
            GroupState next = state.then(node, "is forgotten", -1).spend(Bound.FORGETS);
            for (int other = 0; other < node; other++) {
                next.apply(other, new Event(Kind.FORGET, -1, own.report.node()));
            }
            add(next);
        }
        if (node == 0 && state.allows(Bound.RAISES)) {
            GroupState next = state.then(node, "and the others raise N", -1).spend(Bound.RAISES);
            for (int each = 0; each < state.size(); each++) {
                next.apply(each, new Event(Kind.RAISE));
            }
            add(next);
        }
    }
}
