package io.cairn.server.admin;

import static io.cairn.server.command.Reply.addField;

import io.cairn.engine.Engine;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.rows.DiskStore;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.sizing.Segment;
import io.cairn.engine.sizing.SpaceSample;
import io.cairn.platform.threads.Threads;
import io.cairn.platform.time.Stopwatch;
import io.cairn.server.acl.Rights;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.Flag;
import io.cairn.server.command.Reply;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import io.cairn.server.session.Session;
import io.netty.channel.Channel;
import io.netty.channel.socket.DuplexChannel;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The SPACESAMPLE command, which returns a weighted sample of the keys and the sizes of the node's other files,
 * or the {@linkplain PrefixSpace size of a prefix}.
 *
 * <p><i>Thread-safe.</i>
 */
public final class SpaceSampleCommand {
    private static final Logger LOG = LoggerFactory.getLogger(SpaceSampleCommand.class);

    private static final long DEFAULT_SECONDS = 6;
    private static final long MAX_SECONDS = 600;
    private static final long POLL_MILLIS = 50;

    /** The sample covers only files, so the memtables are flushed if they are larger than this share of them. */
    private static final double MAX_UNFLUSHED_SHARE = 0.02;

    private static final byte[][] SCAN = {"scan".getBytes(StandardCharsets.US_ASCII), {'0'}};

    private final Engine engine;
    private final Configuration configuration;
    private final Supplier<CommandTable> table;

    /** Only one sample is taken at a time, because role changes need the same few threads. */
    private final AtomicBoolean isInProgress = new AtomicBoolean();

    private volatile @Nullable Thread flusher;

    private SpaceSampleCommand(Engine engine, Configuration configuration, Supplier<CommandTable> table) {
        this.engine = engine;
        this.configuration = configuration;
        this.table = table;
    }

    public static Command of(Engine engine, Configuration configuration, Supplier<CommandTable> table) {
        return Command.of("spacesample", -1, new SpaceSampleCommand(engine, configuration, table)::run)
                .flags(Flag.ADMIN, Flag.NOSCRIPT, Flag.NO_MULTI, Flag.STALE, Flag.OFF_LOOP)
                .group("server")
                .build();
    }

    /** @param prefix null for the whole store */
    private record Request(long seconds, byte @Nullable [] prefix) {
        static Request of(Call call) {
            long seconds = DEFAULT_SECONDS;
            byte[] prefix = null;
            for (int at = 1; at < call.count(); at += 2) {
                if (at + 1 < call.count() && call.is(at, "duration")) {
                    seconds = call.integer(at + 1);
                } else if (at + 1 < call.count() && call.is(at, "prefix")) {
                    prefix = call.arg(at + 1);
                } else {
                    throw CommandException.syntax();
                }
            }
            if (seconds < 1 || seconds > MAX_SECONDS) {
                throw new CommandException("ERR DURATION must be between 1 and " + MAX_SECONDS);
            }
            if (prefix != null && prefix.length > Segment.MAX_PART_BYTES) {
                throw new CommandException("ERR PREFIX must have at most " + Segment.MAX_PART_BYTES + " bytes");
            }
            return new Request(seconds, prefix);
        }
    }

    private Reply run(Call call) {
        Request request = Request.of(call);
        requireScan(Session.of(call));
        if (!isInProgress.compareAndSet(false, true)) {
            throw new CommandException("ERR another SPACESAMPLE is in progress");
        }
        try {
            return measure(call, request);
        } catch (IOException e) {
            throw new CommandException("ERR cannot measure the data directory: " + e);
        } finally {
            isInProgress.set(false);
        }
    }

    private Reply measure(Call call, Request request) throws IOException {
        Session session = Session.of(call);
        Keyspace keyspace = engine.keyspace();
        // The store cannot be closed while it is being sampled.
        BooleanSupplier isCancelled = () -> hasLeft(session) || engine.keyspace() != keyspace;
        long maxNanos = TimeUnit.SECONDS.toNanos(request.seconds);
        byte[] prefix = request.prefix;
        if (prefix != null) {
            Rights rights = session.account().limits();
            return new PrefixSpace(prefix, rights == null ? null : rights.readableKeys("spacesample", call.args()))
                    .measure(
                            keyspace,
                            maxNanos,
                            isCancelled,
                            keyspace.store() instanceof DiskStore
                                    ? nanos -> sample(keyspace, prefix, nanos, isCancelled).sample
                                    : null);
        }
        if (!(keyspace.store() instanceof DiskStore)) {
            throw new CommandException("ERR SPACESAMPLE requires engine rocksdb");
        }
        return reply(keyspace, sample(keyspace, new byte[0], maxNanos, isCancelled));
    }

    /** ACL rules that were written before this command existed must not let more users see the names of keys. */
    private void requireScan(Session session) {
        CommandTable.Entry scan = table.get().all().stream()
                .filter(entry -> entry.command().name().equals("scan"))
                .findFirst()
                .orElse(null);
        if (scan == null || session.denies(scan, SCAN) != null) {
            throw new CommandException("NOPERM SPACESAMPLE returns key names, and needs the permission to run SCAN");
        }
    }

    /** As for a blocking command, the end of the input counts too. A shutdown closes all connections. */
    private static boolean hasLeft(Session session) {
        Channel channel = session.wire().channel();
        return !channel.isActive() || (channel instanceof DuplexChannel duplex && duplex.isInputShutdown());
    }

    private record Taken(SpaceSample sample, long unflushedRows) {}

    private Taken sample(Keyspace keyspace, byte[] prefix, long maxNanos, BooleanSupplier isCancelled) {
        DiskStore store = keyspace.diskStore();
        long begunNanos = Stopwatch.nanos();
        if (store.memoryStats().getOrDefault("memtable_bytes", 0L) > MAX_UNFLUSHED_SHARE * store.fileBytes()
                && engine.context().writeError() == null) {
            flush(store, begunNanos + maxNanos / 3, isCancelled);
        }
        long unflushedRows = store.stats().getOrDefault("pending_rows", 0L);
        SpaceSample sample = SpaceSample.take(
                store, keyspace.state(), prefix, maxNanos - (Stopwatch.nanos() - begunNanos), isCancelled);
        if (isCancelled.getAsBoolean()) {
            throw new CommandException(
                    "ERR the sample was cancelled, because the client has disconnected or the data was replaced");
        }
        if (sample == null) {
            throw new CommandException("ERR the disk is too slow for a sample within this DURATION");
        }
        return new Taken(sample, unflushedRows);
    }

    private Reply reply(Keyspace keyspace, Taken taken) throws IOException {
        SpaceSample sample = taken.sample;
        List<Reply> fields = new ArrayList<>();
        addField(fields, "keys", keyspace.state().allKeys());
        addField(fields, "unflushed-rows", taken.unflushedRows);
        addField(fields, "garbage-bytes", sample.garbageBytes());
        addField(fields, "unexplained-bytes", sample.unexplainedBytes());
        engine.directoryUsage(configuration.text(Directives.DBFILENAME))
                .forEach((part, bytes) ->
                        addField(fields, part.name().toLowerCase(Locale.ROOT).replace('_', '-') + "-bytes", bytes));
        addField(
                fields,
                "sample",
                Reply.array(
                        sample.shares().stream().map(SpaceSampleCommand::share).toList()));
        return new Reply.Pairs(fields);
    }

    /** Flushes may have a low rate limit, so this waits only for a while, and the flush then continues by itself. */
    private void flush(DiskStore store, long deadlineNanos, BooleanSupplier isCancelled) {
        Thread running = flusher;
        if (running == null || !running.isAlive()) {
            running = Threads.startDaemon("space-flush", () -> {
                try {
                    store.flush();
                } catch (StorageException e) {
                    LOG.info("the flush for SPACESAMPLE has failed reason=\"{}\"", e.getMessage());
                }
            });
            flusher = running;
        }
        while (running.isAlive() && Stopwatch.nanos() - deadlineNanos < 0 && !isCancelled.getAsBoolean()) {
            Threads.join(running, POLL_MILLIS);
        }
    }

    private static Reply share(SpaceSample.Share share) {
        return Reply.array(List.of(
                Reply.bulk(share.name()),
                Reply.bulk(share.type().typeName()),
                Reply.integer(share.draws()),
                Reply.real(share.bytes()),
                Reply.real(share.keys())));
    }
}
