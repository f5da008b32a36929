package io.cairn.replication.simulation;

import io.cairn.replication.quorum.Address;
import io.cairn.replication.quorum.Eligibility;
import io.cairn.replication.quorum.Leader;
import io.cairn.replication.quorum.LocalNode;
import io.cairn.replication.quorum.QuorumHello;
import io.cairn.replication.quorum.Report;
import io.cairn.replication.quorum.Voter;
import io.cairn.replication.quorum.VoterState;
import java.util.ArrayList;
import java.util.List;

/**
 * A node that runs the real {@link Voter} and {@link Leader} on a WAL that is a list of numbers, one per offset. It has
 * no engine, so that thousands of seeds take only minutes.
 *
 * <p><i>Confined to the scheduler's thread.</i>
 */
final class ModelNode implements LocalNode, Leader.Host {
    /** The contents of a data directory. */
    record Copy(String id, List<Integer> wal, VoterState state) {}

    final int port;
    final List<Integer> wal = new ArrayList<>();
    final List<ModelLink> feeds = new ArrayList<>();
    Voter voter;
    Leader leader;
    ModelNode source; // null on a primary
    boolean isUp;
    boolean isAvailable;
    boolean isForeign; // it does not belong to the group
    Eligibility eligibility = Eligibility.ELIGIBLE;

    private final ModelGroup group;
    private final World world;
    private final boolean syncsAlways;
    private String id;
    private VoterState stored = VoterState.NONE;
    private int durable;
    private ModelLink link;
    private int roleChanges;

    ModelNode(ModelGroup group, World world, int port) {
        this.group = group;
        this.world = world;
        this.port = port;
        this.syncsAlways = world.random().nextInt(3) == 0;
        this.id = newId();
    }

    // ---- life cycle

    void start() {
        start(group.acks);
    }

    /** Starts with the given N in its configuration. */
    void start(int acks) {
        isUp = true;
        durable = wal.size();
        voter = new Voter(this, stored);
        leader = new Leader(voter, this);
        if (group.isCluster) {
            leader.departed(group.departed::contains);
        }
        leader.require(acks);
        if (source == null) {
            leader.start();
        }
        tick(voter);
    }

    private void tick(Voter life) {
        if (!isUp || life != voter) {
            return;
        }
        if (syncsAlways || world.random().nextInt(10) == 0) {
            durable = wal.size();
        }
        leader.tick();
        announce();
        if (source != null && (link == null || !link.isOpen())) {
            link = new ModelLink(group, world, this, source);
        } else if (link != null) {
            link.tick();
        }
        world.after(100, () -> tick(life));
    }

    void crash() {
        isUp = false;
        changeRole();
    }

    void losePower() {
        crash();
        truncate(durable + world.random().nextInt(wal.size() - durable + 1));
        stored = syncsAlways ? stored : stored.withLostTail();
    }

    Copy copy() {
        return new Copy(id, List.copyOf(wal), stored);
    }

    void restore(Copy copy) {
        restoreBlocks(copy);
        stored = stored.withLostTail();
    }

    /** Restores a copy that the node cannot recognize as one. */
    void restoreBlocks(Copy copy) {
        crash();
        truncate(0);
        id = copy.id();
        wal.addAll(copy.wal());
        stored = copy.state();
    }

    void empty() {
        restore(new Copy(newId(), List.of(), VoterState.NONE));
    }

    void follow(ModelNode primary) {
        if (source != primary) {
            source = primary;
            leader.stop();
            changeRole();
        }
    }

    void promote(Runnable startLeader) {
        if (source != null) {
            source = null;
            changeRole();
            startLeader.run();
        }
    }

    private void changeRole() {
        roleChanges++;
        if (link != null) {
            link.close();
            link = null;
        }
        disconnectReplicas("the role has changed");
    }

    // ---- WAL

    void append(List<Integer> entries) {
        wal.addAll(entries);
        durable = syncsAlways && world.random().nextBoolean() ? wal.size() : durable;
        announce();
    }

    void truncate(int size) {
        wal.subList(size, wal.size()).clear();
        durable = Math.min(durable, size);
    }

    int commonPrefix(List<Integer> other) {
        int common = 0;
        while (common < wal.size() && common < other.size() && wal.get(common).equals(other.get(common))) {
            common++;
        }
        return common;
    }

    QuorumHello answerHello(QuorumHello hello, ModelNode from) {
        QuorumHello reply = leader.answerHello(hello, new Address("", from.port));
        QuorumHello.Role role = isLinkUp() ? QuorumHello.Role.REPLICA : QuorumHello.Role.DISCONNECTED;
        return reply != null ? reply : voter.hello(role);
    }

    boolean isLinkUp() {
        return link != null && link.isOnline();
    }

    // ---- LocalNode

    @Override
    public String id() {
        return id;
    }

    @Override
    public long offset() {
        return wal.size();
    }

    @Override
    public long logged() {
        return syncsAlways ? durable : wal.size();
    }

    @Override
    public Eligibility eligibility() {
        return eligibility;
    }

    @Override
    public void save(VoterState state) {
        durable = wal.size();
        stored = state;
    }

    // ---- Leader.Host

    @Override
    public long millis() {
        return world.millis();
    }

    @Override
    public boolean rename() {
        if (!group.isCluster) {
            id = newId();
        }
        return !group.isCluster;
    }

    @Override
    public String shard() {
        return group.isCluster ? "shard" : null;
    }

    @Override
    public boolean isEmpty() {
        return wal.isEmpty();
    }

    @Override
    public boolean isUnassigned() {
        return false;
    }

    @Override
    public void required(int acks) {
        if (acks == 0 && leader.phase() != Leader.Phase.STOPPED && !isForeign) {
            if (leader.phase() != Leader.Phase.LEADING
                    || commonPrefix(group.committed)
                            < group.committedIn(voter.report().adopted())) {
                throw new ModelGroup.LostWrite("node " + port + " stops waiting for replicas" + group);
            }
            Leader lowered = leader;
            world.after(0, () -> lowered.require(group.acks)); // the operator corrects the configuration
        }
    }

    @Override
    public String newId() {
        return Integer.toHexString(world.random().nextInt()) + "_" + port;
    }

    @Override
    public long silenceMillis() {
        return 1000;
    }

    @Override
    public long absenceMillis() {
        return 3000;
    }

    @Override
    public void committed(long offset) {
        group.committed(this, (int) offset);
    }

    @Override
    public void available(boolean enough) {
        isAvailable = enough;
    }

    @Override
    public void announce() {
        for (ModelLink feed : feeds) {
            world.after(0, feed::pump);
        }
    }

    @Override
    public void disconnectReplicas(String reason) {
        List.copyOf(feeds).forEach(ModelLink::close);
    }

    /** Rewinds first and copies later, so that a crash or a role change can come in between. */
    @Override
    public void fetch(Report wanted, Address address) {
        int role = roleChanges;
        world.after(world.random().nextInt(50), () -> {
            if (role != roleChanges) {
                return;
            }
            ModelNode donor = group.at(address.port());
            Report report = donor != null && group.reaches(this, donor) ? donor.voter.report() : null;
            if (report == null || wanted.isAheadOf(report)) {
                leader.fetched(wanted.node(), null);
                return;
            }
            List<Integer> copy = List.copyOf(donor.wal);
            truncate(commonPrefix(copy));
            world.after(world.random().nextInt(200), () -> {
                if (role == roleChanges) {
                    append(copy.subList(wal.size(), copy.size()));
                    leader.fetched(wanted.node(), report);
                }
            });
        });
    }

    @Override
    public String toString() {
        return port + (isUp ? "" : " down") + (source == null ? " " + leader.status() : " follows " + source.port) + " "
                + voter.report().encode();
    }
}
