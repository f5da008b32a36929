package io.cairn.server;

import io.cairn.engine.Engine;
import io.cairn.engine.eviction.DiskEvictor;
import io.cairn.engine.keyspace.state.AccessTable;
import io.cairn.engine.keyspace.state.LiveSize;
import io.cairn.engine.rows.DiskStore;
import io.cairn.platform.heap.HeapBudget;
import io.cairn.server.cluster.BusLink;
import io.cairn.server.cluster.group.GroupService;
import io.cairn.server.cluster.service.ClusterService;
import io.cairn.server.cluster.settings.DetachedSettings;
import io.cairn.server.command.Modules;
import io.cairn.server.config.ClusterDirectives;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import io.cairn.server.config.EngineSettings;
import io.cairn.server.info.InfoSection;
import io.cairn.server.info.InfoValues;
import io.cairn.server.info.MemoryBudgetInfo;
import io.cairn.server.info.ProcessInfo;
import io.cairn.server.info.ServerInfo;
import io.cairn.server.logging.OutputQueue;
import io.cairn.server.session.Topic;
import io.cairn.server.tls.CertificateExpiry;
import io.cairn.server.tls.Tls;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * Assembles the sections of INFO from the parts of a server. A new section is registered here.
 *
 * <p><i>Thread-safe.</i>
 */
final class InfoSections {
    private final Components parts;
    private final Configuration configuration;
    private final Engine engine;
    private final Tls tls;
    private final LongSupplier waitingForThread;
    private final LongSupplier eventLoopSilentMillis;

    /** The scheduler and the network are created after the INFO command, so their metrics are passed as suppliers. */
    InfoSections(Components parts, Tls tls, LongSupplier waitingForThread, LongSupplier eventLoopSilentMillis) {
        this.parts = parts;
        this.configuration = parts.configuration();
        this.engine = parts.engine();
        this.tls = tls;
        this.waitingForThread = waitingForThread;
        this.eventLoopSilentMillis = eventLoopSilentMillis;
    }

    /** Creates the sections, in the order in which INFO shows them. */
    List<InfoSection> all() {
        ServerInfo figures = new ServerInfo(
                parts.sessions(),
                parts.counters(),
                parts.rates(),
                engine.context(),
                parts.table(),
                () -> configuration.number(Directives.MAXCLIENTS));
        ServerSection own = new ServerSection(configuration, engine);
        return List.of(
                own.server(),
                figures.clients(fields -> fields.add(
                                "cluster_connections", busLinks().size())
                        .add("clients_paused", parts.pause().isOn() ? 1 : 0)
                        .add("longest_command_millis", parts.counters().longestRunMillis())
                        .add("longest_script_millis", parts.scripts().longestMillis())
                        .add("total_blocking_keys", parts.waiters().keys().size())
                        .add("total_blocking_keys_on_nokey", parts.waiters().keysNoticingLoss())),
                memory(),
                own.persistence(parts.loading(), parts.backups().infoFieldsAfter(parts.saves()::infoFields)),
                figures.threads(),
                figures.stats(stats()),
                replication(),
                ProcessInfo.cpu(),
                figures.hotKeys(),
                new InfoSection(
                        "Modules",
                        true,
                        fields -> fields.add(
                                "module",
                                Modules.names().stream()
                                        .map(InfoSections::module)
                                        .toList())),
                figures.commandStats(),
                figures.diskStats(),
                figures.errorStats(),
                figures.refusals(),
                figures.latencyStats(() -> configuration.isYes(Directives.LATENCY_TRACKING)
                        ? configuration.text(Directives.LATENCY_PERCENTILES)
                        : ""),
                new InfoSection("Cluster", true, this::cluster),
                figures.keyspace(
                        engine.janitor().expiry()::averageTimeToLive,
                        engine.janitor().expiry()::expiringHashes),
                figures.rows(),
                parts.search().section(),
                new InfoSection("TLS", false, this::certificates));
    }

    private InfoSection replication() {
        InfoSection section = parts.replication().section();
        ClusterService cluster = parts.cluster();
        return new InfoSection(
                section.title(), section.byDefault(), section.fields().andThen(fields -> {
                    Map<String, String> reasons = cluster == null ? Map.of() : cluster.unfollowableReplicas();
                    if (!reasons.isEmpty()) {
                        fields.add("unfollowable_replica_ids", String.join(",", reasons.keySet()))
                                .add("unfollowable_replica_reason", String.join("; ", reasons.values()));
                    }
                }));
    }

    private void cluster(InfoSection.Fields fields) {
        fields.add("cluster_enabled", configuration.isYes(ClusterDirectives.ENABLED) ? 1 : 0);
        ClusterService cluster = parts.cluster();
        if (cluster != null) {
            cluster.addTo(fields);
        }
        GroupService group = parts.group();
        if (group != null) {
            group.addTo(fields);
        }
        DetachedSettings detached = parts.detachedSettings();
        if (detached != null) {
            detached.addTo(fields);
        }
    }

    private static InfoValues module(String name) {
        return new InfoValues()
                .add("name", name)
                .add("ver", Modules.VERSION)
                .add("api", 1)
                .add("filters", 0)
                .add("usedby", "[]")
                .add("using", "[]")
                .add("options", "[]");
    }

    private void certificates(InfoSection.Fields fields) {
        for (CertificateExpiry expiry : tls.expiries()) {
            long time = expiry.time().getEpochSecond();
            fields.add(
                    "tls_cert_" + expiry.use(),
                    new InfoValues()
                            .add("expires_at", time)
                            .add("expires_in", time - engine.clock().wallMillis() / 1000)
                            .add("lifetime", expiry.lifetime().toSeconds())
                            .add("subject", expiry.subject())); // last, because it may contain commas
        }
    }

    private InfoSection memory() {
        return ProcessInfo.memory(
                () -> ClientHeap.datasetBytes(engine),
                () -> parts.heapBudget().takenBytes() + parts.heapBudget().heldBytes(),
                () -> engine.eviction().settings().maxBytes(),
                () -> configuration.text(Directives.MAXMEMORY_POLICY),
                parts.scripts(),
                fields -> diskLimit(fields)
                        .add(
                                "lazyfree_pending_objects",
                                engine.janitor().collector().uncollected())
                        .total("lazyfreed_objects", engine.janitor().collector().collected())
                        .add(
                                "mem_cluster_links",
                                busLinks().stream()
                                        .mapToLong(BusLink::sendBufferAllocatedBytes)
                                        .sum()),
                new MemoryBudgetInfo(
                        new EngineSettings(configuration).budget(),
                        () -> engine.keyspace().store().memoryStats(),
                        () -> accessTableBytes() + parts.search().cacheBytes()));
    }

    private InfoSection.Fields diskLimit(InfoSection.Fields fields) {
        DiskEvictor evictor = engine.janitor().diskEvictor();
        LiveSize size = engine.keyspace().liveSize();
        return fields.add("maxdisk", evictor.maxBytes())
                .add("maxdisk_effective", evictor.effectiveMaxBytes())
                .add("maxdisk_refusing_writes", evictor.isRefusing() ? 1 : 0)
                .add(
                        "used_disk_dataset",
                        size != null ? size.bytes() : evictor.maxBytes() == 0 ? storeBytes(fields) : 0)
                .add("used_disk_dataset_uncompressed", size == null ? 0 : size.uncompressedBytes())
                .add("used_disk_counting", evictor.isCounting() ? 1 : 0)
                .add("mem_access_table", accessTableBytes());
    }

    /** Without maxdisk, commits do not track the live data. The size of the store is known anyway, but includes garbage. */
    private long storeBytes(InfoSection.Fields fields) {
        return engine.keyspace().store() instanceof DiskStore disk
                ? disk.fileBytes() + fields.storeStats(disk::memoryStats).getOrDefault("memtable_bytes", 0L)
                : 0;
    }

    private long accessTableBytes() {
        AccessTable table = engine.context().accessTable();
        return table == null ? 0 : table.bytes();
    }

    /** The groups of fields that other components add to the Stats section. */
    private List<InfoSection> stats() {
        InfoSection expiry = new InfoSection(
                "Expiry",
                false,
                fields -> fields.total("expired_keys", engine.janitor().expiry().expiredKeys())
                        .total("spilled_writes", engine.context().spilledWrites())
                        .total("expired_keys_active", engine.janitor().expiry().activelyExpiredKeys())
                        .total("expired_subkeys", engine.janitor().expiry().expiredFields())
                        .total(
                                "expired_subkeys_active",
                                engine.janitor().expiry().expiredFields())
                        .add("migrate_cached_sockets", parts.migrate().idleConnections()));
        InfoSection pubsub = new InfoSection(
                "Pubsub",
                false,
                fields -> fields.total("evicted_keys", engine.eviction().evicted())
                        .total("total_eviction_exceeded_time", engine.eviction().totalExceededMillis())
                        .add("current_eviction_exceeded_time", engine.eviction().currentExceededMillis())
                        .add("pubsub_channels", parts.broker().count(Topic.Kind.CHANNEL))
                        .add("pubsub_patterns", parts.broker().count(Topic.Kind.PATTERN))
                        .add("pubsubshard_channels", parts.broker().count(Topic.Kind.SHARD)));
        InfoSection scriptCache = new InfoSection(
                "Scripts",
                false,
                fields -> fields.total("evicted_scripts", parts.scripts().evicted()));
        InfoSection large = new InfoSection(
                "Large",
                false,
                fields -> fields.add("clients_heap", parts.heapBudget().takenBytes())
                        .add("clients_heap_held", parts.heapBudget().heldBytes())
                        .add("clients_heap_max", parts.heapBudget().maxBytes())
                        .add("clients_waiting_for_heap", parts.heapBudget().waiting())
                        .add("heap_budget", HeapBudget.PROCESS.capacityBytes())
                        .add("heap_budget_reserved", HeapBudget.PROCESS.reservedBytes())
                        .add("clients_waiting_for_thread", waitingForThread.getAsLong())
                        .add("eventloop_silent_millis", eventLoopSilentMillis.getAsLong())
                        .total("server_log_dropped_lines", OutputQueue.droppedLines()));
        return List.of(expiry, pubsub, large, scriptCache, parts.replication().counters());
    }

    private List<BusLink> busLinks() {
        ClusterService cluster = parts.cluster();
        return cluster == null ? List.of() : cluster.control().links();
    }
}
