package io.cairn.bench.soak;

import static io.cairn.server.command.TextBytes.ascii;

import io.cairn.bench.process.Endpoint;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.Connection;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.exceptions.JedisDataException;
import redis.clients.jedis.exceptions.JedisException;

/**
 * Sends pipelines to the primary of a shard and checks the replies. After an error it tries the next node.
 *
 * <p><i>Confined to one thread at a time.</i> Any thread may read the counters.
 */
final class Client {
    private static final Set<String> FAILOVER_ERRORS =
            Set.of("MOVED", "CLUSTERDOWN", "NOREPLICAS", "LOADING", "TRYAGAIN", "READONLY", "MASTERDOWN", "INDEXING");
    private static final int BULK_PIPELINE = 500;
    private static final int PIPELINES_PER_SECOND = 20;
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final long TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(5);

    /** New connections keep arriving, so that a leak per connection shows. */
    private static final int PIPELINES_PER_CONNECTION = 50;

    final AtomicLong replies = new AtomicLong();
    final AtomicLong writes = new AtomicLong();
    final AtomicLong wrongReplies = new AtomicLong();

    /** The longest time between two complete pipelines at the fixed rate. Its reader resets it. */
    final AtomicLong longestGapNanos = new AtomicLong();

    private final List<Endpoint> nodes;
    private final Consumer<String> failures;
    private @Nullable Jedis jedis;
    private int node;
    private long pipelines;

    Client(List<Endpoint> nodes, Consumer<String> failures) {
        this.nodes = nodes;
        this.failures = failures;
    }

    /** Sends idempotent requests as fast as possible, and repeats each pipeline until it succeeds. */
    void complete(Stream<List<Request>> operations) {
        List<Request> pipeline = new ArrayList<>();
        operations.forEachOrdered(operation -> {
            pipeline.addAll(operation);
            if (pipeline.size() >= BULK_PIPELINE || operation.size() > 1) {
                sendUntilComplete(pipeline);
                pipeline.clear();
            }
        });
        sendUntilComplete(pipeline);
        disconnect();
    }

    /** Sends operations at a fixed rate. Those that fail, or are due while the shard is unavailable, are dropped. */
    void run(Workload workload, int requestsPerSecond, long endNanos) {
        long due = System.nanoTime();
        long lastComplete = due;
        while (System.nanoTime() < endNanos) {
            List<Request> pipeline = new ArrayList<>();
            while (pipeline.size() * PIPELINES_PER_SECOND < requestsPerSecond) {
                pipeline.addAll(workload.next());
            }
            boolean isComplete = send(pipeline);
            long now = System.nanoTime();
            longestGapNanos.accumulateAndGet(now - lastComplete, Math::max);
            if (isComplete) {
                lastComplete = now;
            }
            due = Math.max(due, now - TimeUnit.SECONDS.toNanos(1))
                    + TimeUnit.SECONDS.toNanos(pipeline.size()) / requestsPerSecond;
            LockSupport.parkNanos(due - now);
        }
        disconnect();
    }

    private void sendUntilComplete(List<Request> pipeline) {
        long started = System.nanoTime();
        while (!send(pipeline)) {
            if (System.nanoTime() - started > TIMEOUT_NANOS) {
                throw new IllegalStateException("no node completes the pipeline that starts with " + pipeline.get(0));
            }
        }
    }

    /** Returns whether all requests got a reply other than an error. */
    private boolean send(List<Request> pipeline) {
        if (++pipelines % PIPELINES_PER_CONNECTION == 0) {
            disconnect();
        }
        try {
            if (jedis == null) {
                jedis = nodes.get(node).client();
            }
            Connection connection = jedis.getConnection();
            for (Request request : pipeline) {
                connection.sendCommand(() -> ascii(request.command()), request.encodedArguments());
            }
            for (Request request : pipeline) {
                check(request, connection.getOne());
            }
            return true;
        } catch (JedisException e) {
            if (e instanceof JedisDataException && !isCausedByFailover(String.valueOf(e.getMessage()))) {
                failures.accept("unexpected error reply: " + e.getMessage());
            }
            disconnect();
            node = (node + 1) % nodes.size();
            LockSupport.parkNanos(RETRY_NANOS);
            return false;
        }
    }

    /** An aborted EXEC names its cause after its own error code. */
    private static boolean isCausedByFailover(String error) {
        return Stream.of(error.split(" ")).anyMatch(FAILOVER_ERRORS::contains);
    }

    private void check(Request request, @Nullable Object reply) {
        replies.incrementAndGet();
        if (request.isWrite()) {
            writes.incrementAndGet();
        }
        if (!request.check().test(reply) && wrongReplies.incrementAndGet() <= 10) {
            failures.accept("lost write or wrong reply: " + request);
        }
    }

    private void disconnect() {
        Jedis open = jedis;
        jedis = null;
        try {
            if (open != null) {
                open.close();
            }
        } catch (JedisException e) {
            // The connection was already broken, and its socket is closed.
        }
    }
}
