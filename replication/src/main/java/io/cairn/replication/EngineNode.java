package io.cairn.replication;

import io.cairn.engine.Engine;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.types.IndexDefinitions;
import io.cairn.engine.types.Libraries;
import io.cairn.replication.quorum.Eligibility;
import io.cairn.replication.quorum.LocalNode;
import io.cairn.replication.quorum.Membership;
import io.cairn.replication.quorum.VoterState;
import io.cairn.wal.CommitLog;
import io.cairn.wal.RecoveryReport;
import io.cairn.wal.Wal;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects the failover protocol to an engine. It loads the protocol's state from the {@link QuorumFile}, determines
 * whether the WAL may have lost its tail, and passes changes to a {@link VoterStore}. A node without a WAL stores nothing.
 *
 * <p><i>Thread-safe.</i>
 */
public final class EngineNode implements LocalNode {
    private static final Logger LOG = LoggerFactory.getLogger(EngineNode.class);

    private final Engine engine;
    private final Supplier<QuorumSettings> settings;
    private final Path directory;
    private volatile String id;
    private volatile VoterStore store = VoterStore.NONE;
    private volatile boolean hadHistory; // whether the WAL had bytes at the start, which may include writes
    private VoterState state = VoterState.NONE; // guarded by this

    /** Creates the node with a new ID. It reads nothing yet. */
    public EngineNode(Engine engine, Supplier<QuorumSettings> settings) {
        this.engine = engine;
        this.settings = settings;
        this.directory = engine.options().directory();
        this.id = engine.options().newId().get();
    }

    /** Returns the ID under which the node of a data directory is a member of its group, or null if it has none. */
    public static @Nullable String storedId(Path directory) throws IOException {
        QuorumFile file = QuorumFile.read(directory);
        return file == null || file.isCopy(directory) ? null : file.node();
    }

    /** Reads the stored state. The engine must have been recovered. */
    synchronized VoterState load() throws IOException {
        hadHistory = offset() > 0;
        if (!(engine.wal() instanceof Wal wal)) {
            return state;
        }
        QuorumFile file = QuorumFile.read(directory);
        store = new QuorumFileStore(directory, () -> Wal.require(engine.wal()), this::bootId);
        if (file == null) {
            return state;
        }
        state = file.state().shard() == null ? file.state().withShard(shard()) : file.state();
        Membership membership = state.membership();
        if (!file.isCopy(directory)) {
            id = file.node(); // a copy gets a new ID, so that it cannot answer for the original in an election
        } else if (membership != null && membership.current().members().equals(Set.of(file.node()))) {
            state = VoterState.NONE; // there is no member that the copy could hear from
        }
        String loss =
                file.isOriginal(directory) ? lossOf(file, wal.recovery()) : "the data directory was copied or restored";
        if (loss != null && state.group() != null) {
            LOG.warn("this node may lack writes that it has acknowledged reason=\"{}\" offset={}", loss, offset());
            state = wal.recovery().created() ? state.withoutProgress() : state.withLostTail();
        }
        return state;
    }

    private @Nullable String lossOf(QuorumFile file, RecoveryReport recovery) {
        if (recovery.created() || recovery.end() < file.offset()) {
            return "the WAL is shorter than it was";
        }
        String bootId = file.bootId();
        boolean trustsPageCache = bootId().equals(bootId) && (recovery.sameBoot() || recovery.closedCleanly());
        return bootId == null || trustsPageCache ? null : "the machine restarted or a sync failed";
    }

    private String bootId() {
        return engine.options().wal().bootId().get();
    }

    @Override
    public String id() {
        QuorumSettings.InCluster cluster = settings.get().cluster();
        return cluster == null ? id : cluster.nodeId();
    }

    @Override
    public boolean rename() {
        if (settings.get().cluster() != null) {
            return false;
        }
        id = newId();
        return true;
    }

    @Override
    public String newId() {
        return engine.options().newId().get();
    }

    @Override
    public @Nullable String shard() {
        QuorumSettings.InCluster cluster = settings.get().cluster();
        return cluster == null ? null : cluster.shardId();
    }

    @Override
    public boolean isEmpty() {
        return !engine.keyspace().mayHaveKeys(ReadMode.MEMORY);
    }

    /** A commit in progress is in the WAL before its keys are counted. */
    @Override
    public boolean isUnwritten() {
        return engine.keyspace()
                .betweenCommits(() -> !hadHistory
                        && isEmpty()
                        && engine.context().changeCount() == 0
                        && engine.keyspace().lagBytes() == 0
                        && !Libraries.exist(engine.keyspace().store())
                        && !IndexDefinitions.exist(
                                engine.keyspace().state(), engine.keyspace().store()));
    }

    @Override
    public long offset() {
        return engine.offset();
    }

    @Override
    public long logged() {
        CommitLog wal = engine.wal();
        long replicable = wal.replicable();
        return store.recordsBoot() ? replicable : wal.durable();
    }

    @Override
    public Eligibility eligibility() {
        if (!engine.wal().isEnabled()) {
            return Eligibility.NO_WAL;
        }
        Eligibility configured = settings.get().eligibility();
        if (configured != Eligibility.ELIGIBLE) {
            return configured; // unlike a fault, this removes the node from the membership
        }
        if (engine.applier().stopped() != null) {
            return Eligibility.STOPPED;
        }
        if (engine.context().writeError() != null) {
            return Eligibility.CANNOT_WRITE;
        }
        return engine.keyspace().divergence().first() != null ? Eligibility.DIVERGED : Eligibility.ELIGIBLE;
    }

    @Override
    public synchronized void save(VoterState next) {
        // A standalone group stores what a group under Sentinel would, so that each can become the other.
        QuorumSettings.InCluster place = settings.get().cluster();
        boolean isInGroup = place != null && place.isGroup();
        try {
            store.save(isInGroup ? id() : id, isInGroup ? next.withShard(null) : next);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write the file quorum: " + e.getMessage(), e);
        }
        state = next;
    }

    /** Rewrites the file after a start or a change of {@code appendfsync}. Until then, only synced bytes count. */
    synchronized void refresh() {
        if (state.group() != null && store.isOutdated()) {
            try {
                save(state);
            } catch (UncheckedIOException e) {
                LOG.debug("cannot update the quorum state, retrying", e);
            }
        }
    }

    /** Rewrites the file if it is corrupt, and returns whether it was intact. */
    boolean scrub() throws IOException {
        if (store.isIntact()) {
            return true;
        }
        synchronized (this) {
            save(state);
        }
        return false;
    }

    /** Records a clean shutdown. */
    synchronized void close() {
        store.shutDown();
        if (state.group() != null) {
            try {
                save(state);
            } catch (UncheckedIOException e) {
                LOG.warn("cannot record the shutdown in the quorum state reason=\"{}\"", e.getMessage());
            }
        }
    }
}
