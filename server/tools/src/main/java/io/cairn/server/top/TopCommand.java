package io.cairn.server.top;

import io.cairn.engine.sizing.Segment;
import io.cairn.platform.text.Units;
import io.cairn.server.logging.Printable;
import io.cairn.server.tool.Console;
import io.cairn.server.tool.Examples;
import io.cairn.server.tool.ExitStatus;
import io.cairn.server.tool.JsonOption;
import io.cairn.server.tool.ServerAddress;
import io.cairn.server.tool.ServerSession;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * {@code cairn top}.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(
        name = "top",
        description = {
            "Shows what limits a server, or what takes its disk space.",
            "The first line names the limit. Below it are the nodes of a group or a cluster, and the commands and key"
                    + " prefixes of the first node by their disk waits, written bytes and CPU time. In a terminal it"
                    + " refreshes until you press Ctrl-C. Otherwise it prints one report."
        },
        footer = {
            "",
            "The user needs the command INFO, for prefixes HOTKEYS, and for other nodes GROUP NODES or CLUSTER NODES."
                    + " With --space, it needs SPACESAMPLE and SCAN.",
            "",
            "The first node is a limited one if there is any, and otherwise a primary. HITS is the hit rate"
                    + " of the row cache. A key counts for the longest of its prefixes that has 1 percent of the total.",
            "",
            "The first of these rules that applies names the limit (cause in JSON):",
            "1. problem: The disk or an event loop has stalled, or clients wait for heap or for a quorum.",
            "2. pause: Clients are paused.",
            "3. script: A script has run for half a second, or scripts take 100 ms per call and a quarter of"
                    + " the time.",
            "4. cpu: The cgroup's CPU quota is used up in a quarter of its periods.",
            "5. compaction: Writers are throttled for a tenth of the time.",
            "6. cpu: The CPUs or the event loops are 90 percent busy, or the event loops wait for a CPU half"
                    + " of the time.",
            "7. cold_reads, cpu, fsync or replica: This is the longest wait, and clients or event loops"
                    + " together spend 250 ms per second in it.",
            "8. large_values: Commands write 1 MB of rows per second, and ten times their own size. This"
                    + " cause also replaces those of rules 5 and 6, and cpu in rule 7.",
            "9. cpu: One command runs for half of the time, or a call or a pipeline has been in progress for"
                    + " a second.",
            "10. problem: The node has a critical problem.",
            "",
            "--space samples the data files, so its sizes are estimates. Deleted and replaced values count"
                    + " as data that awaits compaction. Space is unexplained if the server has not found its key in"
                    + " time; raise --seconds to find it. ERROR applies to the size. The numbers of streams and large"
                    + " collections are much less exact, and are shown as ? if only their elements were sampled.",
            "",
            "--space with --prefix scans only that prefix, also with engine memory. The numbers of keys are"
                    + " then exact, and the sizes are estimates for compacted data with LZ4. If the scan needs more"
                    + " than half of --seconds, the report says that it has sampled the files instead, in which recent"
                    + " writes can still be uncompressed.",
            "",
            "A report compares INFO at both ends of an interval, and samples the key prefixes with a private"
                    + " HOTKEYS session."
        })
@Examples({"cairn top -p 6379", "cairn top --sort written --json", "cairn top --space", "cairn top --space --prefix t:"
})
public final class TopCommand implements Callable<Integer> {
    /** The connection does not support a shorter timeout for replies. */
    private static final int MIN_TIMEOUT_SECONDS = 5;

    private static final int MAX_SECONDS = 600;
    private static final int LOAD_SECONDS = 2;

    /** With the start of the tool, a report of the space then takes less than ten seconds. */
    private static final int SPACE_SECONDS = 6;

    // These numbers of rows fill a terminal of 24 lines.
    private static final int SCREEN_ROWS = 5;
    private static final int SCREEN_NODES = 3;

    private static final int SCREEN_COLUMNS = 80;
    private static final int REPORT_ROWS = 20;
    private static final String CURSOR_HOME = "\033[H";
    private static final String ERASE_LINE = "\033[K";
    private static final String ERASE_BELOW = "\033[J";

    private final Console console;

    @Option(names = "--space", description = "Estimate the keys and the disk space of one node by prefix and type")
    private boolean isSpace;

    @Option(
            names = "--prefix",
            paramLabel = "PREFIX",
            description = "Divide the keys that begin with this text by database and by what follows, up to the next"
                    + " colon. Write other bytes as \\xNN")
    private @Nullable String prefixText;

    @Option(
            names = "--seconds",
            paramLabel = "SECONDS",
            description = "The interval of a report, or with --space the most time for the sample. Default: "
                    + LOAD_SECONDS + ", or " + SPACE_SECONDS)
    private @Nullable Integer seconds;

    @Option(
            names = "--sort",
            paramLabel = "COST",
            description = "Order by disk, written or cpu. Default: the cost of which a row has the largest share")
    private Usage.@Nullable Order order;

    @Option(
            names = "--top",
            paramLabel = "COUNT",
            description = "The number of commands and of prefixes to list. Default: " + REPORT_ROWS + ", or "
                    + SCREEN_ROWS + " while it refreshes")
    private @Nullable Integer rows;

    @Option(names = "--node", description = "In a group or a cluster, show only this node")
    private boolean onlyThisNode;

    @Option(
            names = {"-t", "--timeout"},
            paramLabel = "SECONDS",
            description = "How long to wait for a reply. Default: 10")
    private int timeoutSeconds = 10;

    @Mixin
    private JsonOption json = new JsonOption();

    @Mixin
    private ServerAddress server = new ServerAddress();

    @Spec
    private CommandSpec spec = CommandSpec.create();

    /** Creates the command. */
    public TopCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        int duration = seconds != null ? seconds : isSpace ? SPACE_SECONDS : LOAD_SECONDS;
        require(duration >= 1 && duration <= MAX_SECONDS, "--seconds must be between 1 and " + MAX_SECONDS);
        require(timeoutSeconds >= MIN_TIMEOUT_SECONDS, "--timeout must be at least " + MIN_TIMEOUT_SECONDS);
        require(rows == null || rows >= 1, "--top must be at least 1");
        require(!isSpace || order == null, "--sort does not apply to --space");
        byte[] prefix = prefix();
        require(
                prefix == null || prefix.length <= Segment.MAX_PART_BYTES,
                "--prefix must have at most " + Segment.MAX_PART_BYTES + " bytes");
        server.timeout(TimeUnit.SECONDS.toMillis(timeoutSeconds + (isSpace ? duration : 0L)));
        long millis = TimeUnit.SECONDS.toMillis(duration);
        if (isSpace && prefix != null) {
            space(duration, prefix);
        } else if (isSpace) {
            space(duration);
        } else if (json.isSet()) {
            console.json(watch(millis, REPORT_ROWS));
        } else if ("yes".equals(System.getProperty("cairn.screen"))) { // the launcher has found a terminal
            refresh(millis);
        } else {
            LoadText.lines(watch(millis, REPORT_ROWS), Integer.MAX_VALUE).forEach(console::line);
        }
        return ExitStatus.SUCCESS;
    }

    private void require(boolean condition, String message) {
        if (!condition) {
            throw new ParameterException(spec.commandLine(), message);
        }
    }

    private byte @Nullable [] prefix() {
        return prefixText == null ? null : Prefixes.parse(prefixText);
    }

    private void space(int duration, byte[] prefix) throws IOException {
        try (ServerSession session = server.connect()) {
            PrefixReport report = PrefixReport.query(session, server.name(), duration, prefix);
            if (json.isSet()) {
                console.json(report);
            } else {
                report.print(console, rows == null ? REPORT_ROWS : rows);
            }
        }
    }

    private void space(int duration) throws IOException {
        try (ServerSession session = server.connect()) {
            SpaceReport report = SpaceReport.query(session, server.name(), duration);
            if (json.isSet()) {
                console.json(report);
            } else {
                report.print(console, rows == null ? REPORT_ROWS : rows);
            }
        }
    }

    private LoadReport watch(long millis, int defaultRows) throws IOException, InterruptedException {
        return LoadReport.watch(server, onlyThisNode, millis, prefix()).top(order, rows == null ? defaultRows : rows);
    }

    /** Only the first report must succeed, so the display outlasts a restart. It changes no mode of the terminal. */
    private void refresh(long millis) throws IOException, InterruptedException {
        LoadReport report = watch(millis, SCREEN_ROWS);
        while (!console.out().checkError()) {
            draw(LoadText.lines(report, SCREEN_NODES));
            if (report.nodes().stream().anyMatch(node -> node.summary() == null)) {
                Thread.sleep(millis); // a refusal takes no time
            }
            report = next(millis);
        }
    }

    private LoadReport next(long millis) throws InterruptedException {
        try {
            return watch(millis, SCREEN_ROWS);
        } catch (IOException e) {
            NodeLoad node = NodeLoad.unreachable(server.name(), e);
            return new LoadReport(node.limit(), List.of(node));
        }
    }

    private void draw(List<String> lines) {
        StringBuilder screen = new StringBuilder(CURSOR_HOME);
        lines.forEach(line -> screen.append(ERASE_LINE)
                .append(Units.shortened(Printable.of(line), SCREEN_COLUMNS))
                .append('\n'));
        console.out().print(screen.append(ERASE_BELOW));
    }
}
