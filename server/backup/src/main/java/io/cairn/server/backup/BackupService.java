package io.cairn.server.backup;

import io.cairn.engine.Engine;
import io.cairn.engine.entry.SlotRanges;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.purge.PurgeParticipant.Duration;
import io.cairn.engine.purge.PurgeParticipant.Obstacle;
import io.cairn.engine.rows.StorageException;
import io.cairn.platform.Platform;
import io.cairn.platform.files.LocalFiles;
import io.cairn.platform.threads.PeriodicTask;
import io.cairn.platform.threads.Threads;
import io.cairn.platform.time.Clock;
import io.cairn.platform.time.RetentionClock;
import io.cairn.server.backup.archive.Archive;
import io.cairn.server.backup.archive.CorruptBackupException;
import io.cairn.server.backup.archive.Manifest;
import io.cairn.server.backup.archive.Pruning;
import io.cairn.server.backup.restore.RestoredSlots;
import io.cairn.server.backup.storage.DirectoryStorage;
import io.cairn.server.backup.storage.IoErrors;
import io.cairn.server.backup.storage.Locations;
import io.cairn.server.backup.storage.Storage;
import io.cairn.server.backup.storage.TransferTimeout;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Flag;
import io.cairn.server.command.Reply;
import io.cairn.server.config.BackupDirectives;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import io.cairn.server.info.InfoSection;
import io.cairn.server.info.InfoValues;
import io.cairn.wal.Wal;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Online backups: the BACKUP command, scheduled base backups and WAL archiving.
 *
 * <p>A base backup runs on its own thread, {@code base-backup}. The thread {@code backup-watch} checks once per second
 * whether one is due, and whether the archive is stalled or lags too far. It also samples the {@link Coverage}.
 *
 * <p><i>Thread-safe.</i>
 */
public final class BackupService implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(BackupService.class);
    private static final long POLL_MILLIS = 1000;
    private static final long MAX_RETRY_MILLIS = TimeUnit.MINUTES.toMillis(10);

    /** A transfer is reported as stalled after {@code archive-timeout}, within these bounds. */
    private static final long MIN_STALL_MILLIS = 20_000;

    private static final long MAX_STALL_MILLIS = 600_000;

    /** How long a shutdown waits for cancelled work. A thread that is blocked on the archive is then abandoned. */
    private static final long CANCEL_MILLIS = 2000;

    private static final long CLAIM_WAIT_MILLIS = 5000;
    private static final String IN_PROGRESS = "ERR a base backup is already in progress";
    private static final String SHUTTING_DOWN = "ERR the server is shutting down";
    private static final String WORK_DIR = "archive";

    private final Configuration configuration;
    private final Engine engine;
    private final Clock clock;
    private final RetentionClock retentionClock;
    private final TransferTimeout timeout;
    private final String version;
    private final Path workDir;
    private final NodeState node;
    private final Supplier<@Nullable String> sharedSettings;
    private final Encryption encryption;
    private final @Nullable Destination destination;
    private final @Nullable Archiver archiver;
    private final Semaphore idle = new Semaphore(1); // held while a base backup is in progress
    private final PeriodicTask watch;
    private boolean wasStalled; // confined to the watch thread
    private volatile boolean closed;
    private volatile @Nullable Thread taking; // the thread of the latest base backup
    private volatile @Nullable Manifest last;
    private volatile @Nullable String failure; // of the last base backup to the archive
    private volatile long lastBaseMillis; // monotonic: when the last base backup to the archive started
    private volatile long notBeforeMillis; // monotonic: when a failed base backup is retried
    private volatile long retryMillis = POLL_MILLIS;
    private volatile long lastSeconds = -1;
    private volatile @Nullable BitSet restoredSlots;

    /**
     * Creates the service for a server.
     *
     * @param version the Cairn version
     * @param sharedSettings supplies the users and directives that the server has from a group, or null, given whether
     *     the backups are encrypted
     * @throws IOException if the directives contradict each other
     */
    public BackupService(
            Configuration configuration,
            Engine engine,
            NodeRole role,
            String version,
            Function<Boolean, @Nullable String> sharedSettings)
            throws IOException {
        this.configuration = configuration;
        this.engine = engine;
        this.clock = engine.clock();
        this.retentionClock = new RetentionClock(clock);
        this.watch = engine.context().scheduler().task("backup-watch", POLL_MILLIS, this::watch);
        this.timeout = TransferTimeout.of(clock, () -> configuration.number(BackupDirectives.ARCHIVE_COMMAND_TIMEOUT));
        this.version = version;
        this.workDir = engine.options().directory().resolve(WORK_DIR);
        this.node = new NodeState(engine, role);
        this.encryption = new Encryption(keyFile(configuration), workDir.resolve("encrypted"));
        this.sharedSettings = () -> configuration.isYes(BackupDirectives.BACKUP_SETTINGS)
                ? sharedSettings.apply(encryption.isEnabled())
                : null;
        this.destination = destination();
        this.archiver = destination == null
                ? null
                : new Archiver(engine, this::wal, node, destination, workDir, this::settings, this.sharedSettings);
    }

    /** The current WAL. Without one, {@link #check} refuses an archive, and {@link #newCopy} a base backup. */
    private Wal wal() {
        return Wal.require(engine.wal());
    }

    private Archiver.Settings settings() {
        long timeoutMillis = TimeUnit.SECONDS.toMillis(configuration.number(BackupDirectives.ARCHIVE_TIMEOUT));
        return new Archiver.Settings(
                timeoutMillis,
                configuration.number(BackupDirectives.ARCHIVE_LOG_MAX),
                Math.max(MIN_STALL_MILLIS, Math.min(timeoutMillis, MAX_STALL_MILLIS)));
    }

    /**
     * Checks the backup directives, without accessing the archive.
     *
     * @throws IOException if they contradict each other, or a URL is invalid
     */
    public static void check(Configuration configuration) throws IOException {
        String directory = configuration.text(BackupDirectives.ARCHIVE_DIR);
        String command = configuration.text(BackupDirectives.ARCHIVE_COMMAND);
        if (!directory.isEmpty() && !command.isEmpty()) {
            throw new IOException("archive-dir and archive-command cannot both be set");
        }
        if (!command.isEmpty()) {
            Platform.CURRENT.requireUnix("archive-command", IOException::new);
        }
        if (!(directory + command).isEmpty() && !configuration.isYes(Directives.WAL)) {
            throw new IOException("archive-dir and archive-command need the WAL, and this server runs with wal no");
        }
        Locations.check(directory);
    }

    /** The path of {@code archive-key-file}, or null if that is not set. */
    public static @Nullable Path keyFile(Configuration configuration) {
        return configuration.text(BackupDirectives.ARCHIVE_KEY_FILE).isEmpty()
                ? null
                : configuration.path(BackupDirectives.ARCHIVE_KEY_FILE);
    }

    private @Nullable Destination destination() throws IOException {
        check(configuration);
        String directory = configuration.text(BackupDirectives.ARCHIVE_DIR);
        String command = configuration.text(BackupDirectives.ARCHIVE_COMMAND);
        if (directory.isEmpty() && command.isEmpty()) {
            return null;
        }
        if (directory.isEmpty()) {
            return new CommandDestination(command, engine.options().directory(), workDir, timeout, encryption);
        }
        Storage storage = Locations.isUrl(directory)
                ? Locations.storage(directory, timeout)
                : new DirectoryStorage(configuration.path(BackupDirectives.ARCHIVE_DIR));
        return new ArchiveDestination(storage, new Ownership(storage, workDir, clock), encryption);
    }

    /** Starts archiving. Call this after the data is loaded. */
    public void start() throws IOException {
        node.start();
        encryption.clear();
        try {
            restoredSlots = new RestoredSlots(engine.options().directory()).read();
        } catch (CorruptBackupException e) {
            LOG.warn("the slots of the restored shard are unknown reason=\"{}\"", e.getMessage());
            restoredSlots = new BitSet();
        }
        if (archiver != null) {
            LocalFiles.createDirectories(workDir);
            engine.context().onReplacement(this::replaced);
            archiver.start();
            Progress known = archiver.progress();
            if (known != null) { // only the wall clock spans a restart, and it may have been set back
                lastBaseMillis = clock.monotonicMillis() - Math.abs(clock.wallMillis() - known.baseMillis());
            }
            watch.start();
        }
    }

    private void replaced(Keyspace keyspace) {
        if (archiver != null) {
            archiver.replaced(Wal.require(keyspace.wal()), keyspace.dialects().history());
        }
    }

    // ---- base backups

    private void watch() {
        if (archiver == null) {
            return;
        }
        node.coverage().sample();
        archiver.limit();
        String stall = archiver.stall();
        if (stall != null && !wasStalled) {
            LOG.warn("WAL archiving is stalled reason=\"{}\"", stall);
        }
        wasStalled = stall != null;
        expiredMillis(); // lets the retention clock notice a step before the next pruning
        if (isDue(archiver) && idle.tryAcquire()) {
            startBase(this::takeDue);
        }
    }

    private boolean isDue(Archiver running) {
        long now = clock.monotonicMillis();
        // A base backup records its outcome before it releases the permit, so the permit must be checked first.
        Progress progress = idle.availablePermits() == 0 ? null : running.progress();
        long interval = TimeUnit.SECONDS.toMillis(configuration.number(BackupDirectives.BACKUP_INTERVAL));
        return progress != null
                && now >= notBeforeMillis
                && (progress.baseMillis() == 0
                        || progress.needsBaseForKey(engine.applied())
                        || (interval > 0 && now - lastBaseMillis >= interval));
    }

    /**
     * Runs a base backup on a new thread, which releases the permit. The archive may block that thread indefinitely.
     */
    private Future<Manifest> startBase(Callable<Manifest> work) {
        FutureTask<Manifest> task = new FutureTask<>(() -> {
            try {
                return work.call();
            } finally {
                idle.release();
            }
        });
        Thread thread = Threads.daemon("base-backup", task);
        taking = thread;
        try {
            thread.start();
            return task;
        } catch (OutOfMemoryError e) { // the thread limit may be reached only temporarily
            idle.release();
            LOG.error("could not start a thread for a base backup reason=\"{}\"", e.getMessage());
            return CompletableFuture.failedFuture(new IOException("could not start a thread", e));
        }
    }

    private Manifest takeDue() throws IOException {
        try {
            Manifest base = take(null);
            retryMillis = POLL_MILLIS;
            notBeforeMillis = 0;
            return base;
        } catch (IOException | RuntimeException | Error e) {
            notBeforeMillis = clock.monotonicMillis() + retryMillis;
            retryMillis = Math.min(2 * retryMillis, MAX_RETRY_MILLIS);
            throw e;
        }
    }

    private CheckpointCopy newCopy() throws IOException {
        if (!engine.wal().isEnabled()) {
            throw new IOException("a base backup needs the WAL, and this server runs with wal no: use SAVE");
        }
        return new CheckpointCopy(engine, this::wal, node, workDir, version, () -> closed);
    }

    /** Takes a base backup to a directory or URL, or to the archive if that is null. */
    private Manifest take(@Nullable String location) throws IOException {
        if (closed) {
            throw new InterruptedIOException("the server is shutting down");
        }
        long started = clock.monotonicNanos();
        Storage named = location == null ? null : Locations.storage(location, timeout);
        Storage elsewhere =
                named == null || (destination instanceof ArchiveDestination own && own.isAt(named)) ? null : named;
        try {
            encryption.keys(); // fails before a checkpoint is made in vain
            LocalFiles.createDirectories(workDir);
            CheckpointCopy copy = newCopy();
            Manifest base = elsewhere == null ? takeIntoArchive(copy) : takeStandalone(copy, elsewhere);
            if (elsewhere == null || archiver == null) { // a standalone backup must not hide a failing archive
                last = base;
            }
            long millis = TimeUnit.NANOSECONDS.toMillis(clock.monotonicNanos() - started);
            LOG.info(
                    "base backup completed name={} offset={} keys={} bytes={} millis={}",
                    base.name(),
                    base.offset(),
                    base.keys(),
                    base.bytes(),
                    millis);
            lastSeconds = millis / 1000;
            return base;
        } catch (InterruptedIOException e) {
            LOG.info("base backup cancelled by shutdown");
            throw e;
        } catch (IOException | RuntimeException | Error e) {
            String reason = IoErrors.reason(e);
            failure = elsewhere == null ? reason : failure; // a standalone backup reports to its caller only
            LOG.error("base backup failed reason=\"{}\"", reason);
            LOG.debug("stack trace of the base backup failure", e);
            throw e;
        }
    }

    private Manifest takeIntoArchive(CheckpointCopy copy) throws IOException {
        Archiver running = Objects.requireNonNull(archiver);
        long startMillis = clock.monotonicMillis();
        Manifest base =
                copy.take(Objects.requireNonNull(destination), checkpoint -> running.anchor(checkpoint, () -> closed));
        running.hasBase(base);
        lastBaseMillis = startMillis;
        failure = null;
        prune();
        return base;
    }

    private Manifest takeStandalone(CheckpointCopy copy, Storage storage) throws IOException {
        ArchiveDestination target = new ArchiveDestination(storage, encryption);
        Archive archive = target.archive();
        archive.requireKeyIfEncrypted();
        if (!ArchiveDestination.histories(archive).isEmpty()) {
            throw new IOException(
                    storage.describe("") + " holds the archive of a server, where a standalone base backup"
                            + " would hide later WAL: name another location, or none for this server's own archive");
        }
        return copy.take(target, checkpoint -> {
            long sequence = Archiver.sequenceAfter(target.sequence(), clock);
            new SettingsArchiver(sharedSettings, target, workDir.resolve("standalone-settings"), clock)
                    .send(sequence, sequence, () -> closed);
            return new Manifest.Lineage("", null, "", sequence);
        });
    }

    private void prune() {
        int keep = configuration.count(BackupDirectives.BACKUP_KEEP);
        if (keep > 0 && destination instanceof ArchiveDestination readable) {
            try {
                Pruning pruned = Pruning.run(readable.archive(), keep, expiredMillis());
                if (pruned.bases() > 0) {
                    LOG.info("pruned the archive bases={} bytes={}", pruned.bases(), pruned.bytes());
                }
                for (String missing : pruned.missingKeys()) {
                    LOG.warn(
                            "kept older backups whose key is missing; cairn backup prune --discard deletes them reason=\"{}\"",
                            missing);
                }
            } catch (IOException e) {
                LOG.warn("could not prune the archive reason=\"{}\"", IoErrors.reason(e));
            }
        }
    }

    /**
     * Returns the time up to which base backups are old enough to be pruned. Unscheduled ones therefore do not shorten the
     * retention period.
     */
    private long expiredMillis() {
        long retentionMillis = (long) (1000.0
                * configuration.count(BackupDirectives.BACKUP_KEEP)
                * configuration.number(BackupDirectives.BACKUP_INTERVAL));
        return retentionClock.millis(retentionMillis) - retentionMillis;
    }

    // ---- purges

    /** Whether this node archives its WAL, or has done so. */
    public boolean hasEverArchived() {
        return archiver != null || !Files.notExists(workDir.resolve("progress"));
    }

    /** Returns the time up to which the WAL has all writes of this node's primary, or 0 if that is unknown. */
    public long receivedMillis() {
        return node.coverage().sample().millis();
    }

    /** Takes part in a purge: hastens the archiving of the WAL before an offset, and names the local copies of that WAL. */
    public List<Obstacle> purge(long offset) throws IOException {
        if (archiver != null && archiver.pinsBefore(offset)) {
            archiver.flushSoon();
            return List.of(new Obstacle("archive", Duration.BRIEF));
        }
        return Stream.of("part.new", "part", "rest.new", "rest")
                .filter(name -> Files.exists(workDir.resolve(name)))
                .map(name -> new Obstacle(WORK_DIR + "/" + name, Duration.BRIEF))
                .toList();
    }

    // ---- commands and INFO

    /** The BACKUP command. */
    public List<Command> commands() {
        return List.of(Command.of("backup", -1, this::backup)
                .flags(Flag.ADMIN, Flag.NOSCRIPT, Flag.NO_ASYNC_LOADING, Flag.NO_MULTI, Flag.OFF_LOOP)
                .group("server")
                .build());
    }

    private Reply backup(Call call) {
        if (call.count() == 2 && call.is(1, "flush")) {
            return flush(call);
        }
        if (call.count() == 2 && call.is(1, "claim")) {
            return claim(call);
        }
        if (call.count() != 1 && (call.count() != 3 || !call.is(1, "to"))) {
            throw CommandException.syntax();
        }
        String archiveDir = call.count() == 1 ? null : new String(call.arg(2), StandardCharsets.UTF_8);
        if (archiveDir != null && Locations.isUrl(archiveDir)) {
            requireConfiguredBucket(archiveDir);
        } else if (archiveDir != null && !Path.of(archiveDir).isAbsolute()) {
            throw new CommandException("ERR the directory must be an absolute path");
        }
        if (archiveDir == null && destination == null) {
            throw new CommandException("ERR there is no archive: set archive-dir, or name a directory");
        }
        CommittableBatch.of(call.batch()).commit(); // releases its locks before waiting
        if (!idle.tryAcquire()) {
            throw new CommandException(IN_PROGRESS);
        }
        return Reply.bulk(await(startBase(() -> take(archiveDir))).name());
    }

    /** A client must not make the server present its credentials to another service, or use them for another bucket. */
    private void requireConfiguredBucket(String url) {
        String configured = configuration.text(BackupDirectives.ARCHIVE_DIR);
        try {
            if (!Locations.isInBucketOf(url, configured)) {
                throw new CommandException("ERR a URL must be in the bucket of archive-dir: name a directory instead");
            }
        } catch (IOException e) {
            throw new CommandException("ERR " + e.getMessage());
        }
    }

    private Archiver requireArchiver() {
        if (archiver == null) {
            throw new CommandException("ERR there is no archive: set archive-dir or archive-command");
        }
        return archiver;
    }

    /** BACKUP CLAIM: takes over or creates the archive, and replies with the name of the first new base backup. */
    private Reply claim(Call call) {
        Archiver running = requireArchiver();
        CommittableBatch.of(call.batch()).commit(); // releases its locks before waiting
        try {
            // Scheduled attempts fail quickly while the archive is refused, so one of them must not reject the claim.
            if (!idle.tryAcquire(CLAIM_WAIT_MILLIS, TimeUnit.MILLISECONDS)) {
                throw new CommandException(IN_PROGRESS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CommandException(SHUTTING_DOWN);
        }
        Future<Manifest> base = startBase(() -> {
            running.claim(() -> closed);
            retryMillis = POLL_MILLIS;
            return takeDue();
        });
        return Reply.bulk(await(base).name());
    }

    /** BACKUP FLUSH: replies with the offset up to which the archive can be restored. */
    private Reply flush(Call call) {
        Archiver running = requireArchiver();
        CommittableBatch.of(call.batch()).commit(); // releases its locks before waiting
        try {
            Progress progress = running.flush(true, () -> closed);
            if (progress.baseMillis() == 0) {
                throw new CommandException("ERR the WAL is archived, but its base backup is not complete yet");
            }
            return Reply.integer(progress.position());
        } catch (IOException e) {
            throw new CommandException("ERR " + IoErrors.reason(e));
        }
    }

    /** Waits for a base backup until the server shuts down. */
    private Manifest await(Future<Manifest> base) {
        while (!closed) {
            try {
                return base.get(POLL_MILLIS, TimeUnit.MILLISECONDS);
            } catch (TimeoutException e) {
                // still in progress
            } catch (ExecutionException e) {
                if (e.getCause() instanceof IOException || e.getCause() instanceof StorageException) {
                    throw new CommandException("ERR " + IoErrors.reason(e.getCause()));
                }
                throw new IllegalStateException("base backup failed", e.getCause());
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                break;
            }
        }
        throw new CommandException(SHUTTING_DOWN);
    }

    /** Appends the backup fields to the Persistence section of INFO. */
    public Consumer<InfoSection.Fields> infoFieldsAfter(Consumer<InfoSection.Fields> others) {
        return others.andThen(this::infoFields);
    }

    private void infoFields(InfoSection.Fields fields) {
        Progress progress = archiver == null ? null : archiver.progress();
        Manifest taken = last;
        long takenMillis =
                Math.max(progress == null ? 0 : progress.baseMillis(), taken == null ? 0 : taken.takenMillis());
        boolean isArchiveFailing = archiver != null && archiver.failure() != null;
        boolean lacksBase = progress == null || progress.baseMillis() == 0;
        fields.add("backup_in_progress", idle.availablePermits() == 0 ? 1 : 0)
                .add("backup_last_time", takenMillis / 1000)
                .add("backup_last_status", InfoValues.status(failure == null && !(isArchiveFailing && lacksBase)))
                .add("backup_last_time_sec", lastSeconds)
                .add("archive_enabled", archiver == null ? 0 : 1);
        BitSet slots = restoredSlots;
        if (slots != null) {
            fields.add("restored_slots", SlotRanges.text(slots).replace(' ', ','));
        }
        if (archiver != null) {
            long position = progress == null ? -1 : progress.position();
            fields.add("archive_position", position)
                    .add("archive_lag_bytes", Math.max(0, engine.offset() - Math.max(0, position)))
                    .add("archive_last_status", InfoValues.status(!isArchiveFailing))
                    .add("archive_refused", archiver.isRefused() ? 1 : 0)
                    .add("archive_encrypted", encryption.isEnabled() ? 1 : 0)
                    .add("archive_key_status", InfoValues.status(!archiver.lacksKey()))
                    .add("archive_gaps", archiver.gaps())
                    .total("archive_total_bytes", archiver.sentBytes());
        }
    }

    /** Cancels base backups and the commands that wait for the archive. WAL archiving continues until {@link #close}. */
    public void cancel() {
        closed = true;
        watch.stop();
    }

    /** Archives the remaining WAL within {@code archive-shutdown-timeout}. Call it when no more writes are accepted. */
    @Override
    public void close() {
        cancel();
        boolean hasEnded = true;
        if (archiver != null) {
            archiveTail(archiver);
            archiver.end();
            hasEnded = archiver.awaitEnd(CANCEL_MILLIS);
        }
        Thread base = taking;
        hasEnded &= base == null || Threads.join(base, CANCEL_MILLIS);
        if (!hasEnded) {
            LOG.warn("the archive is not responding; archiving resumes at the next start");
        }
    }

    private void archiveTail(Archiver running) {
        if (running.progress() == null) {
            return; // there is no history that the WAL could continue
        }
        long limitNanos = TimeUnit.SECONDS.toNanos(configuration.number(BackupDirectives.ARCHIVE_SHUTDOWN_TIMEOUT));
        long started = clock.monotonicNanos();
        String reason;
        try {
            Progress reached = running.flushWithRetries(() -> clock.monotonicNanos() - started >= limitNanos);
            if (reached.baseMillis() != 0) {
                LOG.info("archived the WAL before the shutdown offset={}", reached.position());
                return;
            }
            reason = "the WAL is archived, but its base backup is not complete";
        } catch (InterruptedIOException e) {
            String failure = running.failure();
            reason = "archive-shutdown-timeout has expired" + (failure == null ? "" : ": " + failure);
        } catch (IOException e) {
            reason = IoErrors.reason(e);
        }
        LOG.error(
                "the archive may lack the latest writes; keep the data directory, and start the server again to archive"
                        + " them archived={} offset={} reason=\"{}\"",
                Objects.requireNonNull(running.progress()).position(),
                engine.offset(),
                reason);
    }
}
