package io.cairn.server.monitoring;

import io.cairn.platform.threads.Threads;
import io.cairn.platform.time.Stopwatch;
import io.cairn.server.acl.Users;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.connection.AccessLog;
import io.cairn.server.config.ConfigException;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import io.cairn.server.info.Info;
import io.cairn.server.info.InfoSection;
import io.cairn.server.info.InfoValues;
import io.cairn.server.stats.Counters;
import io.cairn.server.tls.Tls;
import java.util.List;
import java.util.Map;
import java.util.Set;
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
 * Serves the monitoring pages. Pages that need INFO are rendered on a dedicated thread, which exits when it is idle,
 * and at most once per second regardless of the number of requests.
 *
 * <p>The status page has two forms. Only a visitor who may run {@link #NAMES} sees the names of keys and clients. A
 * browser sends a password only after a refusal, so the other form links to {@code /login}, which is refused without one.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Monitoring implements Site, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Monitoring.class);
    private static final long FRESH_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** The INFO sections that determine readiness. */
    static final String[] READINESS_SECTIONS = {"Persistence", "Replication", "Stats", "Cluster"};

    /** These need no login: load balancers often cannot send one, and the responses contain only problem codes. */
    private static final Set<String> PROBES = Set.of("/live", "/ready", "/primary");

    /** The commands that return what the complete status page shows. */
    private static final List<String> NAMES = List.of("info", "slowlog|get");

    private static final String LOGIN = "/login";

    /** A cached page and the time at which it was requested. */
    private record CachedPage(long atNanos, CompletableFuture<Page> page) {}

    private final Info info;
    private final Supplier<InfoValues> clusterInfo;
    private final Counters counters;
    private final Supplier<CommandTable> table;
    private final Configuration configuration;
    private final History history;
    private final HttpLogin login;
    private final MonitoringPort port;
    private final Map<String, Supplier<Page>> renderers = Map.of(
            "/",
            () -> status(false),
            LOGIN,
            () -> status(true),
            "/metrics",
            this::metrics,
            "/ready",
            this::ready,
            "/primary",
            this::primary);
    private final Map<String, CachedPage> cache = new ConcurrentHashMap<>();
    private final ThreadPoolExecutor renderThread = new ThreadPoolExecutor(
            1, 1, 10, TimeUnit.SECONDS, new ArrayBlockingQueue<>(16), task -> Threads.create("metrics", task));
    private volatile CompletableFuture<Void> lastMinute = CompletableFuture.completedFuture(null);

    /** Creates the pages. {@code clusterInfo} supplies the fields of CLUSTER INFO, or none outside a cluster. */
    public Monitoring(
            Configuration configuration,
            Info info,
            Supplier<InfoValues> clusterInfo,
            Counters counters,
            Supplier<CommandTable> table,
            Users users,
            AccessLog accessLog,
            Tls tls) {
        this.configuration = configuration;
        this.info = info;
        this.clusterInfo = clusterInfo;
        this.counters = counters;
        this.table = table;
        history = new History(counters);
        login = new HttpLogin(users, table, accessLog, counters.clock);
        renderThread.allowCoreThreadTimeOut(true);
        port = new MonitoringPort(configuration, tls, this, this::eachMinute);
    }

    /**
     * Checks the directives as {@link #listen} does, without listening.
     *
     * @throws ConfigException naming the directive that cannot be used
     */
    public static void check(Configuration configuration) {
        if (configuration.number(Directives.METRICS_PORT) > 0) {
            MonitoringPort.addresses(configuration);
        }
    }

    /** The Health section of INFO, which does not need {@code metrics-port}. */
    public InfoSection health() {
        return new InfoSection(
                "Health", false, fields -> Health.of(snapshot(Health.SECTIONS)).addTo(fields));
    }

    /** Listens if {@code metrics-port} is set, and follows later changes of the configuration. */
    public void listen() {
        port.listen();
    }

    @Override
    public CompletionStage<Page> page(String path, Visitor visitor) {
        boolean isStatus = path.equals("/") || path.equals(LOGIN);
        if (path.equals(LOGIN) || (configuration.isYes(Directives.METRICS_LOGIN) && !PROBES.contains(path))) {
            Page refusal = login.refusal(visitor, isStatus ? NAMES : List.of("info"));
            return refusal == null ? page(isStatus ? LOGIN : path) : CompletableFuture.completedFuture(refusal);
        }
        boolean showsNames = isStatus && (login.isOpenFor(NAMES) || login.refusal(visitor, NAMES) == null);
        return page(showsNames ? LOGIN : path);
    }

    private CompletionStage<Page> page(String path) {
        if (path.equals("/live")) {
            return CompletableFuture.completedFuture(Page.text(200, "alive"));
        }
        Supplier<Page> renderer = renderers.get(path);
        if (renderer == null) {
            return CompletableFuture.completedFuture(Assets.page(path));
        }
        return cache.compute(path, (same, last) -> last != null && isFresh(last) ? last : render(renderer))
                .page();
    }

    private boolean isFresh(CachedPage last) {
        return !last.page().isDone() || counters.clock.monotonicNanos() - last.atNanos() < FRESH_NANOS;
    }

    private CachedPage render(Supplier<Page> renderer) {
        return new CachedPage(
                counters.clock.monotonicNanos(),
                CompletableFuture.supplyAsync(renderer, renderThread).exceptionally(e -> {
                    LOG.error("failed to collect metrics", e);
                    return Page.text(500, "failed to collect metrics: see the server log");
                }));
    }

    /** Records a history sample, unless the previous one is still pending: the queue must not overflow. */
    void eachMinute() {
        if (!lastMinute.isDone()) {
            return;
        }
        lastMinute = CompletableFuture.runAsync(
                        () -> history.note(info.values(History.SECTIONS), counters.clock.monotonicMillis()),
                        renderThread)
                .exceptionally(e -> {
                    LOG.error("failed to record a sample for the status page history", e);
                    return null;
                });
    }

    private InfoValues snapshot(String... sections) {
        return info.values(sections).addAll(clusterInfo.get());
    }

    private Page metrics() {
        long began = Stopwatch.nanos();
        return Page.of(Exposition.TYPE, new MetricsPage(snapshot(), counters, table.get(), configuration).text(began));
    }

    private Page ready() {
        List<String> reasons = Health.of(snapshot(READINESS_SECTIONS)).notReadyReasons();
        return reasons.isEmpty() ? Page.text(200, "ready") : Page.text(503, "not ready: " + String.join(", ", reasons));
    }

    /** For load balancers: whether this node is a primary that can commit writes. */
    private Page primary() {
        InfoValues now = snapshot(READINESS_SECTIONS);
        boolean isPrimary = now.text("role").equals("master")
                && !now.has("repl_standby")
                && now.text("quorum_state").matches("|ok")
                && now.text("group_state").matches("|ok")
                && Health.of(now).notReadyReasons().isEmpty();
        return isPrimary ? Page.text(200, "primary") : Page.text(503, "not primary");
    }

    private Page status(boolean showsNames) {
        InfoValues now = snapshot();
        long nowMillis = counters.clock.monotonicMillis();
        history.note(now, nowMillis);
        return Page.of(Page.HTML, new StatusPage(now, history, counters, table.get(), nowMillis, showsNames).text());
    }

    @Override
    public void close() {
        port.close();
        Threads.stop(renderThread);
    }
}
