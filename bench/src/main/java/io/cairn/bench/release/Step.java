package io.cairn.bench.release;

import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * One invocation of a benchmark, which is the unit that a report resumes and repeats.
 *
 * <p><i>Immutable.</i>
 *
 * @param command the arguments of {@code cairn-bench}, separated by spaces
 * @param keepsDatasets whether the benchmark gets the shared directory as {@code --data}
 */
record Step(String name, String command, boolean keepsDatasets) {
    /** How often the step {@code steady-state} overwrites its data. */
    static final int PASSES = 6;

    /** The release with which the steps that begin with {@code crash} compare this one. */
    static final String BASELINE = "2.0.0";

    private static final String ROUNDS = " --rounds 3 --seconds 10 --warmup 40";
    private static final String MIXES = "--parts zipf,uniform";
    private static final String RESYNCS_AND_MIXES =
            "--parts files,partial,zipf,uniform --resync-rounds 1 --resync-limit 150 --missed-writes 30000";
    private static final String SLOW_DISK = "--parts uniform --disk slow";

    /** The labels of the tables and charts, and the methods in the manual, state the sizes of these steps. */
    static final List<Step> ALL = List.of(
            sustained("sessions"),
            sustained("hashes"),
            new Step(
                    "reads",
                    "sustained --kinds sessions --keys 5400000 --workloads reads --seconds 15 --warmup 40",
                    false),
            latency("sessions"),
            latency("hashes"),
            new Step(
                    "steady-state", "steady-state --kind sessions --keys 1100000 --warmup 5 --passes " + PASSES, false),
            new Step(
                    "memory",
                    "compare --modes disk,memory-wal,redis-8.6,valkey-9.1 --keys 1000000 --latency 20000"
                            + " --seconds 10 --workloads get,set,zadd:100000 --pipeline 16 --requests 6000000 --rounds 3"
                            + " --warmup 1 --settle 100",
                    false),
            new Step(
                    "small-keys",
                    "scale --parts keys --keys 16000000 --workloads get,absent,new,existing" + ROUNDS,
                    true),
            new Step("restart", "restart --peer redis-8.6 --keys 1000000 --rounds 3 --writes 250000", false),
            new Step(
                    "crash-replica",
                    "crash --parts replica --kinds hashes,counters,streams --keys 1100000 --missed-writes 30000 --rounds 5",
                    true),
            new Step(
                    "crash-backlog",
                    "crash --parts backlog --kinds counters --keys 1100000 --backlog-writes 300000 --rounds 5",
                    true),
            new Step(
                    "crash-primary",
                    "crash --parts cached,uncached --cached-keys 300000 --keys 1100000 --rounds 5 --warmup 10 --peer-warmup 1 --seconds 4",
                    true),
            new Step("group", "group --keys 100000 --rounds 3 --seconds 10 --warmup 30 --node-timeout 2000", false),
            new Step("changes", "changes --backlog 1000000 --rounds 3 --seconds 10 --warmup 10", false),
            new Step("delete", "delete --keys 1000000 --value-bytes 100 --rounds 3", false),
            applications("", "sessions", MIXES),
            applications("", "hashes", RESYNCS_AND_MIXES),
            applications("", "large-hashes", RESYNCS_AND_MIXES),
            applications("", "lists", MIXES),
            applications("", "sets", MIXES),
            applications("", "sorted-sets", MIXES),
            applications("", "streams", RESYNCS_AND_MIXES),
            applications("", "json", MIXES),
            applications("slow-", "sessions", SLOW_DISK),
            applications("slow-", "hashes", SLOW_DISK),
            applications("slow-", "large-hashes", SLOW_DISK),
            applications("slow-", "lists", SLOW_DISK),
            applications("slow-", "sets", SLOW_DISK),
            applications("slow-", "sorted-sets", SLOW_DISK),
            applications("slow-", "streams", SLOW_DISK),
            applications("slow-", "json", SLOW_DISK),
            backlog("hashes"),
            backlog("sorted-sets"),
            backlog("streams"),
            backlog("counters"),
            backlog("renewed-sessions"),
            new Step(
                    "index-costs",
                    "search --servers cairn --parts isolation,expire,recovery --expiring-keys 10000"
                            + " --indexes 500 --recovery-seconds 30 --seconds 10 --warmup 8",
                    false),
            new Step(
                    "queries",
                    "search --servers cairn --parts build,queries --documents 100000 --seconds 10 --warmup 6",
                    true),
            new Step(
                    "vectors",
                    "search --servers cairn --parts vectors --vectors 20000 --dimensions 384"
                            + " --ef-construction 100 --ef-runtime 40 --seconds 10 --warmup 5",
                    false));

    private static final Map<String, Integer> TRIAL_VALUES = Map.ofEntries(
            Map.entry("--keys", 1000),
            Map.entry("--cached-keys", 1000),
            Map.entry("--requests", 5000),
            Map.entry("--updates", 500),
            Map.entry("--backlog", 5000),
            Map.entry("--missed-writes", 100),
            Map.entry("--documents", 5000),
            Map.entry("--vectors", 500),
            Map.entry("--expiring-keys", 100),
            Map.entry("--indexes", 3),
            Map.entry("--write-millis", 200),
            Map.entry("--rounds", 1),
            Map.entry("--seconds", 1),
            Map.entry("--write-seconds", 1),
            Map.entry("--warmup", 0),
            Map.entry("--backlog-writes", 300),
            Map.entry("--lag-bytes", 10_000));

    private static Step applications(String prefix, String kind, String parts) {
        return new Step(prefix + kind, "applications --kinds " + kind + " --keys 1100000 " + parts + ROUNDS, true);
    }

    /** Keeping these datasets would take 16 GB, so each step that needs one loads it again. */
    private static Step sustained(String kind) {
        return new Step(
                "sustained-" + kind,
                "sustained --kinds " + kind + " --keys 5400000 --rounds 10 --write-seconds 60 --seconds 15 --warmup 40",
                false);
    }

    private static Step latency(String kind) {
        return new Step(
                "latency-" + kind,
                "latency --kind " + kind + " --keys 5400000 --updates 2700000 --rate " + offeredRate(kind)
                        + " --seconds 900 --warmup 40",
                false);
    }

    /**
     * Returns the requests per second at which the latency of a kind of data is measured. They are below what the slower
     * server answers without pipelines, and are constant so that releases can be compared.
     */
    static int offeredRate(String kind) {
        return kind.equals("hashes") ? 3000 : 5000;
    }

    private static Step backlog(String kind) {
        return new Step(
                "backlog-" + kind,
                "applications --kinds " + kind + " --keys 1100000 --parts backlog,lagging --resync-rounds 1"
                        + " --resync-limit 300 --backlog-writes 300000 --lag-bytes 40000000 --warmup 40",
                true);
    }

    List<String> arguments() {
        return List.of(command.split(" "));
    }

    /** Returns whether the benchmark loads datasets that must be deleted even if it fails or is killed. */
    boolean discardsDatasets() {
        return Set.of("sustained", "latency", "steady-state")
                .contains(arguments().get(0));
    }

    /** Returns whether the benchmark also measures the {@link #BASELINE}, on whose datasets this release then runs. */
    boolean hasBaseline() {
        return arguments().getFirst().equals("crash");
    }

    /** Returns whether the benchmark also writes an HTML report. */
    boolean writesHtml() {
        return Set.of("compare", "restart").contains(arguments().get(0));
    }

    /** Returns this step at a size that only shows that it works. */
    Step trial() {
        String reduced = command;
        for (Map.Entry<String, Integer> option : TRIAL_VALUES.entrySet()) {
            reduced = reduced.replaceFirst(option.getKey() + " [0-9]+", option.getKey() + " " + option.getValue());
        }
        return new Step(name, reduced, keepsDatasets);
    }
}
