package io.cairn.server.replicas;

import io.cairn.platform.time.Stopwatch;
import io.cairn.server.replicas.Report.Verdict;
import io.cairn.server.tool.InfoFields;
import io.cairn.server.tool.ListedNode;
import io.cairn.server.tool.ServerAddress;
import io.cairn.snapshot.digest.Difference;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Compares one primary with its replicas.
 *
 * <ol>
 *   <li>All nodes take a checkpoint at a marker that the primary logs.
 *   <li>The primary divides its keys into ranges as it digests them. The replicas digest the same ranges, one step
 *       behind it.
 *   <li>A range that differs is read again, page by page, with a digest for each key.
 *   <li>The nodes record the result.
 * </ol>
 *
 * <p>No node holds more than one page, and neither does this class.
 *
 * <p><i>Confined to the shard's thread</i>, except for the progress.
 */
final class ShardCheck {
    private static final long MAX_POLL_MILLIS = 200;

    /** @param limit the maximum number of keys to list per replica */
    record Options(ServerAddress server, long bytesPerSecond, int timeoutSeconds, long limit) {}

    /** Connects to the primary. */
    interface Connector {
        Node connect() throws IOException;
    }

    private final Options options;
    private final String address;
    private final Connector connector;
    private final List<ListedNode> members;
    private final List<Replica> replicas = new ArrayList<>();
    private @Nullable Long offset;
    private long nowMillis;
    private volatile long totalKeys;
    private final AtomicLong comparedKeys = new AtomicLong();

    /** @param members the primary's replicas according to the cluster, if there is one */
    ShardCheck(Options options, String address, Connector connector, List<ListedNode> members) {
        this.options = options;
        this.address = address;
        this.connector = connector;
        this.members = members;
    }

    long totalKeys() {
        return totalKeys;
    }

    long comparedKeys() {
        return comparedKeys.get();
    }

    Report.Shard run() {
        String error = null;
        try (Node primary = connector.connect()) {
            InfoFields info = primary.info();
            replicas.addAll(ReplicaSearch.of(options.server(), info, members));
            if (!ReplicaSearch.isSupported(info)) {
                excludeAll(Verdict.UNSUPPORTED, "its primary is Redis, Valkey or an earlier version of Cairn");
            } else if (takeCheckpoints(primary)) {
                compareRanges(primary);
                record(primary);
            }
        } catch (IOException e) {
            error = Node.reason(e);
            excludeAll(Verdict.FAILED, "the check failed on the primary");
        } finally {
            replicas.forEach(Replica::disconnect);
        }
        return new Report.Shard(address, offset, comparedKeys(), error, reports());
    }

    private List<Report.Replica> reports() {
        return replicas.stream().map(Replica::report).toList();
    }

    private void excludeAll(Verdict verdict, String reason) {
        replicas.forEach(replica -> replica.exclude(verdict, reason));
    }

    private boolean hasActiveReplicas() {
        return replicas.stream().anyMatch(Replica::isActive);
    }

    private void onReplicas(Replica.Step step) {
        replicas.forEach(replica -> replica.attempt(step));
    }

    /** Returns false if no replica can take part. */
    private boolean takeCheckpoints(Node primary) throws IOException {
        String id = UUID.randomUUID().toString();
        // A node hears nothing while the others time out, one after the other.
        long silenceSeconds = options.timeoutSeconds() * (replicas.size() + 1L);
        onReplicas(node -> node.submit("EXPECT", id, options.bytesPerSecond(), silenceSeconds));
        if (!hasActiveReplicas()) {
            return false;
        }
        primary.submit("START", id, options.bytesPerSecond(), silenceSeconds);
        if (!await(primary, TimeUnit.SECONDS.toNanos(options.timeoutSeconds()))) {
            return false;
        }
        if (primary.isBusy()) {
            throw new IOException("it took no checkpoint within " + options.timeoutSeconds() + " s; raise --timeout");
        }
        Node.Checkpoint reference = primary.checkpoint();
        offset = reference.offset();
        totalKeys = reference.keys();
        nowMillis = reference.nowMillis();
        replicas.forEach(replica -> replica.attempt(node -> admit(replica, node, reference)));
        return true;
    }

    private void admit(Replica replica, Node node, Node.Checkpoint reference) throws IOException {
        if (node.isBusy()) {
            throw new IOException("it took no checkpoint at offset " + reference.offset() + " within "
                    + options.timeoutSeconds() + " s; check its lag, or raise --timeout");
        }
        Node.Checkpoint own = node.checkpoint();
        if (own.offset() != reference.offset()) {
            throw new IOException("its checkpoint is at offset " + own.offset() + " instead of " + reference.offset());
        }
        if (!own.format().equals(reference.format())) {
            replica.exclude(Verdict.UNSUPPORTED, "it differs from the primary in cluster-enabled or digest version");
            return;
        }
        replica.counted(own.keys(), reference.keys());
        // What has expired by the latest of the clocks may already be deleted on some node.
        nowMillis = Math.max(nowMillis, own.nowMillis());
    }

    private void compareRanges(Node primary) throws IOException {
        byte[] from = Node.START;
        primary.submit("NEXT", nowMillis, from, Node.END);
        Node.Range range = await(primary, Long.MAX_VALUE) ? primary.range() : null;
        while (range != null && hasActiveReplicas()) {
            Node.Range next = compareRange(primary, from, range);
            from = range.end();
            range = next;
        }
    }

    /** Compares a range that the primary has digested. Returns the primary's next range, or null at the end. */
    private Node.@Nullable Range compareRange(Node primary, byte[] from, Node.Range range) throws IOException {
        boolean isLast = Arrays.equals(range.end(), Node.END);
        onReplicas(node -> node.submit("RANGE", nowMillis, from, range.end()));
        if (!isLast) {
            primary.submit("NEXT", nowMillis, range.end(), Node.END);
        }
        if (!await(primary, Long.MAX_VALUE)) {
            return null;
        }
        Node.Range next = isLast ? null : primary.range();
        List<Replica> different = new ArrayList<>();
        replicas.forEach(replica -> replica.attempt(node -> {
            if (!node.range().matches(range)) {
                different.add(replica);
            }
        }));
        for (Replica replica : different) {
            long known = replica.differentKeys();
            byte[] at = from;
            while (replica.isActive() && !Arrays.equals(at, range.end())) {
                at = comparePage(primary, replica, at, range.end());
            }
            if (replica.differentKeys() == known) {
                replica.exclude(
                        Verdict.FAILED, "a range differed only when first read; check both nodes' memory and disks");
            }
        }
        comparedKeys.addAndGet(range.keys());
        return next;
    }

    /** Compares the first keys of a range one by one, and returns the position up to which both nodes have listed them. */
    private byte[] comparePage(Node primary, Replica replica, byte[] from, byte[] to) throws IOException {
        primary.submit("KEYS", nowMillis, from, to);
        replica.attempt(node -> node.submit("KEYS", nowMillis, from, to));
        if (!await(primary, Long.MAX_VALUE)) {
            return to;
        }
        Node.Range expected = primary.range();
        byte[][] end = {expected.end()};
        replica.attempt(node -> {
            Node.Range actual = node.range();
            end[0] = Arrays.compareUnsigned(actual.end(), end[0]) < 0 ? actual.end() : end[0];
            NavigableMap<byte[], Node.Key> union = new TreeMap<>(expected.page());
            union.putAll(actual.page());
            union.headMap(end[0]).forEach((position, key) -> {
                Node.Key one = expected.page().get(position);
                Node.Key other = actual.page().get(position);
                compareKey(replica, key, one, other);
            });
        });
        return end[0];
    }

    private void compareKey(Replica replica, Node.Key key, Node.@Nullable Key onPrimary, Node.@Nullable Key onReplica) {
        var expected = onPrimary == null ? null : onPrimary.digest();
        var actual = onReplica == null ? null : onReplica.digest();
        if (!Objects.equals(expected, actual)) {
            replica.add(Difference.of(key.db(), key.name(), "primary", expected, "replica", actual), options.limit());
        }
    }

    /**
     * Polls all nodes until none is busy or the time is up. Short steps are polled more often.
     *
     * @return false if no replica is left, in which case the primary may still be busy
     */
    private boolean await(Node primary, long maxNanos) throws IOException {
        long start = Stopwatch.nanos();
        long elapsed = 0;
        while (hasActiveReplicas()
                && (primary.isBusy() || replicas.stream().anyMatch(Replica::isBusy))
                && elapsed < maxNanos) {
            try {
                TimeUnit.MILLISECONDS.sleep(Math.min(MAX_POLL_MILLIS, 2 + TimeUnit.NANOSECONDS.toMillis(elapsed) / 4));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new InterruptedIOException("interrupted");
            }
            elapsed = Stopwatch.nanos() - start;
            primary.poll();
            onReplicas(Node::poll);
        }
        return hasActiveReplicas();
    }

    /** A run that has no verdict on any replica leaves the previous result in place. */
    private void record(Node primary) throws IOException {
        List<Report.Replica> all = reports();
        if (count(all, Verdict.EQUAL) + count(all, Verdict.DIFFERENT) > 0) {
            end(primary, all);
        }
        replicas.forEach(replica -> replica.attempt(node -> end(node, List.of(replica.report()))));
    }

    private static void end(Node node, List<Report.Replica> reports) throws IOException {
        long equal = count(reports, Verdict.EQUAL);
        long different = count(reports, Verdict.DIFFERENT);
        long keys = reports.stream().mapToLong(Report.Replica::differentKeys).sum();
        node.call("END", equal, different, reports.size() - equal - different, keys);
    }

    private static long count(List<Report.Replica> reports, Verdict verdict) {
        return reports.stream().filter(report -> report.verdict() == verdict).count();
    }
}
