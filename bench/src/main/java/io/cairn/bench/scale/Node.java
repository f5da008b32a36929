package io.cairn.bench.scale;

import static io.cairn.bench.report.Text.text;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.cairn.bench.load.Background;
import io.cairn.bench.load.Load;
import io.cairn.bench.process.Action;
import io.cairn.bench.process.Product;
import io.cairn.bench.process.Scratch;
import io.cairn.bench.process.ServerProcess;
import io.cairn.bench.process.Usage;
import io.cairn.bench.recovery.Replay;
import io.cairn.bench.recovery.ReplicationPair;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.Jedis;

/**
 * A server under a memory limit, and the clients that measure it. Closing it kills the server.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class Node implements AutoCloseable {
    private static final long SAMPLE_MILLIS = 100;

    private final Product product;
    private final ServerProcess server;
    private final long megabytes;
    private final boolean isTemporary;

    /** Creates a node that is not running yet. The directory of a temporary node is deleted when it is closed. */
    Node(Product product, Path directory, long megabytes, boolean isTemporary)
            throws IOException, InterruptedException {
        this.product = product;
        this.server = product.server(directory, megabytes);
        this.megabytes = megabytes;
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

    Product product() {
        return product;
    }

    ServerProcess server() {
        return server;
    }

    /** Sends requests for a time. Every key and element that they read must exist. */
    Measurement measure(Clients clients, double seconds, Traffic.Generator generator) throws IOException {
        return requireFound(measureAbsent(clients, seconds, generator));
    }

    /** Sends requests from another thread, and takes a sample ten times per second meanwhile. */
    Measurement measure(Clients clients, int seconds, Traffic.Generator generator, Action sampler)
            throws IOException, InterruptedException {
        return sampled(() -> measure(clients, seconds, generator), sampler);
    }

    /** Sends a number of requests in the same way. */
    Measurement complete(Clients clients, long requests, Traffic.Generator generator, Action sampler)
            throws IOException, InterruptedException {
        return sampled(() -> complete(clients, requests, generator), sampler);
    }

    private static Measurement sampled(Callable<Measurement> requests, Action sampler)
            throws IOException, InterruptedException {
        Background<Measurement> measurement = new Background<>("send-requests", requests);
        do {
            sampler.run();
        } while (!measurement.isDoneWithin(SAMPLE_MILLIS));
        return measurement.result();
    }

    /** Like {@link #measure}, but accepts null replies. */
    Measurement measureAbsent(Clients clients, double seconds, Traffic.Generator generator) throws IOException {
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
        return server.number("replication", field);
    }

    /** Starts the stopped server as a replica, and returns the milliseconds until its first reply other than LOADING. */
    long startAsReplicaOf(Node primary) throws IOException, InterruptedException {
        return server.start(product.replicaOf(primary.server));
    }

    /** Starts the stopped server, and returns when it has answered a read of an existing key. */
    void startAndRead(byte[][] read) throws IOException, InterruptedException {
        server.start();
        try (Jedis client = server.client()) {
            Object reply = client.sendCommand(() -> read[0], Arrays.copyOfRange(read, 1, read.length));
            if (reply == null || reply.equals(List.of())) {
                throw new IOException(product.name() + " lacks a key after its restart");
            }
        }
    }

    /** Starts the stopped server as a replica, and times it until it has caught up or the limit has passed. */
    Replay catchUp(Node primary, int limitSeconds) throws IOException, InterruptedException {
        return Replay.time(new ReplicationPair(primary.server, server), limitSeconds, () -> startAsReplicaOf(primary));
    }

    private Measurement requireFound(Measurement measurement) throws IOException {
        long missing = measurement.outcome().missing();
        if (missing > 0) {
            throw new IOException(product.name() + " did not find " + missing + " keys or elements of the dataset");
        }
        return measurement;
    }

    /** Describes the peak memory and the health. */
    String condition() throws IOException, InterruptedException {
        long peakBytes = Usage.peakResidentBytes(server.pid());
        String memory = text("peak RSS %,d MiB, %d OOM kills", peakBytes >> 20, server.oomKills());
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
        try (server) {
            server.kill();
            if (isTemporary) {
                Scratch.delete(server.directory());
            }
            if (server.oomKills() > 0) {
                throw new IOException(
                        text("the kernel killed %s at the memory limit of %,d MiB", product.name(), megabytes));
            }
        }
    }
}
