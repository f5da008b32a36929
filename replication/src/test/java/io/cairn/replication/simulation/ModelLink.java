package io.cairn.replication.simulation;

import io.cairn.replication.quorum.Epoch;
import io.cairn.replication.quorum.Follower;
import io.cairn.replication.quorum.Leader;
import io.cairn.replication.quorum.QuorumHello;
import io.cairn.replication.quorum.Report;
import io.cairn.replication.quorum.Voter;
import java.util.List;

/**
 * A connection between two {@link ModelNode}s. Messages arrive in order after a random delay. A partition drops all
 * further messages in its direction, and the connection times out later.
 *
 * <p><i>Confined to the scheduler's thread.</i>
 */
final class ModelLink {
    private static final long TIMEOUT_MILLIS = 2000;

    /** One direction of the connection. */
    private final class Direction {
        private final ModelNode from;
        private final ModelNode to;
        private long arrivalMillis;
        private boolean isBroken;

        Direction(ModelNode from, ModelNode to) {
            this.from = from;
            this.to = to;
        }

        void send(Runnable message) {
            int delay = world.random().nextInt(world.random().nextInt(20) == 0 ? 300 : 10);
            arrivalMillis = Math.max(arrivalMillis, world.millis() + delay);
            world.after(arrivalMillis - world.millis(), () -> {
                if (!isBroken && !group.reaches(from, to)) {
                    isBroken = true;
                    world.after(to.isUp ? TIMEOUT_MILLIS : 0, ModelLink.this::close);
                }
                if (isOpen && !isBroken) {
                    message.run();
                }
            });
        }
    }

    private final ModelGroup group;
    private final World world;
    private final ModelNode replica;
    private final ModelNode primary;
    private final Direction up;
    private final Direction down;
    private final String address;
    private boolean isOpen = true;

    private Leader leader; // the primary's side
    private Follower follower;
    private Report announced;
    private boolean isCaughtUp;
    private int sent;

    private Report reported; // the replica's side
    private Epoch epoch;
    private long confirmed;
    private boolean isOnline;

    ModelLink(ModelGroup group, World world, ModelNode replica, ModelNode primary) {
        this.group = group;
        this.world = world;
        this.replica = replica;
        this.primary = primary;
        this.up = new Direction(replica, primary);
        this.down = new Direction(primary, replica);
        this.address = "node:" + primary.port;
        QuorumHello hello = replica.voter.hello(address);
        reported = hello.report();
        up.send(() -> {
            primary.feeds.add(this);
            QuorumHello reply = primary.answerHello(QuorumHello.parse(hello.encode()), replica);
            List<Integer> history = List.copyOf(primary.wal);
            down.send(() -> meet(hello, reply, history));
        });
    }

    boolean isOpen() {
        return isOpen;
    }

    boolean isOnline() {
        return isOpen && isOnline;
    }

    void close() {
        if (isOpen) {
            isOpen = false;
            primary.feeds.remove(this);
            if (follower != null) {
                world.after(0, () -> {
                    if (primary.isUp && primary.leader == leader) {
                        leader.detach(follower);
                    }
                });
            }
        }
    }

    private void meet(QuorumHello hello, QuorumHello reply, List<Integer> history) {
        int common = replica.commonPrefix(history);
        Voter.Relation relation = common == replica.wal.size() ? Voter.Relation.PREFIX : Voter.Relation.DIVERGED;
        Report before = replica.voter.report();
        if (replica.voter.meet(address, reply, primary.isForeign ? Voter.Relation.UNKNOWN : relation)
                != Voter.Decision.FOLLOW) {
            close();
            return;
        }
        if (primary.isForeign && before.isMember()) {
            throw new ModelGroup.LostWrite("member " + replica.port + " follows a foreign primary" + group);
        }
        if (!replica.wal.isEmpty() && world.random().nextInt(20) == 0 && group.mayDamage()) {
            replica.voter.forgetProgress(); // a full resync from an old snapshot
            common = world.random().nextInt(common + 1);
        }
        replica.truncate(common);
        replica.disconnectReplicas("the history has changed");
        int position = common;
        up.send(() -> psync(hello, position));
    }

    private void psync(QuorumHello hello, int position) {
        boolean isLeading = primary.leader.phase() == Leader.Phase.LEADING;
        if (!isLeading && !primary.isLinkUp()) {
            close();
            return;
        }
        leader = primary.leader;
        follower = isLeading ? leader.attach(hello) : null;
        sent = position;
        down.send(() -> isOnline = true);
        pump();
    }

    void pump() {
        if (!isOpen || leader == null) {
            return;
        }
        while (sent < primary.logged()) {
            int end = sent + 1 + world.random().nextInt((int) primary.logged() - sent);
            List<Integer> entries = List.copyOf(primary.wal.subList(sent, end));
            sent = end;
            down.send(() -> {
                replica.append(entries);
                confirm();
            });
        }
        Report latest = leader.announcement();
        if (follower != null && sent == primary.wal.size() && latest != null && !latest.equals(announced)) {
            announced = latest;
            down.send(() -> {
                epoch = replica.voter.adopt(latest) ? latest.adopted() : null;
                confirmed = -1;
                tick();
            });
        }
        if (follower != null && sent == primary.wal.size() && !isCaughtUp) {
            isCaughtUp = true;
            leader.caughtUp(follower);
        }
    }

    void tick() {
        if (!isOnline || follower == null) {
            return;
        }
        Report now = replica.voter.report();
        if (!now.hasSameStateAs(reported)) {
            reported = now;
            up.send(() -> leader.reported(follower, now));
        }
        up.send(() -> follower.heard(world.millis()));
        confirm();
    }

    private void confirm() {
        long offset = epoch == null ? -1 : replica.voter.acknowledgeable(epoch);
        if (epoch != null && offset > confirmed) {
            confirmed = offset;
            up.send(() -> leader.logged(follower, offset));
        }
    }
}
