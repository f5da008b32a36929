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
import java.util.Objects;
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
            names = "--variant",
            paramLabel = "NAME=SETTING,...",
            description = "Also measure this checkout, on the same dataset, with settings of these forms: a JVM option"
                    + " such as -Dcairn.point.reads=0, java=HOME, or DIRECTIVE=VALUE. May be repeated.")
    private Map<String, String> variants = new LinkedHashMap<>();

    @Option(
            names = "--written-by",
            paramLabel = "CHECKOUT",
            description = "Start Cairn on datasets that this checkout has written, as after an upgrade. They are kept"
                    + " as those of the baseline.")
    @Nullable
    Path writtenBy;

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
            products.add(own());
        }
        variants.forEach((name, settings) -> products.add(variant(name, settings)));
        if (baseline != null) {
            products.add(Product.baseline(baseline));
        }
        if (servers.contains(Server.KVROCKS)) {
            products.add(Product.KVROCKS);
        }
        return products;
    }

    /** Returns the product that writes the datasets of a product, and after which they are named. */
    Product writer(Product product) {
        if (!product.isCairn() || (writtenBy == null && !variants.containsKey(product.name()))) {
            return product;
        }
        Product writer = writtenBy == null ? own() : Product.baseline(writtenBy);
        boolean isWriter =
                writer.name().equals(product.name()) && Objects.equals(writer.checkout(), product.checkout());
        return isWriter ? product : writer;
    }

    private Product own() {
        List<String> arguments = new ArrayList<>();
        directives.forEach((name, value) -> Collections.addAll(arguments, "--" + name, value));
        return new Product("cairn", Scratch.root(), null, arguments);
    }

    private Product variant(String name, String settings) {
        if (List.of("cairn", "baseline", "kvrocks").contains(name)) {
            throw new IllegalArgumentException("a variant cannot be named " + name);
        }
        Product variant = own().named(name);
        for (String setting : settings.split(",", -1)) {
            String[] parts = setting.split("=", 2);
            if (setting.startsWith("-")) {
                variant = variant.withJavaOption(setting);
            } else if (parts.length < 2) {
                throw new IllegalArgumentException(
                        "'" + setting + "' is not a JVM option, java=HOME or DIRECTIVE=VALUE");
            } else if (parts[0].equals("java")) {
                variant = variant.withVariable("CAIRN_JAVA_HOME", parts[1]);
            } else {
                variant = variant.with("--" + parts[0], parts[1]);
            }
        }
        return variant;
    }
}
