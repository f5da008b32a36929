package io.cairn.server.stats;

import io.cairn.platform.time.Clock;
import io.cairn.server.stats.CommandCounters.Count;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.LongAdder;

/**
 * The server-wide counters, named after their INFO fields where these exist.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Counters {
    /** The clock of the node, for the ages and timestamps of statistics. */
    public final Clock clock;

    private static final int MAX_ERROR_CODES = 128;
    private static final int MAX_ERROR_CODE_CHARS = 64; // scripts choose their own codes

    /** Connections accepted. */
    public final LongAdder connectionsReceived = new LongAdder();

    /** Connections rejected, for example because of {@code maxclients}. */
    public final LongAdder rejectedConnections = new LongAdder();

    /** Bytes received from clients. */
    public final LongAdder netInputBytes = new LongAdder();

    /** Bytes sent to clients. */
    public final LongAdder netOutputBytes = new LongAdder();

    /** Bytes received from the primary. */
    public final LongAdder replicationInputBytes = new LongAdder();

    /** Bytes sent to replicas. */
    public final LongAdder replicationOutputBytes = new LongAdder();

    /** Commands that left the event loop for the disk pool. */
    public final LongAdder commandsOffLoop = new LongAdder();

    /** Clients disconnected for exceeding the output buffer limit. */
    public final LongAdder outputLimitDisconnections = new LongAdder();

    /** Clients disconnected for exceeding the query buffer limit. */
    public final LongAdder queryLimitDisconnections = new LongAdder();

    /** Clients evicted because clients exceeded their total heap limit. */
    public final LongAdder evictedClients = new LongAdder();

    /** Times that output was sent after waiting for a sync of the WAL. The replies of one batch to one client count once. */
    public final LongAdder fsyncWaits = new LongAdder();

    /** Total duration of {@link #fsyncWaits}. */
    public final LongAdder fsyncWaitMicros = new LongAdder();

    /** Clients whose output currently waits for replicas. */
    public final LongAdder clientsWaitingForReplicas = new LongAdder();

    /** Times that output was sent after waiting for replicas. The replies of one batch to one client count once. */
    public final LongAdder replicaAckWaits = new LongAdder();

    /** Total duration of {@link #replicaAckWaits}. */
    public final LongAdder replicaAckWaitMicros = new LongAdder();

    /** Clients disconnected because replicas did not confirm a write before the timeout or a role change. */
    public final LongAdder replicaAckDisconnections = new LongAdder();

    /** Times that output was sent after waiting for a probe of {@code linearizable-reads}, and for no write. */
    public final LongAdder readProbeWaits = new LongAdder();

    /** Total duration of {@link #readProbeWaits}. */
    public final LongAdder readProbeWaitMicros = new LongAdder();

    /** Clients without a write in doubt that were disconnected because replicas did not confirm a probe. */
    public final LongAdder readProbeDisconnections = new LongAdder();

    /** Batches that event loops committed. */
    public final LongAdder batches = new LongAdder();

    /** Error replies. */
    public final LongAdder errorReplies = new LongAdder();

    /** Requests rejected because of the server's state. */
    public final Refusals refusals = new Refusals();

    /** Failed authentications. */
    public final LongAdder failedLogins = new LongAdder();

    /** Calls of commands that the client's user may not run. */
    public final LongAdder deniedCommands = new LongAdder();

    /** Calls denied because of a key permission. */
    public final LongAdder deniedKeys = new LongAdder();

    /** Calls denied because of a channel permission. */
    public final LongAdder deniedChannels = new LongAdder();

    /** Clients whose certificate names no user. */
    public final LongAdder unknownCertificates = new LongAdder();

    /** Failed commands from the replication stream or the WAL. */
    public final LongAdder streamErrors = new LongAdder();

    /** The slow log. */
    public final CommandLog slowLog = new CommandLog();

    /** Commands whose requests were large. */
    public final CommandLog largeRequests = new CommandLog();

    /** Commands whose replies were large. */
    public final CommandLog largeReplies = new CommandLog();

    /** The statistics for HOTKEYS. */
    public final HotKeySessions hotKeys = new HotKeySessions();

    /** The reads with which replicas warm their caches. */
    public final ReadSampler readSampler = new ReadSampler();
    /** Whether clients are active. */
    public final Activity activity = new Activity(batches);

    private volatile boolean monitored;

    /** The events of the latency monitor. */
    public final LatencyEvents latencyEvents = new LatencyEvents();

    private final Map<String, LongAdder> errors = new ConcurrentHashMap<>();
    private final List<CommandCounters> perThread = new CopyOnWriteArrayList<>();
    private final List<IoThread> ioThreads = new CopyOnWriteArrayList<>();

    /** Creates counters that are all zero. */
    public Counters(Clock clock) {
        this.clock = clock;
    }

    /** Whether any client is in MONITOR mode. */
    public boolean isMonitored() {
        return monitored;
    }

    /** Sets {@link #isMonitored()}. */
    public void monitored(boolean now) {
        monitored = now;
    }

    /** The socket reads and writes of one event loop. */
    public record IoThread(int index, LongAdder reads, LongAdder writes) {}

    /** Registers the counters of a new event loop. */
    public IoThread newIoThread() {
        IoThread thread = new IoThread(ioThreads.size(), new LongAdder(), new LongAdder());
        ioThreads.add(thread);
        return thread;
    }

    /** The counters of all event loops, by index. */
    public List<IoThread> ioThreads() {
        return List.copyOf(ioThreads);
    }

    /** Reads from client sockets. */
    public long reads() {
        return ioThreads.stream().mapToLong(thread -> thread.reads().sum()).sum();
    }

    /** Writes to client sockets. */
    public long writes() {
        return ioThreads.stream().mapToLong(thread -> thread.writes().sum()).sum();
    }

    /** The totals of one command. {@code nanos} includes {@code diskNanos}. */
    public record CommandTotal(
            long calls, long nanos, long failed, long rejected, long diskReads, long diskNanos, long writtenBytes) {}

    /** Registers the counters of a new thread for the given number of commands. */
    public CommandCounters newThread(int commands) {
        CommandCounters counters = new CommandCounters(commands);
        perThread.add(counters);
        return counters;
    }

    /** Sums for the command with that index. */
    public CommandTotal total(int command) {
        long[] sums = new long[CommandCounters.COUNTS];
        for (CommandCounters thread : perThread) {
            thread.addTo(sums, command);
        }
        return new CommandTotal(
                sums[Count.CALLS.ordinal()],
                sums[Count.NANOS.ordinal()],
                sums[Count.FAILED.ordinal()],
                sums[Count.REJECTED.ordinal()],
                sums[Count.DISK_READS.ordinal()],
                sums[Count.DISK_NANOS.ordinal()],
                sums[Count.WRITTEN_BYTES.ordinal()]);
    }

    private long sum(Count count) {
        long sum = 0;
        for (CommandCounters thread : perThread) {
            sum += thread.sum(count);
        }
        return sum;
    }

    /** The latency histogram of the command with the given index. */
    public LatencyHistogram latency(int command) {
        LatencyHistogram sum = new LatencyHistogram();
        for (CommandCounters thread : perThread) {
            LatencyHistogram latency = thread.latency(command);
            if (latency != null) {
                sum.add(latency);
            }
        }
        return sum;
    }

    /** The combined latency histogram of all commands. */
    public LatencyHistogram latencies() {
        LatencyHistogram sum = new LatencyHistogram();
        perThread.forEach(thread -> thread.addLatencies(sum));
        return sum;
    }

    /** Successful key lookups. */
    public long hits() {
        return perThread.stream().mapToLong(CommandCounters::hits).sum();
    }

    /** Lookups of keys that did not exist. */
    public long misses() {
        return perThread.stream().mapToLong(CommandCounters::misses).sum();
    }

    /** Total latency of all commands. */
    public long nanos() {
        return sum(Count.NANOS);
    }

    /** Total execution time of all commands, without their waits for the disk. */
    public long runNanos() {
        return Math.max(0, sum(Count.NANOS) - sum(Count.DISK_NANOS));
    }

    /** The longest time for which a pool thread has been working for one client, or 0. */
    public long longestRunMillis() {
        return perThread.stream().mapToLong(CommandCounters::busyNanos).max().orElse(0) / 1_000_000;
    }

    /** Calls of all commands. */
    public long calls() {
        return sum(Count.CALLS);
    }

    /** Bytes received from clients and the primary. */
    public long inputBytes() {
        return netInputBytes.sum() + replicationInputBytes.sum();
    }

    /** Bytes sent to clients and replicas. */
    public long outputBytes() {
        return netOutputBytes.sum() + replicationOutputBytes.sum();
    }

    /** Counts an error reply by its code, the text's first word. */
    public void error(String text) {
        errorReplies.increment();
        refusals.countError(text);
        int blank = text.indexOf(' ');
        String code = text.substring(0, Math.min(blank < 0 ? text.length() : blank, MAX_ERROR_CODE_CHARS));
        LongAdder count = errors.get(code);
        if (count == null && errors.size() < MAX_ERROR_CODES) {
            count = errors.computeIfAbsent(code, c -> new LongAdder());
        }
        if (count != null) {
            count.increment();
        }
    }

    /** Error replies by code. */
    public Map<String, Long> errors() {
        Map<String, Long> counts = new TreeMap<>();
        errors.forEach((code, count) -> counts.put(code, count.sum()));
        return counts;
    }

    /** Sets everything to zero. */
    public void reset() {
        for (LongAdder counter : List.of(
                connectionsReceived,
                rejectedConnections,
                netInputBytes,
                netOutputBytes,
                replicationInputBytes,
                replicationOutputBytes,
                commandsOffLoop,
                outputLimitDisconnections,
                queryLimitDisconnections,
                evictedClients,
                fsyncWaits,
                fsyncWaitMicros,
                replicaAckWaits,
                replicaAckWaitMicros,
                replicaAckDisconnections,
                readProbeWaits,
                readProbeWaitMicros,
                readProbeDisconnections,
                batches,
                errorReplies,
                failedLogins,
                deniedCommands,
                deniedKeys,
                deniedChannels,
                unknownCertificates,
                streamErrors)) {
            counter.reset();
        }
        for (IoThread thread : ioThreads) {
            thread.reads().reset();
            thread.writes().reset();
        }
        errors.clear();
        refusals.reset();
        perThread.forEach(CommandCounters::reset);
    }
}
