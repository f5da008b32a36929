package io.cairn.bench.compare;

import static io.cairn.bench.report.Text.text;

import io.cairn.bench.process.Contender;
import io.cairn.bench.process.Fleet;
import io.cairn.bench.process.Scratch;
import io.cairn.bench.process.ServerProcess;
import io.cairn.bench.process.SlowDisk;
import io.cairn.bench.report.Report;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The servers of a comparison, and the options that select them.
 *
 * <p>Only one child process runs at a time. The others are suspended, so that the compactions and garbage collections
 * that a workload causes slow down only its own server.
 *
 * <p><i>Confined to the main thread.</i>
 */
final class Servers {
    @Option(
            names = "--modes",
            split = ",",
            defaultValue = "disk,memory-wal,memory,redis",
            description =
                    "Servers to start: disk, memory-wal, memory, redis (the one on the PATH), or a Redis or Valkey"
                            + " of cairn-peers, such as redis-8.6 or valkey-9.1. A peer has an AOF unless -memory is appended.")
    private List<String> modes = List.of();

    @Option(
            names = "--against",
            paramLabel = "NAME=HOST:PORT",
            description = "A running server; the keys of the workloads are overwritten on it. May be repeated.")
    private List<String> against = List.of();

    @Option(names = "--baseline", paramLabel = "CHECKOUT", description = "Also run another checkout in Cairn's modes.")
    private @Nullable Path baseline;

    @Option(
            names = "--reference",
            description = "The server that ratios refer to. Default: redis if there is one, otherwise the fastest peer"
                    + " in each workload, otherwise the baseline")
    private @Nullable String reference;

    @Option(names = "--without-cairn", description = "Omit the servers of this checkout.")
    private boolean withoutCairn;

    @Option(
            names = "--memory",
            paramLabel = "MIB",
            description = "Memory limit of each Cairn server, including the page cache; 0 for none.")
    private long megabytes;

    @Option(names = "--disk", defaultValue = "local", description = "The disk of Cairn: " + SlowDisk.FORMS)
    private SlowDisk disk = SlowDisk.LOCAL;

    @Option(names = "--java-opts", description = "Additional JVM options for Cairn.")
    private String javaOptions = "";

    private final List<Contender> contenders = new ArrayList<>();
    private @Nullable ServerProcess running;

    /**
     * Checks the options.
     *
     * @throws IllegalArgumentException if one is invalid
     */
    void validate() {
        against.forEach(Contender::parse);
        if (chosenModes().stream().noneMatch(Mode::isCairn) && baseline != null) {
            throw new IllegalArgumentException("--baseline needs one of Cairn's modes in --modes");
        }
    }

    private List<Mode> chosenModes() {
        return modes.stream().filter(text -> !text.isBlank()).map(Mode::of).toList();
    }

    /** Starts the servers, and describes them in the report. */
    List<Contender> start(Fleet fleet, Report report) throws IOException, InterruptedException {
        boolean hasOneMode = chosenModes().stream().filter(Mode::isCairn).count() == 1;
        for (Mode mode : chosenModes()) {
            if (!mode.isCairn() || !withoutCairn) {
                start(mode, mode.text(), Scratch.root(), fleet, report);
            }
            if (mode.isCairn() && baseline != null) {
                start(mode, hasOneMode ? "baseline" : "baseline-" + mode.text(), baseline, fleet, report);
            }
        }
        against.forEach(text -> contenders.add(Contender.parse(text)));
        return List.copyOf(contenders);
    }

    private void start(Mode mode, String name, Path checkout, Fleet fleet, Report report)
            throws IOException, InterruptedException {
        ServerProcess child = fleet.add(mode.product(checkout).named(name), mode.isCairn() ? megabytes : 0);
        if (mode.isCairn()) {
            disk.attach(child.environment("CAIRN_JAVA_OPTS", javaOptions), fleet.scratch());
            if (megabytes > 0) {
                report.fact("Cairn's memory limit", text("%,d MiB", megabytes));
            }
        }
        child.start();
        if (mode.isCairn()) {
            report.fact("Cairn's JVM", (child.info("server", "java_version") + " " + javaOptions).strip());
            report.fact("Cairn's disk", disk);
        } else {
            String valkey = child.info("server", "valkey_version");
            report.fact(name, "version " + (valkey == null ? child.info("server", "redis_version") : valkey));
        }
        child.suspend();
        contenders.add(Contender.of(child));
    }

    /** Returns the names of the servers of which ratios refer to the fastest. */
    List<String> references() {
        List<String> names = contenders.stream().map(Contender::name).toList();
        if (reference != null || names.contains("redis")) {
            return List.of(Objects.requireNonNullElse(reference, "redis"));
        }
        List<String> peers = Stream.concat(
                        chosenModes().stream().filter(mode -> !mode.isCairn()).map(Mode::text),
                        against.stream().map(text -> Contender.parse(text).name()))
                .toList();
        return peers.isEmpty() ? List.of("baseline") : peers;
    }

    /** Returns whether a server is a Redis or Valkey of {@code --modes}. */
    boolean isPeer(Contender server) {
        return chosenModes().stream()
                .anyMatch(mode -> !mode.isCairn() && mode.text().equals(server.name()));
    }

    /** Suspends the server that has been running, and resumes the given one. */
    void switchTo(Contender next) throws IOException, InterruptedException {
        if (running != null) {
            running.suspend();
        }
        running = next.process();
        if (running != null) {
            running.resume();
        }
    }
}
