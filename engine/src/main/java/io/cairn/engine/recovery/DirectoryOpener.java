package io.cairn.engine.recovery;

import io.cairn.engine.directory.DataDirectory;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.directory.Generation;
import io.cairn.engine.directory.Image;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.state.AppliedBound;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.replay.Applier;
import io.cairn.engine.replay.CommandExecutor;
import io.cairn.engine.replay.Replay;
import io.cairn.engine.replay.UnitFailedException;
import io.cairn.engine.resp.ProtocolException;
import io.cairn.platform.time.Stopwatch;
import io.cairn.wal.Wal;
import io.cairn.wal.WalIdentity;
import java.io.IOException;
import java.nio.file.Files;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens a data directory and recovers the rows up to the end of the WAL, or on a replica up to its
 * {@link AppliedBound}.
 *
 * <ol>
 *   <li>Open the row store and the WAL of the current generation. Each verifies itself.
 *   <li>Check that they match: the applied offset must lie within the WAL, under a replication ID that the WAL knows.
 *   <li>Verify the WAL records after the applied offset, then replay them.
 * </ol>
 *
 * <p>With the memory engine, the row store is loaded from its {@link Image}, which is first created from the RocksDB
 * store if there is only that. The store remains, and is usable for as long as it matches the WAL. A return to it deletes
 * the image, which would otherwise outlive its WAL or keep writes that the WAL later discards.
 *
 * <p><i>Confined to the opening thread.</i>
 */
public final class DirectoryOpener {
    private static final Logger LOG = LoggerFactory.getLogger(DirectoryOpener.class);

    private final DataDirectory data;
    private final EngineOptions options;
    private final @Nullable String examined;
    private final EngineContext context;
    private final CommittableBatch batch;
    private final CommandExecutor executor;
    private Applier.@Nullable Stop stop;

    /**
     * @param examined a generation whose rows and WAL are already known to match, or null
     */
    public DirectoryOpener(
            DataDirectory data,
            EngineOptions options,
            @Nullable String examined,
            EngineContext context,
            CommittableBatch batch,
            CommandExecutor executor) {
        this.data = data;
        this.options = options;
        this.examined = examined;
        this.context = context;
        this.batch = batch;
        this.executor = executor;
    }

    /** Returns the failure at which the replay of a replica's WAL stopped, or null. */
    public Applier.@Nullable Stop stop() {
        return stop;
    }

    public Generation open(DataDirectory.@Nullable Current current) throws IOException {
        long started = Stopwatch.nanos();
        OptionalLong bound = OptionalLong.empty();
        Generation generation;
        if (current == null || current.stage() == DataDirectory.Stage.MAKING) {
            generation = firstGeneration();
        } else if (options.memory()) {
            generation = openInMemory(current);
        } else {
            bound = AppliedBound.read(
                    data.store(current.generation()), options.wal().bootId().get());
            generation = Generation.open(
                    data, options, current.generation(), current.generation().equals(examined));
        }
        context.keyspace(generation.keyspace());
        try {
            Generation.requireMode(data, options, generation.keyspace().state());
            SlotConversion.deleteCopies(generation.keyspace());
            long replayed = replay(generation.keyspace(), current != null && current.replica(), bound);
            generation = inSlots(generation);
            context.keyspace(generation.keyspace());
            data.deleteLeftovers(generation.name());
            if (!options.memory()) {
                Image.delete(data.generation(generation.name()));
            }
            data.upgradeCurrent();
            LOG.info(
                    "recovery completed generation={} id={} offset={} replayed_bytes={} lag_bytes={} millis={}",
                    generation.name(),
                    generation.keyspace().state().identity().id(),
                    generation.keyspace().end(),
                    replayed,
                    generation.keyspace().lagBytes(),
                    (Stopwatch.nanos() - started) / 1_000_000);
            return generation;
        } catch (IOException | RuntimeException e) {
            generation.close();
            throw e;
        }
    }

    private Generation inSlots(Generation generation) throws IOException {
        if (!options.slots() || generation.keyspace().state().hasSlots()) {
            return generation;
        }
        Generation converted = generation.with(SlotConversion.run(generation.keyspace()));
        converted.forgetEarlierRows(options.databases());
        return converted;
    }

    /**
     * Returns the offset that a replica must reach before it serves reads. Its WAL may be far ahead of that, and the rest
     * is left to the applier, as it was before the restart.
     */
    private long replicaTarget(Keyspace keyspace, OptionalLong bound) {
        long limit = keyspace.state().offset() + Math.min(keyspace.lagBytes(), options.replayBytesMax());
        // After a failed sync the page cache is in doubt, and a conversion to slots should see the backlog's keys.
        boolean isSufficient = Wal.require(keyspace.wal()).recovery().sameBoot()
                && options.slots() == keyspace.state().hasSlots();
        long known = Math.min(bound.orElse(limit), keyspace.end());
        return isSufficient ? known : Math.max(known, limit);
    }

    /** Replays the WAL after the applied offset, and returns the number of bytes. */
    private long replay(Keyspace keyspace, boolean ofReplica, OptionalLong bound) throws IOException {
        long from = keyspace.state().offset();
        long target = ofReplica && !options.memory() ? replicaTarget(keyspace, bound) : keyspace.end();
        AppliedBound next = keyspace.appliedBound();
        if (ofReplica && next != null) {
            next.raiseTo(Math.max(from, target)); // a crash during the replay must not leave a lower bound
        }
        if (from == keyspace.end()) {
            return 0;
        }
        Wal wal = Wal.require(keyspace.wal());
        wal.verify(from);

        try (Replay replay = Replay.ofRecovery(batch, executor)) {
            while (keyspace.state().offset() < target
                    && replay.applyChunk(Math.min(
                            Replay.CHUNK_BYTES, target - keyspace.state().offset()))) {
                // Each call applies one chunk.
            }
        } catch (UnitFailedException e) {
            if (!ofReplica) {
                throw new IOException(
                        "WAL position " + e.position() + ": command " + e.command() + " cannot be run: "
                                + e.getMessage() + "; use the version of Cairn that wrote it",
                        e);
            }
            stop = new Applier.Stop(e.position(), e.command(), String.valueOf(e.getMessage()), e.isTooLarge());
        } catch (ProtocolException e) {
            throw new IOException("WAL position " + keyspace.state().offset() + ": " + e.getMessage(), e);
        }
        return keyspace.state().offset() - from;
    }

    // ---- memory mode

    private Generation openInMemory(DataDirectory.Current current) throws IOException {
        String name = current.generation();
        if (!options.log()) {
            requireNothingToLose(name);
            return firstGeneration();
        }
        if (!Files.exists(data.image(name))) {
            if (!Files.exists(data.store(name))) { // see MissingImage
                throw new IOException("cannot rebuild the in-memory data: image " + data.image(name) + " is missing");
            }
            Generation.takeRenewedLog(data, name);
            Generation.takeRowsIntoMemory(data, options, name);
        }
        return Generation.open(data, options, name);
    }

    /** The memory engine without a WAL starts empty every time. Existing files belong to a different configuration. */
    private void requireNothingToLose(String generation) throws IOException {
        if (Files.exists(data.store(generation)) || Files.exists(data.wal(generation))) {
            throw new IOException("data directory " + data.root() + " holds data of a server with a WAL, which engine "
                    + "memory with wal no would discard: start it as before, or choose another directory");
        }
    }

    private Generation firstGeneration() throws IOException {
        data.announceFirst();
        data.deleteLeftovers(null);
        Generation generation =
                Generation.create(data, options, WalIdentity.of(options.newId().get()), 0);
        data.current(generation.name(), DataDirectory.Stage.PRIMARY);
        return generation;
    }
}
