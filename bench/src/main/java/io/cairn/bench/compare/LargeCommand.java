package io.cairn.bench.compare;

import io.cairn.bench.report.Benchmark;
import java.nio.file.Path;
import java.util.StringJoiner;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * {@code cairn-bench large}: an alias of {@link CompareCommand} with options of its own.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(
        name = "large",
        mixinStandardHelpOptions = true,
        showDefaultValues = true,
        description = "An alias of compare: the latency of one client on a large sorted set, set and stream on disk.")
public final class LargeCommand extends Benchmark {

    @Option(names = "--members", description = "Members of the sorted set; 0 omits it.")
    private long members = 5_000_000;

    @Option(names = "--deleted", description = "Members of the set that is deleted; 0 omits it.")
    private long deleted = 10_000_000;

    @Option(names = "--entries", description = "Entries of the stream; 0 omits it.")
    private long entries = 10_000_000;

    @Option(names = "--rounds", description = "Rounds of each test, and therefore the sets that are deleted.")
    private int rounds = 5;

    @Option(names = "--requests", description = "Requests per round.")
    private int requests = 2000;

    @Option(names = "--out", description = "Report file.")
    private Path out = Path.of("bench-report.html");

    /** Runs the equivalent comparison. */
    @Override
    public Integer call() {
        StringJoiner tests = new StringJoiner(",");
        add(tests, members, "zscore", "zrank", "zcount", "zrange");
        add(tests, deleted, "del");
        add(tests, entries, "xlen", "xrevrange", "xadd");
        if (tests.length() == 0) {
            return 0;
        }
        return spec.root()
                .commandLine()
                .execute(
                        "compare",
                        "--modes=disk",
                        "--clients=1",
                        "--pipeline=1",
                        "--size=1",
                        "--rounds=" + rounds,
                        "--workloads=" + tests,
                        "--requests=" + requests,
                        "--out=" + out);
    }

    private static void add(StringJoiner tests, long elements, String... names) {
        for (int i = 0; elements > 0 && i < names.length; i++) {
            tests.add(names[i] + ":" + elements);
        }
    }
}
