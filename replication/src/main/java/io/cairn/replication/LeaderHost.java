package io.cairn.replication;

import io.cairn.engine.Engine;
import io.cairn.engine.keyspace.ack.CommittedOffset;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.replication.primary.ReplicaFeeds;
import io.cairn.replication.quorum.Address;
import io.cairn.replication.quorum.Leader;
import io.cairn.replication.quorum.Report;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/**
 * Connects a {@link Leader} to the engine's committed offset and to the replicas' connections.
 *
 * <p><i>Immutable.</i>
 *
 * @param fetcher starts a {@link TailFetch} on another thread
 */
record LeaderHost(
        Engine engine, ReplicaFeeds feeds, Supplier<QuorumSettings> settings, BiConsumer<Report, Address> fetcher)
        implements Leader.Host {
    private CommittedOffset offset() {
        return engine.context().committed();
    }

    @Override
    public long millis() {
        return engine.clock().monotonicMillis();
    }

    @Override
    public boolean isUnassigned() {
        QuorumSettings.InCluster cluster = settings.get().cluster();
        AppliedState state = engine.keyspace().state();
        return cluster != null
                && !cluster.hasSlots()
                && state.allKeys() == 0
                && state.imports().isEmpty();
    }

    @Override
    public void required(int acks) {
        offset().require(acks);
    }

    @Override
    public long silenceMillis() {
        return settings.get().silenceMillis();
    }

    @Override
    public long absenceMillis() {
        return settings.get().absenceMillis();
    }

    @Override
    public void committed(long upTo) {
        offset().advance(upTo);
    }

    @Override
    public long pendingProbe() {
        return offset().probes().pending();
    }

    @Override
    public void confirmed(long probe) {
        offset().probes().confirm(probe);
    }

    @Override
    public void available(boolean enough) {
        offset().available(enough);
    }

    @Override
    public void holdReads() {
        offset().holdAll();
    }

    @Override
    public void announce() {
        feeds.wakeAll();
    }

    @Override
    public void disconnectReplicas(String reason) {
        feeds.dropAll(reason);
    }

    @Override
    public void fetch(Report donor, Address address) {
        fetcher.accept(donor, address);
    }
}
