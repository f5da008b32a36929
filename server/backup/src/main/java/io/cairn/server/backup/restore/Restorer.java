package io.cairn.server.backup.restore;

import static io.cairn.server.command.TextBytes.ascii;

import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.Divergence;
import io.cairn.engine.keyspace.state.StepObserver;
import io.cairn.engine.offline.DirectoryRestore;
import io.cairn.engine.replay.CommandApplier;
import io.cairn.engine.replay.Replay;
import io.cairn.engine.replay.UnitFailedException;
import io.cairn.engine.resp.ProtocolException;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.StoreFullException;
import io.cairn.platform.SystemError;
import io.cairn.platform.time.Clock;
import io.cairn.server.backup.archive.Archive;
import io.cairn.server.backup.archive.ArchivedDataFiles;
import io.cairn.server.backup.archive.ArchivedSettings;
import io.cairn.server.backup.archive.Catalog;
import io.cairn.server.backup.archive.CorruptBackupException;
import io.cairn.server.backup.archive.Manifest;
import io.cairn.server.backup.storage.Prefetcher;
import io.cairn.server.config.GroupDirectives;
import io.cairn.server.config.PrivateFile;
import io.cairn.server.persistence.RestoreMark;
import io.cairn.server.replay.FileCommands;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Restores an archive into an empty directory: copies a base backup, then replays the WAL up to the recovery target.
 * Each command runs with the timestamp of its record as the current time.
 *
 * <p><i>Confined to the restoring thread.</i>
 */
public final class Restorer {
    private static final int COLLECT_INTERVAL_BYTES = 16 << 20;
    private static final String AS_REPLICA = "replica";
    private static final String OTHER_SOURCE =
            "use a backup of the primary, or start the replica with an empty directory";

    private static final String OVERRIDE = "use a backup of the primary, or accept this data with --allow-diverged";

    /** Receives progress reports. */
    public interface Listener {
        /** A message for the user. */
        void say(String text);

        /** Reports how much of the base backup has been copied. */
        default void copied(long bytes, long ofBytes) {}

        /** Reports how much of the WAL has been replayed. */
        default void ran(long bytes, long ofBytes) {}
    }

    /**
     * What was restored.
     *
     * <p><i>Immutable.</i>
     *
     * @param keys the number of keys, including those that have expired since
     * @param offset the WAL offset that was reached
     * @param momentMillis the time that the data corresponds to
     * @param expired the number of keys and hash fields that have expired since that time
     */
    public record Result(long keys, long offset, long momentMillis, long expired) {}

    private final Archive archive;
    private final Clock clock;
    private final Listener listener;
    private final StepObserver steps;
    private Map<String, String> renamedCommands = Map.of();
    private long collectedAt;
    private boolean restoresSettings;
    private boolean allowsDivergence;

    /** Creates a restorer for an archive. */
    public Restorer(Archive archive, Clock clock, Listener listener, StepObserver steps) {
        this.archive = archive;
        this.clock = clock;
        this.listener = listener;
        this.steps = steps;
    }

    /** Sets the {@code rename-command} directives of a Redis or Valkey whose stream is in the archive, and returns this. */
    public Restorer withRenamedCommands(Map<String, String> renamed) {
        renamedCommands = renamed;
        return this;
    }

    /** Sets whether a restore includes the {@link ArchivedSettings}, which it does not by default. */
    public Restorer withSettings(boolean restores) {
        restoresSettings = restores;
        return this;
    }

    /** Sets whether {@link #restore} accepts data that may differ from the primary's, which it does not by default. */
    public Restorer withDivergence(boolean allows) {
        allowsDivergence = allows;
        return this;
    }

    /**
     * Restores up to a target.
     *
     * @param options the engine options of the new data directory, given the base backup
     * @throws IOException if it fails; no server starts from the directory then
     */
    public Result restore(Target target, Function<Manifest, EngineOptions> options, Expiring expiring)
            throws IOException {
        return restore(target, options, expiring.toString(), (restore, plan) -> {
            Divergence divergence = restore.context().keyspace().divergence();
            Divergence.First first = divergence.first();
            if (first != null && !allowsDivergence) { // the directory stays, so that a run with the option resumes
                throw new IOException(describe(first) + ", so the data may differ from the primary's: " + OVERRIDE);
            }
            reportSkipped(divergence);
            long expired = new Expiry(restore, expiring, plan.momentMillis(), clock.wallMillis()).apply();
            return new Result(restore.finish(), plan.position(), plan.momentMillis(), expired);
        });
    }

    /**
     * Like {@link #restore}, but keeps the replication IDs and the offset, so that the directory can continue from the
     * primary with a partial resync. It therefore changes no data, and refuses data that is known to differ.
     */
    public Result restoreAsReplica(Target target, Function<Manifest, EngineOptions> options) throws IOException {
        return restore(target, options, AS_REPLICA, (restore, plan) -> {
            Divergence.First first = restore.context().keyspace().divergence().first();
            if (first != null) {
                restore.discard();
                throw new IOException(
                        describe(first) + ", so the replica would differ from its primary: " + OTHER_SOURCE);
            }
            return new Result(restore.finishAsReplica(plan.identity()), plan.position(), plan.momentMillis(), 0);
        });
    }

    private static String describe(Divergence.First first) {
        return "command " + first.command() + " after offset " + first.offset()
                + (first.isSkipped() ? " failed (" : " is ambiguous (") + first.reason() + ")";
    }

    /** Completes a directory whose WAL has been replayed. */
    private interface Completion {
        Result complete(DirectoryRestore restore, RestorePlan plan) throws IOException;
    }

    /** @param mode an interrupted replay is resumed only in the same mode */
    private Result restore(Target target, Function<Manifest, EngineOptions> options, String mode, Completion completion)
            throws IOException {
        try {
            return planAndRestore(target, options, mode, completion);
        } catch (CorruptBackupException e) {
            throw new IOException(
                    e.getMessage() + "; replace it from a copy of the archive, or choose a --base or target that does"
                            + " not need it",
                    e);
        }
    }

    private Result planAndRestore(
            Target target, Function<Manifest, EngineOptions> options, String mode, Completion completion)
            throws IOException {
        Catalog catalog = Catalog.read(archive);
        RestorePlan plan = RestorePlanner.plan(catalog, target, clock.wallMillis());
        Manifest base = plan.base();
        if (base.hasDiverged()) {
            String fact = "base backup " + base.name() + " was taken from a replica that had diverged from its primary";
            if (mode.equals(AS_REPLICA) || !allowsDivergence) {
                throw new IOException(fact + ": " + (mode.equals(AS_REPLICA) ? OTHER_SOURCE : OVERRIDE));
            }
            listener.say(fact);
        }
        EngineOptions into = options.apply(base);
        DirectoryRestore.requireFree(into.directory());
        requireSpace(base, into.directory());
        String settings = restoresSettings ? settings(catalog, plan) : null;
        plan.notes().forEach(listener::say);
        listener.say("restoring base backup " + base.name() + " and " + plan.logBytes() + " bytes of log, up to offset "
                + plan.position());
        String what = archive.storage().canonical() + "\n" + plan.id() + "\n" + mode + "\n";
        try (DirectoryRestore restore = DirectoryRestore.open(into, what, steps)) {
            RestoreMark mark = new RestoreMark(into.directory());
            RestoredSlots slots = new RestoredSlots(into.directory());
            Path settingsFile = into.directory().resolve(GroupDirectives.SETTINGS_FILE);
            // An interrupted attempt may have had other options.
            mark.delete();
            slots.write(null);
            Files.deleteIfExists(settingsFile);
            try {
                fill(restore, plan);
                restore.dataSet(plan.dataSetId(mode.equals(AS_REPLICA)));
                if (!mode.equals(AS_REPLICA)) {
                    mark.create();
                    slots.write(plan.timeline().slotsAt(base, plan.position()));
                }
                if (settings != null) {
                    PrivateFile.replace(settingsFile, settings.getBytes(StandardCharsets.US_ASCII));
                    listener.say("restored the newest shared users and directives, which override the server's files");
                }
                return completion.complete(restore, plan);
            } catch (CorruptBackupException e) {
                restore.discard();
                throw e;
            }
        } catch (IOException | StorageException e) {
            if (isDiskFull(e)) {
                throw new IOException(
                        "directory " + into.directory() + " has too little free space: free some, and run this again ("
                                + e.getMessage() + ")",
                        e);
            }
            throw e;
        }
    }

    private @Nullable String settings(Catalog catalog, RestorePlan plan) throws IOException {
        try {
            return new ArchivedSettings(archive).newest(catalog, plan.dataSet(), plan.base());
        } catch (CorruptBackupException e) {
            throw new IOException(
                    e.getMessage() + "; replace it from a copy of the archive, or restore with --no-settings", e);
        }
    }

    private static boolean isDiskFull(Exception e) {
        for (Throwable cause = e; cause != null; cause = cause.getCause()) {
            if (cause instanceof StoreFullException || SystemError.NO_SPACE.isReportedBy(cause)) {
                return true;
            }
        }
        return false;
    }

    private static void requireSpace(Manifest base, Path directory) throws IOException {
        long usable = DirectoryRestore.spaceBytes(directory);
        if (usable < base.bytes()) {
            throw new IOException("directory " + directory + " has too little free space: " + (usable >> 20)
                    + " MB are free, the base backup needs " + (base.bytes() >> 20) + " MB");
        }
    }

    private void fill(DirectoryRestore restore, RestorePlan plan) throws IOException {
        if (restore.left() != DirectoryRestore.Leftover.NOTHING) {
            listener.say("resuming an interrupted restore");
        }
        if (restore.left() != DirectoryRestore.Leftover.ROWS) {
            copy(plan.base(), restore);
        }
        restore.rows();
        run(restore, plan);
    }

    /** Keeps each file of an earlier attempt that has the right contents, even if that had another target. */
    private void copy(Manifest base, DirectoryRestore restore) throws IOException {
        List<Manifest.RowFile> stored = base.files().stream()
                .filter(file -> !file.name().equals(Divergence.FILE))
                .toList();
        restore.retainFiles(stored.stream().map(Manifest.RowFile::name).collect(Collectors.toSet()));
        ArchivedDataFiles files = new ArchivedDataFiles(archive);
        Path targetDir = restore.directory();
        try (Prefetcher<Manifest.RowFile, Long> copies =
                new Prefetcher<>(stored, true, file -> files.restore(file, targetDir.resolve(file.name())))) {
            long total = stored.stream().mapToLong(Manifest.RowFile::bytes).sum();
            for (long copied = 0; copies.hasNext(); ) {
                copied += copies.next();
                listener.copied(copied, total);
            }
        }
    }

    private void run(DirectoryRestore restore, RestorePlan plan) throws IOException {
        AppliedState state = restore.context().keyspace().state();
        try (CommittableBatch batch = new CommittableBatch(restore.context(), true);
                Replay replay = Replay.ofRestore(new PlannedLog(plan), batch, FileCommands.ofLog(renamedCommands))) {
            for (boolean hasMore = true; hasMore; ) {
                hasMore = replay.applyChunk(Replay.CHUNK_BYTES);
                collect(restore, plan, state.offset());
            }
        } catch (UnitFailedException e) {
            throw new IOException(
                    "WAL offset " + e.position() + ": command " + e.command() + " failed: " + e.getMessage(), e);
        } catch (ProtocolException e) {
            throw new IOException("WAL offset " + state.offset() + ": " + e.getMessage(), e);
        }
    }

    private CommandApplier applier(DirectoryRestore restore, long from, int db) {
        return new CommandApplier(
                new CommittableBatch(restore.context(), true),
                FileCommands.ofLog(renamedCommands),
                (offset, isSynced) -> {},
                from,
                db);
    }

    /** Like a replica, a restore skips the commands of a followed server that fail here. */
    private void reportSkipped(Divergence divergence) {
        Divergence.First first = divergence.first();
        if (first != null && !first.isSkipped()) {
            listener.say("the data may differ from that of the archived server, from command " + first.command()
                    + " after offset " + first.offset() + " on: " + first.reason());
        } else if (first != null) {
            listener.say(
                    Math.max(1, divergence.errors()) + " commands of the WAL failed and were skipped; the first is "
                            + first.command() + " after offset " + first.offset() + ": " + first.reason());
        }
    }

    private void collect(DirectoryRestore restore, RestorePlan plan, long position) {
        if (position - collectedAt > COLLECT_INTERVAL_BYTES) {
            collectedAt = position;
            restore.collect();
            listener.ran(position - plan.base().offset(), plan.logBytes());
        }
    }

    /**
     * Applies the {@link Expiring} policy to the keys and hash fields that have a TTL.
     *
     * <p><i>Confined to the restoring thread.</i>
     */
    private final class Expiry implements DirectoryRestore.ExpiryListener {
        private final DirectoryRestore restore;
        private final Expiring expiring;
        private final long moment;
        private final long now;
        private final CommandApplier applier;
        private long position;
        private long expired;

        Expiry(DirectoryRestore restore, Expiring expiring, long momentMillis, long nowMillis) {
            this.restore = restore;
            this.expiring = expiring;
            this.moment = momentMillis;
            this.now = nowMillis;
            this.position = restore.context().keyspace().state().offset();
            this.applier = applier(restore, position, 0);
        }

        /** Returns the number of keys and fields that have expired since the restored time. */
        long apply() throws IOException {
            restore.restart();
            try {
                restore.forEachExpired(moment, expiring == Expiring.SHIFTED ? Long.MAX_VALUE : now, this);
                applier.commit(moment);
            } finally {
                applier.abandon();
            }
            return expired;
        }

        @Override
        public void key(int db, byte[] key, long dueMillis) {
            expired += dueMillis <= now ? 1 : 0;
            switch (expiring) {
                case AS_IT_WAS -> {}
                case SHIFTED -> run(db, ascii("PEXPIREAT"), key, later(dueMillis));
                case KEPT -> run(db, ascii("PERSIST"), key);
            }
        }

        @Override
        public void field(int db, byte[] key, byte[] field, long dueMillis) {
            expired += dueMillis <= now ? 1 : 0;
            switch (expiring) {
                case AS_IT_WAS -> {}
                case SHIFTED -> run(db, ascii("HPEXPIREAT"), key, later(dueMillis), ascii("FIELDS"), ascii("1"), field);
                case KEPT -> run(db, ascii("HPERSIST"), key, ascii("FIELDS"), ascii("1"), field);
            }
        }

        private byte[] later(long dueMillis) {
            return ascii(Long.toString(dueMillis + now - moment));
        }

        private void run(int db, byte[]... args) {
            applier.take(new byte[][] {ascii("SELECT"), ascii(Integer.toString(db))}, ++position, moment);
            applier.take(args, ++position, moment);
        }
    }
}
