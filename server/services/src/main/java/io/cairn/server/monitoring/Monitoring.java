package io.cairn.server.monitoring;

import io.cairn.server.command.CommandTable;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import io.cairn.server.info.Info;
import io.cairn.server.stats.Counters;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The pages for watching the server. Those with figures are made on a thread of their own, which is there while they are asked for, and at
 * most once a second, however many ask.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Monitoring implements Site, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Monitoring.class);
    private static final long FRESH_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Sections of INFO with all that may make the server not ready. */
    static final String[] OF_READINESS = {"Persistence", "Replication", "Stats"};

    /** A page that was asked for at a time. */
    private record Asked(long atNanos, CompletableFuture<Page> page) {}

    private final Info info;
    private final Supplier<String> clusterInfo;
    private final Counters counters;
    private final Supplier<CommandTable> table;
    private final Configuration configuration;
    private final History history;
    private final MonitoringPort port;
    private final Map<String, Supplier<Page>> made =
            Map.of("/", this::status, "/metrics", this::metrics, "/ready", this::ready);
    private final Map<String, Asked> asked = new ConcurrentHashMap<>();
    private final ThreadPoolExecutor figuresThread = new ThreadPoolExecutor(
            1, 1, 10, TimeUnit.SECONDS, new ArrayBlockingQueue<>(16), task -> new Thread(task, "figures"));
    private volatile CompletableFuture<Void> lastMinute = CompletableFuture.completedFuture(null);

    /** Watches a server by these figures; {@code clusterInfo} gives what CLUSTER INFO says, or nothing. */
    public Monitoring(
            Configuration configuration,
            Info info,
            Supplier<String> clusterInfo,
            Counters counters,
            Supplier<CommandTable> table) {
        this.configuration = configuration;
        this.info = info;
        this.clusterInfo = clusterInfo;
        this.counters = counters;
        this.table = table;
        history = new History(counters);
        figuresThread.allowCoreThreadTimeOut(true);
        port = new MonitoringPort(configuration, this, this::eachMinute);
    }

    /** Listens, if the configuration has a port for it; from then on it may change that. */
    public void listen() {
        port.listen();
    }

    @Override
    public CompletionStage<Page> page(String path) {
        if (path.equals("/live")) {
            return CompletableFuture.completedFuture(Page.text(200, "alive"));
        }
        Supplier<Page> maker = made.get(path);
        if (maker == null) {
            return CompletableFuture.completedFuture(Assets.page(path));
        }
        return asked.compute(path, (same, last) -> last != null && isFresh(last) ? last : ask(maker))
                .page();
    }

    private static boolean isFresh(Asked last) {
        return !last.page().isDone() || System.nanoTime() - last.atNanos() < FRESH_NANOS;
    }

    private Asked ask(Supplier<Page> maker) {
        return new Asked(
                System.nanoTime(),
                CompletableFuture.supplyAsync(maker, figuresThread).exceptionally(e -> {
                    LOG.error("failed to collect metrics", e);
                    return Page.text(500, "failed to collect metrics: see the server log");
                }));
    }

    /** Notes how the server does, unless the figures' thread has not come to the last time yet: a full queue would be an error. */
    void eachMinute() {
        if (!lastMinute.isDone()) {
            return;
        }
        lastMinute = CompletableFuture.runAsync(() -> history.note(System.currentTimeMillis()), figuresThread)
                .exceptionally(e -> {
                    LOG.error("failed to record a sample for the status page history", e);
                    return null;
                });
    }

    private Figures figures(String... sections) {
        Map<String, String> fields = info.values(sections);
        clusterInfo.get().lines().forEach(line -> {
            int colon = line.indexOf(':');
            fields.put(line.substring(0, colon), line.substring(colon + 1));
        });
        fields.put(Directives.OUTPUT_LIMITS.name(), configuration.text(Directives.OUTPUT_LIMITS));
        return new Figures(fields);
    }

    private Page metrics() {
        long began = System.nanoTime();
        int databases = (int) configuration.number(Directives.DATABASES);
        return Page.of(Exposition.TYPE, new MetricsPage(figures(), counters, table.get(), databases).text(began));
    }

    private Page ready() {
        List<String> reasons = Health.of(figures(OF_READINESS)).reasonsAgainstReading();
        return reasons.isEmpty() ? Page.text(200, "ready") : Page.text(503, "not ready: " + String.join(", ", reasons));
    }

    private Page status() {
        Figures now = figures();
        return Page.of(
                Page.HTML,
                new StatusPage(
                                now,
                                Health.of(now),
                                history,
                                counters.slowLog.last(Long.MAX_VALUE),
                                table.get(),
                                System.currentTimeMillis())
                        .text());
    }

    @Override
    public void close() {
        port.close();
        figuresThread.shutdownNow();
    }
}
