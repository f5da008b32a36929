package io.cairn.engine;

import io.cairn.engine.directory.ActiveGeneration;
import io.cairn.engine.directory.DataDirectory;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.directory.LostWrites;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.keyspace.state.SlotImports;
import io.cairn.engine.replay.Applier;
import io.cairn.engine.replay.CommandExecutor;
import io.cairn.engine.replay.Replay;
import io.cairn.engine.replay.UnitFailedException;
import io.cairn.engine.resp.ProtocolException;
import io.cairn.engine.rows.StorageException;
import io.cairn.wal.WalIdentity;
import java.io.IOException;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Changes a node's role and its replication IDs. {@link Engine} documents each operation.
 *
 * <p>Every change runs while all batches are excluded.
 *
 * <p><i>Thread-safe.</i>
 */
final class ReplicationHistory {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicationHistory.class);

    private final DataDirectory data;
    private final EngineOptions options;
    private final EngineContext context;
    private final ActiveGeneration active;
    private final CommittableBatch control;
    private final CommandExecutor executor;
    private final Applier applier;

    ReplicationHistory(
            DataDirectory data,
            EngineOptions options,
            ActiveGeneration active,
            CommittableBatch control,
            CommandExecutor executor,
            Applier applier) {
        this.data = data;
        this.options = options;
        this.context = control.context();
        this.active = active;
        this.control = control;
        this.executor = executor;
        this.applier = applier;
    }

    boolean isNew() {
        return !active.isReplica()
                && active.offset() == 0
                && active.identity().formers().isEmpty();
    }

    void begin() {
        if (active.isReplica()) {
            return;
        }
        active.exclusively(this::abortImports);
        active.exclusively(() -> {
            if (!active.wal().isNew()) { // no other node can have a WAL that this process created
                String next = options.newId().get();
                context.keyspace()
                        .ids()
                        .replace(
                                isNew()
                                        ? WalIdentity.of(next)
                                        : active.identity().continuedAs(next, active.offset()),
                                context.steps());
            }
            if (active.dataSet() == null || isNew()) { // an empty directory may have been copied
                nameDataSet(active.identity().id());
            }
        });
    }

    /** A failure is only logged, because a node works without the ID, and the next start or resync records it. */
    private void nameDataSet(String id) {
        try {
            active.generation().dataSet().set(id);
            LOG.info("recorded the data set ID data_set={}", id);
        } catch (IOException e) {
            LOG.warn("cannot record the data set ID data_set={}", id, e);
        }
    }

    void adoptDataSet(String id, BooleanSupplier mayProceed) {
        if (!id.equals(active.dataSet())) {
            active.exclusively(() -> {
                if (mayProceed.getAsBoolean()) {
                    nameDataSet(id);
                }
            });
        }
    }

    void follow() {
        active.exclusively(() -> {
            if (!active.isReplica()) {
                active.changeRole(true);
            }
        });
    }

    void promote(boolean appliesRest, PromotionListener listener) {
        active.exclusively(() -> {
            if (!active.isReplica()) {
                listener.accepted(false);
                return;
            }
            Keyspace keyspace = context.keyspace();
            boolean isFullyApplied = keyspace.lagBytes() == 0 || (appliesRest && applyRest(keyspace));
            listener.accepted(!isFullyApplied);
            WalIdentity next = active.identity().continuedAs(options.newId().get(), active.applied());
            if (isFullyApplied) {
                context.keyspace().ids().replace(next, context.steps());
            } else {
                LostWrites.keepUnapplied(
                        data, active.generation().wal(), context.keyspace().state());
                active.cutLog(() -> active.generation().cutAtApplied(data, options, next, context.steps()));
            }
            context.keyspace().dialects().lead(active.offset()); // at the first write, it would disconnect the replicas
            context.keyspace().forceSelect();
            if (active.dataSet() == null) {
                nameDataSet(next.id());
            }
            active.changeRole(false);
            applier.resume();
            abortImports();
            LOG.info(
                    "promoted to primary id={} previous={} offset={}",
                    next.id(),
                    next.previousId(),
                    next.previousEnd());
        });
    }

    /**
     * Aborts the slot imports in progress, since a partial import is useless. In cluster mode the node may own the
     * slots by now, so the decision is left to the cluster layer.
     */
    private void abortImports() {
        SlotImports imports = context.keyspace().state().imports();
        if (!imports.isEmpty() && !context.keyspace().state().hasSlots()) {
            control.commit();
            control.begin(); // restart the batch on the current keyspace
            control.whole().abortImports();
            LOG.warn("aborted slot imports in progress moves={}", imports.arriving());
        }
    }

    /** Applies the rest of the WAL on the calling thread. Returns false if a command cannot be executed. */
    private boolean applyRest(Keyspace keyspace) {
        try (Replay rest = Replay.ofPromotion(control, executor)) {
            rest.applyRest();
            return true;
        } catch (UnitFailedException e) {
            if (e.isTooLarge()) { // the writes may have been acknowledged, and a larger heap recovers them
                throw new StorageException("MISCONF the WAL cannot be applied to its end: " + e.getMessage(), e);
            }
            LOG.warn(
                    "truncating the WAL at a command that cannot be applied offset={} command={} reason=\"{}\" discarded_bytes={}",
                    e.position(),
                    e.command(),
                    e.getMessage(),
                    keyspace.lagBytes());
            return false;
        } catch (IOException | ProtocolException e) {
            throw new StorageException("MISCONF the WAL cannot be applied to its end: " + e.getMessage(), e);
        }
    }

    boolean adopt(WalIdentity primary, BooleanSupplier mayProceed) {
        boolean[] adopted = new boolean[1];
        active.exclusively(() -> {
            if (!mayProceed.getAsBoolean()) {
                return;
            }
            adopted[0] = true;
            Keyspace keyspace = context.keyspace();
            WalIdentity own = keyspace.state().identity();
            if (!own.id().equals(primary.id())) {
                keyspace.ids().replace(own.followedBy(primary, keyspace.end()), context.steps());
                LOG.info(
                        "adopted the primary's replication ID id={} previous={} offset={}",
                        primary.id(),
                        own.id(),
                        keyspace.end());
            }
        });
        return adopted[0];
    }

    void renewIdentity() {
        active.exclusively(() -> {
            String next = options.newId().get();
            // Two steps are needed because a crash may leave the rows one ID change behind the WAL, and recovery must
            // still find that they share a history.
            context.keyspace().ids().replace(active.identity().continuedAs(next, active.offset()), context.steps());
            context.keyspace().ids().replace(WalIdentity.of(next), context.steps());
        });
    }
}
