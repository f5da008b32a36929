package io.cairn.server.info;

import static io.cairn.server.info.InfoValues.decimal;

import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.batch.WholeDatabases;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.KeySearch;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.rows.DiskStore;
import io.cairn.engine.rows.ReadMode;
import io.cairn.server.command.CommandTable;
import io.cairn.server.session.ClientConnection;
import io.cairn.server.session.Session;
import io.cairn.server.session.Sessions;
import io.cairn.server.session.Tracking;
import io.cairn.server.stats.Counters;
import io.cairn.server.stats.LatencyHistogram;
import io.cairn.server.stats.Rates;
import java.util.BitSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.IntToLongFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/**
 * The INFO sections derived from the clients, the counters and the keyspace.
 *
 * <p>Some fields are measured otherwise than in Redis. {@code instantaneous_eventloop_duration_usec} is the average CPU
 * time per cycle since the previous INFO. The duration of a pipelined command may include locking its key and encoding
 * its reply.
 *
 * <p><i>Thread-safe.</i>
 */
public final class ServerInfo {
    private final Sessions sessions;
    private final Counters counters;
    private final Rates rates;
    private final EngineContext context;
    private final Supplier<CommandTable> table;
    private final Supplier<Long> maxClients;
    private LoopTime lastLoopTime = new LoopTime(0, 0); // guarded by this

    public ServerInfo(
            Sessions sessions,
            Counters counters,
            Rates rates,
            EngineContext context,
            Supplier<CommandTable> table,
            Supplier<Long> maxClients) {
        this.sessions = sessions;
        this.counters = counters;
        this.rates = rates;
        this.context = context;
        this.table = table;
        this.maxClients = maxClients;
    }

    private record LoopTime(long cycles, long micros) {}

    /** The Clients section; {@code more} adds the fields of other components. */
    public InfoSection clients(Consumer<InfoSection.Fields> more) {
        return new InfoSection(
                "Clients",
                true,
                fields -> more.accept(fields.add("connected_clients", ordinary())
                        .add("maxclients", maxClients.get())
                        .add("blocked_clients", count(Session::isBlocked))
                        .add("clients_waiting_for_replicas", counters.clientsWaitingForReplicas.sum())
                        .add("client_recent_max_input_buffer", max(ClientConnection::requestBytes))
                        .add("client_recent_max_output_buffer", max(ClientConnection::replyBytes))
                        .add("tracking_clients", tracked(tracking -> 1))
                        .add(
                                "pubsub_clients",
                                count(session -> session.subscriptions().any()))
                        .add(
                                "watching_clients",
                                count(session -> session.watched().count() > 0))
                        .add(
                                "total_watched_keys",
                                sum(session -> session.watched().count()))
                        .add("clients_in_timeout_table", count(Session::isBlockedWithTimeout))));
    }

    /** Clients, reads and writes of each event loop. */
    public InfoSection threads() {
        return new InfoSection("Threads", true, fields -> {
            for (Counters.IoThread thread : counters.ioThreads()) {
                long clients = count(session -> session.wire().ioThread() == thread.index());
                fields.add(
                        "io_thread_" + thread.index(),
                        new InfoValues()
                                .add("clients", clients)
                                .add("reads", thread.reads().sum())
                                .add("writes", thread.writes().sum()));
            }
        });
    }

    /** Whether HOTKEYS is tracking. */
    public InfoSection hotKeys() {
        return new InfoSection(
                "Hotkeys",
                true,
                fields -> fields.add("hotkeys-tracking-active", counters.hotKeys.isSharedOn() ? 1 : 0)
                        .add("hotkeys_private_sessions", counters.hotKeys.privateSessions()));
    }

    /**
     * The average CPU time of an event loop cycle since the previous call; sampling thread times continuously would
     * cost too much.
     */
    private synchronized long microsPerCycle(LoopTime now) {
        LoopTime before = lastLoopTime;
        lastLoopTime = now;
        long cycles = now.cycles() - before.cycles();
        return cycles <= 0 ? 0 : Math.max(0, now.micros() - before.micros()) / cycles;
    }

    private long count(Predicate<Session> which) {
        return sum(session -> which.test(session) ? 1 : 0);
    }

    private long sum(ToLongFunction<Session> metric) {
        long sum = 0;
        for (Session session : sessions.all()) {
            sum += metric.applyAsLong(session);
        }
        return sum;
    }

    /** A sum over all clients that have tracking enabled. */
    private long tracked(ToLongFunction<Tracking> metric) {
        return sum(session -> {
            Tracking tracking = session.tracking();
            return tracking == null ? 0 : metric.applyAsLong(tracking);
        });
    }

    private long max(ToLongFunction<ClientConnection> bytes) {
        long max = 0;
        for (Session session : sessions.all()) {
            max = Math.max(max, bytes.applyAsLong(session.wire()));
        }
        return max;
    }

    private long ordinary() {
        return count(session -> session.kind() != Session.Kind.REPLICA);
    }

    /** The Stats section, followed by the fields of {@code more}. */
    public InfoSection stats(List<InfoSection> more) {
        return new InfoSection("Stats", true, fields -> {
            Rates.Rate rate = rates.rate();
            LoopTime loops = new LoopTime(counters.batches.sum(), ProcessInfo.threadMicros("io-"));
            fields.add("total_connections_received", counters.connectionsReceived.sum())
                    .add("total_commands_processed", counters.calls())
                    .add("instantaneous_ops_per_sec", Math.round(rate.commands()))
                    .add("total_net_input_bytes", counters.inputBytes())
                    .add("total_net_output_bytes", counters.outputBytes())
                    .add("total_net_repl_input_bytes", counters.replicationInputBytes.sum())
                    .add("total_net_repl_output_bytes", counters.replicationOutputBytes.sum())
                    .add("instantaneous_input_kbps", kilobytes(rate.inputBytes()))
                    .add("instantaneous_output_kbps", kilobytes(rate.outputBytes()))
                    .add("instantaneous_input_repl_kbps", kilobytes(rate.replicationInputBytes()))
                    .add("instantaneous_output_repl_kbps", kilobytes(rate.replicationOutputBytes()))
                    .add("keyspace_hits", counters.hits())
                    .add("keyspace_misses", counters.misses())
                    .add("total_reads_processed", counters.reads())
                    .add("total_writes_processed", counters.writes())
                    .add("io_threaded_reads_processed", counters.reads())
                    .add("io_threaded_writes_processed", counters.writes())
                    .add("rejected_connections", counters.rejectedConnections.sum())
                    .add("total_error_replies", counters.errorReplies.sum())
                    .add("acl_access_denied_auth", counters.failedLogins.sum())
                    .add("acl_access_denied_cmd", counters.deniedCommands.sum())
                    .add("acl_access_denied_key", counters.deniedKeys.sum())
                    .add("acl_access_denied_channel", counters.deniedChannels.sum())
                    .add("acl_access_denied_tls_cert", counters.unknownCertificates.sum())
                    .add("evicted_clients", counters.evictedClients.sum())
                    .add("fsync_waits", counters.fsyncWaits.sum())
                    .add("fsync_wait_usec", counters.fsyncWaitMicros.sum())
                    .add("replica_ack_waits", counters.replicaAckWaits.sum())
                    .add("replica_ack_wait_usec", counters.replicaAckWaitMicros.sum())
                    .add("replica_ack_disconnections", counters.replicaAckDisconnections.sum())
                    .add("read_probe_waits", counters.readProbeWaits.sum())
                    .add("read_probe_wait_usec", counters.readProbeWaitMicros.sum())
                    .add("read_probe_disconnections", counters.readProbeDisconnections.sum())
                    .add("client_query_buffer_limit_disconnections", counters.queryLimitDisconnections.sum())
                    .add("client_output_buffer_limit_disconnections", counters.outputLimitDisconnections.sum())
                    .add("commands_off_loop", counters.commandsOffLoop.sum())
                    .add("loop_turns", counters.batches.sum())
                    .add("eventloop_cycles", counters.batches.sum())
                    .total("eventloop_duration_sum", loops.micros())
                    .add("instantaneous_eventloop_cycles_per_sec", Math.round(rate.eventLoopCycles()))
                    .add("instantaneous_eventloop_duration_usec", microsPerCycle(loops))
                    .add("eventloop_duration_cmd_sum", counters.runNanos() / 1000)
                    .total("expire_cycle_cpu_milliseconds", ProcessInfo.threadMicros("janitor") / 1000)
                    .add("stream_command_errors", counters.streamErrors.sum());
            long noted = tracked(Tracking::count); // a key tracked by two clients counts twice
            fields.add("tracking_total_keys", noted)
                    .add("tracking_total_items", noted)
                    .add(
                            "tracking_total_prefixes",
                            tracked(tracking -> tracking.mode().prefixes().size()));
            fields.add("expired_stale_perc", decimal(0, 2))
                    .absent("expired_time_cap_reached_count"
                            + " latest_fork_usec total_forks slave_expires_tracked_keys"
                            + " active_defrag_hits active_defrag_misses active_defrag_key_hits active_defrag_key_misses"
                            + " total_active_defrag_time current_active_defrag_time dump_payload_sanitizations"
                            + " reply_buffer_shrinks"
                            + " reply_buffer_expands"
                            + " io_threaded_total_prefetch_batches"
                            + " io_threaded_total_prefetch_entries");
            more.forEach(section -> section.fields().accept(fields));
        });
    }

    private static InfoValues.Decimal kilobytes(double bytes) {
        return decimal(bytes / 1024, 2);
    }

    /** Call counts and execution times per command. */
    public InfoSection commandStats() {
        return new InfoSection("Commandstats", false, fields -> {
            for (CommandTable.Entry entry : table.get().all()) {
                Counters.CommandTotal total = counters.total(entry.index());
                if (total.calls() + total.rejected() > 0) {
                    long micros = total.nanos() / 1000;
                    double perCall = total.calls() == 0 ? 0 : total.nanos() / 1000.0 / total.calls();
                    fields.add(
                            "cmdstat_" + entry.command().name(),
                            new InfoValues()
                                    .add("calls", total.calls())
                                    .add("usec", micros)
                                    .add("usec_per_call", decimal(perCall, 2))
                                    .add("rejected_calls", total.rejected())
                                    .add("failed_calls", total.failed()));
                }
            }
        });
    }

    /** The disk reads and the written rows of each command. Tools parse the lines of Commandstats by position. */
    public InfoSection diskStats() {
        return new InfoSection("Diskstats", false, fields -> {
            for (CommandTable.Entry entry : table.get().all()) {
                Counters.CommandTotal total = counters.total(entry.index());
                if (total.calls() > 0) {
                    fields.add(
                            "diskstat_" + entry.command().name(),
                            new InfoValues()
                                    .add("reads", total.diskReads())
                                    .add("wait_usec", total.diskNanos() / 1000)
                                    .add("written_bytes", total.writtenBytes()));
                }
            }
        });
    }

    /** Command latencies at the configured percentiles. */
    public InfoSection latencyStats(Supplier<String> percentiles) {
        return new InfoSection("Latencystats", false, fields -> {
            List<String> wanted = percentiles.get().isEmpty()
                    ? List.of()
                    : List.of(percentiles.get().split(" "));
            for (CommandTable.Entry entry : table.get().all()) {
                if (!wanted.isEmpty() && counters.total(entry.index()).calls() > 0) {
                    LatencyHistogram latency = counters.latency(entry.index());
                    InfoValues micros = new InfoValues();
                    for (String percent : wanted) {
                        micros.add(
                                "p" + percent,
                                decimal(latency.percentileNanos(Double.parseDouble(percent)) / 1000.0, 3));
                    }
                    fields.add("latency_percentiles_usec_" + entry.command().name(), micros);
                }
            }
        });
    }

    /** Error replies by code. */
    public InfoSection errorStats() {
        return new InfoSection(
                "Errorstats",
                true,
                fields -> counters.errors()
                        .forEach((code, count) ->
                                fields.add("errorstat_" + code, new InfoValues().add("count", count))));
    }

    /** Requests rejected because of the server's state, by reason code. */
    public InfoSection refusals() {
        return new InfoSection(
                "Refusals",
                false,
                fields -> counters.refusals.counts().forEach((code, count) -> fields.add("refused_" + code, count)));
    }

    /**
     * The Keyspace section.
     *
     * @param averageTimeToLive average TTL of a database's volatile keys, in milliseconds
     * @param expiringHashes number of a database's hashes that have expiring fields
     */
    public InfoSection keyspace(IntToLongFunction averageTimeToLive, IntToLongFunction expiringHashes) {
        return new InfoSection("Keyspace", true, fields -> {
            AppliedState state = context.keyspace().state();
            CommandBatch batch = fields.batch();
            // A script or transaction sees its own changes.
            WholeDatabases own = batch != null && batch.isolation().isActive() ? batch.whole() : null;
            for (int db = 0; db < state.databases(); db++) {
                long keys = own == null ? state.seenKeys(db) : own.keys(db);
                long expires = own == null ? state.seenExpires(db) : own.expires(db);
                if (keys > 0) {
                    long left = expires == 0 ? 0 : averageTimeToLive.applyAsLong(db);
                    fields.add(
                            "db" + db,
                            new InfoValues()
                                    .add("keys", keys)
                                    .add("expires", expires)
                                    .add("avg_ttl", left)
                                    .add("subexpiry", expiringHashes.applyAsLong(db)));
                }
            }
        });
    }

    /**
     * The Dataset section, which tells the tools whether a server has keys. Unlike the Keyspace section, it does not trust a
     * count of zero, and may therefore wait for the disk.
     */
    public static InfoSection dataset(EngineContext context) {
        return new InfoSection("Dataset", false, fields -> {
            Keyspace keyspace = context.keyspace();
            BitSet spaces = keyspace.state().allSpaces();
            if (keyspace.state().hasSlots()) {
                spaces.andNot(keyspace.state().imports().slots());
            }
            boolean mayWait = Objects.requireNonNull(fields.batch()).mayWaitForDisk();
            KeySearch search = keyspace.search(mayWait ? ReadMode.DISK : ReadMode.MEMORY);
            fields.add("dataset_has_keys", search.isAnyInUse(spaces) ? 1 : 0);
        });
    }

    /** The statistics of the row store, under its own names. */
    public InfoSection rows() {
        return new InfoSection("Rows", false, fields -> {
            Keyspace keyspace = context.keyspace();
            fields.add("rows_durable", keyspace.store() instanceof DiskStore ? 1 : 0);
            fields.add(
                    "engine_phase", context.phases().priorities().phase().name().toLowerCase(Locale.ROOT));
            Map<String, Long> stats = keyspace.store().stats();
            stats.forEach((name, value) -> fields.add("rows_" + name, value));
            if (keyspace.store() instanceof DiskStore disk) {
                fields.add("key_filter_state", disk.keyFilterState().name().toLowerCase(Locale.ROOT));
                fields.add(
                        "point_reader_state",
                        disk.cold().pointReaderState().name().toLowerCase(Locale.ROOT));
                long compressed = stats.getOrDefault("compressed_bytes", 0L);
                double ratio = compressed == 0 ? 1 : (double) stats.getOrDefault("uncompressed_bytes", 0L) / compressed;
                fields.add("rows_compression_ratio", InfoValues.decimal(ratio, 2));
            }
        });
    }
}
