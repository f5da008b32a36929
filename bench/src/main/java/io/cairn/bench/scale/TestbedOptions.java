package io.cairn.bench.scale;

import io.cairn.bench.process.Product;
import io.cairn.bench.process.Scratch;
import io.cairn.bench.report.FigureFile;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The options that the commands of this package share.
 *
 * <p><i>Confined to the main thread.</i>
 */
final class TestbedOptions {
    /** The servers that can be selected. */
    enum Server {
        CAIRN,
        KVROCKS
    }

    @Option(
            names = "--servers",
            split = ",",
            defaultValue = "cairn,kvrocks",
            description = "The servers to measure; Kvrocks is downloaded on first use.")
    private List<Server> servers = List.of();

    @Option(names = "--baseline", paramLabel = "CHECKOUT", description = "Also measure another checkout of Cairn.")
    private @Nullable Path baseline;

    @Option(names = "--without-cairn", description = "Omit this checkout, for example to measure only the baseline.")
    private boolean withoutCairn;

    @Option(
            names = "--directive",
            paramLabel = "NAME=VALUE",
            description = "A directive for the servers of this checkout. May be repeated.")
    private Map<String, String> directives = new LinkedHashMap<>();

    @Option(
            names = "--data",
            paramLabel = "DIR",
            description = "Keep the datasets in this directory and reuse them. Delete cairn_* in it to load them"
                    + " again. Default: a temporary directory")
    @Nullable
    Path data;

    @Option(names = "--prepare", description = "Only load the datasets into --data.")
    boolean onlyPrepares;

    @Option(
            names = "--memory",
            paramLabel = "MIB",
            description = "The memory limit of each server, including the page cache; 0 for none. Default: 512,"
                    + " unless a part states another")
    @Nullable
    Long megabytes;

    @Option(names = "--seconds", description = "Time per workload.")
    int seconds = 10;

    @Option(names = "--warmup", description = "Seconds of unmeasured reads after a server starts.")
    int warmupSeconds = 5;

    @Option(names = "--peer-warmup", description = "The same for Kvrocks, which has no JIT compiler. Default: --warmup")
    private @Nullable Integer peerWarmupSeconds;

    @Option(
            names = "--peer-workers",
            split = ",",
            defaultValue = "8,16,64",
            description = "The numbers of workers of which Kvrocks gets the fastest, where servers take turns on a"
                    + " dataset. Without a warm-up there is no trial, and it gets the first.")
    List<Integer> peerWorkers = List.of();

    @Option(names = "--write-seconds", description = "Time per workload of sustained writes.")
    int writeSeconds = 60;

    @Mixin
    FigureFile figures = new FigureFile();

    int warmupSeconds(Product product) {
        return product.isCairn() || peerWarmupSeconds == null ? warmupSeconds : peerWarmupSeconds;
    }

    List<Product> products() {
        List<Product> products = new ArrayList<>();
        if (servers.contains(Server.CAIRN) && !withoutCairn) {
            List<String> arguments = new ArrayList<>();
            directives.forEach((name, value) -> Collections.addAll(arguments, "--" + name, value));
            products.add(new Product("cairn", Scratch.root(), null, arguments));
        }
        if (baseline != null) {
            products.add(Product.baseline(baseline));
        }
        if (servers.contains(Server.KVROCKS)) {
            products.add(Product.KVROCKS);
        }
        return products;
    }
}
