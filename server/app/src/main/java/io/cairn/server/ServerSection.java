package io.cairn.server;

import io.cairn.engine.Engine;
import io.cairn.engine.Repair;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.keyspace.hint.HintLog;
import io.cairn.engine.maintenance.Scrubber;
import io.cairn.engine.purge.PurgeStatus;
import io.cairn.engine.rows.DiskStore;
import io.cairn.engine.rows.ManualCompaction;
import io.cairn.engine.rows.Refusal;
import io.cairn.server.command.Compatibility;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import io.cairn.server.config.TlsDirectives;
import io.cairn.server.info.InfoSection;
import io.cairn.server.info.InfoValues;
import io.cairn.server.persistence.Loading;
import io.cairn.wal.Wal;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/** The Server and Persistence sections of INFO. */
final class ServerSection {
    private static final long LRU_CLOCK_MAX = (1 << 24) - 1;
    private static final Pattern SPACES = Pattern.compile("\\s+");
    private static final String JAVA_VERSION = Runtime.version().toString();

    private final Configuration configuration;
    private final Engine engine;
    private final long startedMillis;
    private final String runId = EngineOptions.randomId();
    private final String executable = ProcessHandle.current().info().command().orElse("");

    ServerSection(Configuration configuration, Engine engine) {
        this.configuration = configuration;
        this.engine = engine;
        this.startedMillis = engine.clock().monotonicMillis();
    }

    InfoSection server() {
        return new InfoSection("Server", true, fields -> {
            long now = engine.clock().wallMillis();
            long uptimeMillis = engine.clock().monotonicMillis() - startedMillis;
            Path file = configuration.file();
            fields.add("redis_version", Compatibility.VERSION)
                    .add("redis_git_sha1", "00000000")
                    .add("redis_git_dirty", 0)
                    .add("redis_build_id", Version.text())
                    .add("cairn_version", Version.text())
                    .add("redis_mode", engine.keyspace().state().hasSlots() ? "cluster" : "standalone")
                    .add(
                            "os",
                            System.getProperty("os.name") + " " + System.getProperty("os.version") + " "
                                    + System.getProperty("os.arch"))
                    .add("arch_bits", 64)
                    .add("java_version", JAVA_VERSION)
                    .add("multiplexing_api", configuration.text(Directives.IO_TRANSPORT))
                    .add("process_id", ProcessHandle.current().pid())
                    .add("process_supervised", configuration.text(Directives.SUPERVISED))
                    .add("run_id", runId)
                    .add("tcp_port", Addresses.port(configuration));
            List<String> listeners = listeners();
            for (int i = 0; i < listeners.size(); i++) {
                fields.add("listener" + i, listeners.get(i));
            }
            fields.add("server_time_usec", now * 1000)
                    .add("uptime_in_seconds", uptimeMillis / 1000)
                    .add("uptime_in_days", uptimeMillis / 86_400_000)
                    .add("hz", configuration.number(Directives.HZ))
                    .add("configured_hz", configuration.number(Directives.HZ))
                    .add("lru_clock", now / 1000 & LRU_CLOCK_MAX)
                    .add("executable", executable)
                    .add("monotonic_clock", "System.nanoTime")
                    .add("config_file", file == null ? "" : file)
                    .add("engine", configuration.text(Directives.ENGINE))
                    .add("io_threads_active", 1)
                    .add(
                            "availability_zone",
                            configuration
                                    .text(Directives.AVAILABILITY_ZONE)
                                    .replace('\r', ' ')
                                    .replace('\n', ' '))
                    .add("io_threads", configuration.number(Directives.IO_THREADS))
                    .add("disk_threads", engine.context().diskThreads());
        });
    }

    /** One line for each kind of listener. */
    private List<String> listeners() {
        String bind = ",bind="
                + SPACES.matcher(configuration.text(Directives.BIND).strip()).replaceAll(",bind=") + ",port=";
        List<String> lines = new ArrayList<>();
        if (configuration.number(Directives.PORT) > 0) {
            lines.add("name=tcp" + bind + configuration.text(Directives.PORT));
        }
        if (!configuration.text(Directives.UNIXSOCKET).isEmpty()) {
            lines.add("name=unix,bind=" + configuration.text(Directives.UNIXSOCKET));
        }
        if (configuration.number(TlsDirectives.PORT) > 0) {
            lines.add("name=tls" + bind + configuration.text(TlsDirectives.PORT));
        }
        return lines;
    }

    /** The Persistence section. {@code saves} adds the fields about RDB files. */
    InfoSection persistence(Loading loading, Consumer<InfoSection.Fields> saves) {
        return new InfoSection("Persistence", true, fields -> {
            loading.state(fields);
            saves.accept(fields);
            loading.progress(fields);
            boolean hasWal = engine.wal().isEnabled();
            String error = engine.context().refusal();
            // The WAL takes the place of the append-only file. Clients that see one send WAITAOF instead of WAIT,
            // which a Redis replica with appendonly no never confirms.
            boolean hasAof = hasWal && configuration.isYes(Directives.APPENDONLY);
            fields.add("wal_enabled", hasWal ? 1 : 0)
                    .add("aof_enabled", hasAof ? 1 : 0)
                    .add("aof_last_write_status", InfoValues.status(error == null))
                    .add("aof_last_rewrite_time_sec", -1)
                    .add("aof_current_rewrite_time_sec", -1)
                    .add("current_fork_perc", "0.00")
                    .absent("aof_rewrite_in_progress aof_rewrite_scheduled"
                            + " aof_rewrites_consecutive_failures aof_last_cow_size current_cow_peak current_cow_size"
                            + " current_cow_size_age current_save_keys_processed current_save_keys_total"
                            + " module_fork_in_progress module_fork_last_cow_size rdb_last_cow_size")
                    .add("rdb_last_load_keys_expired", loading.expiredKeys())
                    .add("rdb_last_load_keys_loaded", engine.loadedKeys());
            if (engine.wal() instanceof Wal wal) {
                fields.add("aof_current_size", wal.end() - wal.start())
                        .add(
                                "aof_base_size",
                                Math.max(0, wal.floor() - wal.start())) // a restart replays the WAL after this
                        .add("aof_pending_bio_fsync", wal.durable() < wal.end() ? 1 : 0)
                        .absent("aof_pending_rewrite aof_buffer_length aof_delayed_fsync");
                HintLog hints = engine.keyspace().hints();
                fields.add("wal_start", wal.start())
                        .add("wal_end", wal.end())
                        .add("wal_durable", wal.durable())
                        .add("wal_floor", wal.floor())
                        .add("wal_segments", wal.segments())
                        .add("wal_pins", wal.pins().size())
                        .add("wal_syncs", wal.syncs())
                        .add("wal_records", wal.records())
                        .add("wal_hints_bytes", hints == null ? 0 : hints.bytes())
                        .add("wal_hints_used", hints == null ? 0 : hints.used())
                        .add("wal_hints_contradicted", hints != null && hints.isContradicted() ? 1 : 0)
                        .add(
                                "wal_old_rows_bytes",
                                hints == null ? 0 : hints.oldRows().bytes())
                        .add(
                                "wal_old_rows_used",
                                hints == null ? 0 : hints.oldRows().used())
                        .add("wal_replay_fallbacks", engine.keyspace().replayFallbacks())
                        .add("wal_failed", wal.failure() == null ? 0 : 1);
            }
            Refusal refusal = error == null ? null : Refusal.of(error);
            fields.add("writes_refused", error == null ? "" : error)
                    .add("writes_refused_reason", refusal == null ? error == null ? "" : "other" : refusal.code())
                    .add("storage_fault_millis", engine.storageWatch().faultMillis())
                    .add("storage_latency_millis", engine.storageWatch().latencyMillis())
                    .add("disk_free_bytes", engine.janitor().freeSpace().usableBytes())
                    .add("disk_least_bytes", engine.janitor().freeSpace().minFreeBytes())
                    .add("replaced_data_bytes", engine.janitor().replacedData().bytes())
                    .add(
                            "replaced_copies_to_review",
                            engine.janitor().replacedData().copiesToReview())
                    .add(
                            "cut_off_files_to_review",
                            engine.janitor().replacedData().filesToReview());
            Scrubber.Status scrub = engine.janitor().scrubber().status();
            fields.add("corrupt_files", scrub.corruptFiles())
                    .add("corrupt_wal_segments", scrub.corruptSegments())
                    .add("corrupt_detail", scrub.problem())
                    .add("scrub_in_progress", scrub.isInProgress() ? 1 : 0)
                    .add("scrub_last_time", scrub.completedMillis() / 1000)
                    .add("scrub_verified_bytes", scrub.verifiedBytes())
                    .add("scrub_rewritten_files", scrub.rewrittenFiles());
            ManualCompaction.Status compaction = engine.keyspace().store() instanceof DiskStore disk
                    ? disk.compactions().manual().status()
                    : ManualCompaction.Status.INITIAL;
            PurgeStatus purge = engine.janitor().purge().status(); // read first, so that a complete purge has its time
            boolean isCompacting = compaction.isInProgress() || purge.state() == PurgeStatus.State.IN_PROGRESS;
            fields.add("compact_in_progress", isCompacting ? 1 : 0)
                    .add("compact_progress_percent", compaction.percent())
                    .add("compact_last_status", compaction.result().code())
                    .add("purge_status", purge.state().code())
                    .add(
                            "purge_waiting_for",
                            String.join(",", purge.obstacles()).replaceAll("\\p{Cntrl}", "?"))
                    .add("purged_before_time", engine.janitor().purge().purgedBeforeMillis() / 1000);
            boolean isRepairing = engine.repair().isInProgress(); // read first, so that an ended repair has its result
            Repair.Result repair = engine.repair().result();
            fields.add("repair_in_progress", isRepairing ? 1 : 0)
                    .add("repair_last_status", InfoValues.status(repair == null || repair.isSuccess()))
                    .add("repair_lost_keys", repair == null ? 0 : repair.lostKeys())
                    .add("repair_detail", repair == null ? "" : repair.detail());
        });
    }
}
