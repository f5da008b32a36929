package io.cairn.bench.scale;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.cairn.bench.load.Load;
import io.cairn.bench.process.MemoryLimit;
import io.cairn.bench.process.Scratch;
import io.cairn.bench.process.ServerProcess;
import io.cairn.bench.process.Usage;
import io.cairn.bench.recovery.ReplicationPair;
import java.io.IOException;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.jspecify.annotations.Nullable;

/**
 * A server under a memory limit, and the clients that measure it. Closing it kills the server.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class Node implements AutoCloseable {
    private static final long SAMPLE_MILLIS = 100;

    private final Product product;
    private final ServerProcess server;
    private final @Nullable MemoryLimit limit;
    private final boolean isTemporary;

    /** Creates a node that is not running yet. The directory of a temporary node is deleted when it is closed. */
    Node(Product product, ServerProcess server, @Nullable MemoryLimit limit, boolean isTemporary) {
        this.product = product;
        this.server = limit == null ? server : server.within(limit);
        this.limit = limit;
        this.isTemporary = isTemporary;
    }

    /**
     * How requests are sent.
     *
     * @param perSecond the request rate, or 0 for maximum throughput
     */
    record Clients(int connections, int pipeline, double perSecond) {
        Clients(int connections, int pipeline) {
            this(connections, pipeline, 0);
        }
    }

    /** Observes the servers during a measurement. */
    @FunctionalInterface
    interface Sampler {
        void sample() throws IOException;
    }

    Product product() {
        return product;
    }

    ServerProcess server() {
        return server;
    }

    /** Sends requests for a time. Every key and element that they read must exist. */
    Measurement measure(Clients clients, int seconds, Traffic.Generator generator) throws IOException {
        return requireFound(measureAbsent(clients, seconds, generator));
    }

    /** Sends requests from another thread, and takes a sample ten times per second meanwhile. */
    Measurement measure(Clients clients, int seconds, Traffic.Generator generator, Sampler sampler)
            throws IOException, InterruptedException {
        return sampled(() -> measure(clients, seconds, generator), sampler);
    }

    /** Sends a number of requests in the same way. */
    Measurement complete(Clients clients, long requests, Traffic.Generator generator, Sampler sampler)
            throws IOException, InterruptedException {
        return sampled(() -> complete(clients, requests, generator), sampler);
    }

    private static Measurement sampled(Callable<Measurement> requests, Sampler sampler)
            throws IOException, InterruptedException {
        FutureTask<Measurement> measurement = new FutureTask<>(requests);
        Thread sender = new Thread(measurement, "send-requests");
        sender.setDaemon(true);
        sender.start();
        while (sender.isAlive()) {
            sampler.sample();
            sender.join(SAMPLE_MILLIS);
        }
        try {
            return measurement.get();
        } catch (ExecutionException e) {
            throw new IOException(e.getCause());
        }
    }

    /** Like {@link #measure}, but accepts null replies. */
    Measurement measureAbsent(Clients clients, int seconds, Traffic.Generator generator) throws IOException {
        Usage before = usage();
        Load.Outcome outcome = load(clients, generator).run("127.0.0.1", server.port(), clients.connections(), seconds);
        return new Measurement(outcome, usage().since(before));
    }

    /** Sends a number of requests. */
    Measurement complete(Clients clients, long requests, Traffic.Generator generator) throws IOException {
        Usage before = usage();
        Load.Outcome outcome =
                load(clients, generator).complete("127.0.0.1", server.port(), clients.connections(), requests);
        return requireFound(new Measurement(outcome, usage().since(before)));
    }

    private static Load load(Clients clients, Traffic.Generator generator) {
        return new Load(new Traffic(generator), clients.pipeline(), clients.perSecond());
    }

    Usage usage() {
        return Usage.of(server.pid());
    }

    /** Returns a numeric field of INFO replication, or 0 if the server does not report it. */
    long replication(String field) {
        return ReplicationPair.number(server, "replication", field);
    }

    /** Starts the stopped server as a replica, and returns the milliseconds until its first reply other than LOADING. */
    long startAsReplicaOf(Node primary) throws IOException, InterruptedException {
        return server.start(product.replicaOf(primary.server));
    }

    private Measurement requireFound(Measurement measurement) throws IOException {
        long missing = measurement.outcome().missing();
        if (missing > 0) {
            throw new IOException(product.name() + " did not find " + missing + " keys or elements of the dataset");
        }
        return measurement;
    }

    /** Returns the processes that the kernel has killed at the memory limit. */
    long kills() throws IOException {
        return limit == null ? 0 : limit.kills();
    }

    /** Describes the peak memory and the health. */
    String condition() throws IOException, InterruptedException {
        long peakBytes = Usage.peakResidentBytes(server.pid());
        String memory = String.format(Locale.ROOT, "peak RSS %,d MiB, %d OOM kills", peakBytes >> 20, kills());
        return product.isCairn() ? memory + ", health " + health() : memory;
    }

    private String health() throws IOException, InterruptedException {
        String output = product.tool("status", "--json", "-p", server.port()).output();
        String json = output.lines()
                .filter(line -> line.startsWith("{"))
                .findFirst()
                .orElseThrow(() -> new IOException("cairn status failed: " + output));
        JsonObject status = JsonParser.parseString(json).getAsJsonObject();
        JsonArray problems = status.getAsJsonArray("problems");
        return status.get("health").getAsString() + (problems.isEmpty() ? "" : " " + problems);
    }

    /** Waits for the scan that only the first start on a dataset needs, and returns the filter's state if it has one. */
    @Nullable
    String awaitKeyFilter() throws InterruptedException {
        while (true) {
            String state = product().isCairn() ? server().info("rows", "key_filter_state") : null;
            if (!"building".equals(state)) {
                return state;
            }
            Thread.sleep(100);
        }
    }

    /** Kills the server, and fails if the kernel had already done so. */
    @Override
    public void close() throws IOException {
        try (MemoryLimit group = limit) {
            server.kill();
            if (isTemporary) {
                Scratch.delete(server.directory());
            }
            if (group != null && group.kills() > 0) {
                throw new IOException("the kernel killed " + product.name() + " at the memory limit of " + group);
            }
        }
    }
}
