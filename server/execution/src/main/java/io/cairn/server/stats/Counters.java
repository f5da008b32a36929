package io.cairn.server.stats;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counters of the whole server, under the names that INFO gives them where it has any.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Counters {
    private static final int MAX_ERROR_CODES = 128;
    private static final int MAX_ERROR_CODE_CHARS = 64; // scripts choose their own codes

    /** Connections accepted. */
    public final LongAdder connectionsReceived = new LongAdder();

    /** Connections refused because there were {@code maxclients}. */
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

    /** Clients that were disconnected because they did not read. */
    public final LongAdder outputLimitDisconnections = new LongAdder();

    /** Clients that were disconnected because they sent too much before it could be run. */
    public final LongAdder queryLimitDisconnections = new LongAdder();

    /** Clients that were disconnected because all together held too much of the heap. */
    public final LongAdder evictedClients = new LongAdder();

    /** Batches that event loops committed. */
    public final LongAdder batches = new LongAdder();

    /** Error replies. */
    public final LongAdder errorReplies = new LongAdder();

    /** What clients were refused because of the server's state. */
    public final Refusals refusals = new Refusals();

    /** Clients that gave a wrong password, or the name of no user. */
    public final LongAdder failedLogins = new LongAdder();

    /** Calls of commands that the client's user may not run. */
    public final LongAdder deniedCommands = new LongAdder();

    /** Calls with a key that the client's user may not use so. */
    public final LongAdder deniedKeys = new LongAdder();

    /** Calls with a channel that the client's user may not use. */
    public final LongAdder deniedChannels = new LongAdder();

    /** Clients whose certificate names no user. */
    public final LongAdder unknownCertificates = new LongAdder();

    /** Commands out of a stream that failed. */
    public final LongAdder streamErrors = new LongAdder();

    /** Commands that took long. */
    public final CommandLog slowLog = new CommandLog();

    /** Commands whose requests were large. */
    public final CommandLog largeRequests = new CommandLog();

    /** Commands whose replies were large. */
    public final CommandLog largeReplies = new CommandLog();

    /** Keys that cost most, while somebody wants to know. */
    public final HotKeys hotKeys = new HotKeys();

    /** Whether clients ask for anything. */
    public final Activity activity = new Activity(batches);

    private volatile boolean monitored;

    /** What took long, by second. */
    public final LatencyEvents latencyEvents = new LatencyEvents();

    private final Map<String, LongAdder> errors = new ConcurrentHashMap<>();
    private final List<CommandCounters> perThread = new CopyOnWriteArrayList<>();
    private final List<IoThread> ioThreads = new CopyOnWriteArrayList<>();

    /** Makes counters that are all zero. */
    public Counters() {}

    /** Whether anybody wants to hear of every command (MONITOR). */
    public boolean isMonitored() {
        return monitored;
    }

    /** Sets {@link #isMonitored()}. */
    public void monitored(boolean now) {
        monitored = now;
    }

    /** The socket reads and writes of one event loop. */
    public record IoThread(int index, LongAdder reads, LongAdder writes) {}

    /** Counters for one more event loop. */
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

    /** What one command has come to. */
    public record CommandTotal(long calls, long nanos, long failed, long rejected) {}

    /** Counters for one more thread, of that many commands. */
    public CommandCounters newThread(int commands) {
        CommandCounters counters = new CommandCounters(commands);
        perThread.add(counters);
        return counters;
    }

    /** Sums for the command with that index. */
    public CommandTotal total(int command) {
        long calls = 0;
        long nanos = 0;
        long failed = 0;
        long rejected = 0;
        for (CommandCounters counters : perThread) {
            calls += counters.calls(command);
            nanos += counters.nanos(command);
            failed += counters.failed(command);
            rejected += counters.rejected(command);
        }
        return new CommandTotal(calls, nanos, failed, rejected);
    }

    /** Times of the command with that index. */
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

    /** Times of all commands together. */
    public LatencyHistogram latencies() {
        LatencyHistogram sum = new LatencyHistogram();
        perThread.forEach(thread -> thread.addLatencies(sum));
        return sum;
    }

    /** Keys that commands read. */
    public long hits() {
        return perThread.stream().mapToLong(CommandCounters::hits).sum();
    }

    /** Keys that commands wanted to read, and that were not there. */
    public long misses() {
        return perThread.stream().mapToLong(CommandCounters::misses).sum();
    }

    /** Nanoseconds that all commands took. */
    public long nanos() {
        return perThread.stream().mapToLong(CommandCounters::nanos).sum();
    }

    /** Calls of all commands. */
    public long calls() {
        long calls = 0;
        for (CommandCounters thread : perThread) {
            calls += thread.calls();
        }
        return calls;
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
        refusals.told(text);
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
