package io.cairn.server.admin;

import io.cairn.engine.Engine;
import io.cairn.engine.directory.Checkpoint;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.platform.time.Stopwatch;
import io.cairn.replication.primary.CommitHorizon;
import io.cairn.server.acl.Rights;
import io.cairn.server.backup.restore.ExportFrames;
import io.cairn.server.backup.restore.ExportRequest;
import io.cairn.server.backup.restore.Exported;
import io.cairn.server.backup.restore.KeyExport;
import io.cairn.server.changes.History;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Flag;
import io.cairn.server.command.Reply;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import io.cairn.server.replication.ReplicationService;
import io.cairn.server.session.AuditLog;
import io.cairn.server.session.Deferral;
import io.cairn.server.session.Session;
import io.cairn.server.session.Suspension;
import io.cairn.snapshot.digest.KeyText;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One call of EXPORT, which streams keys from a checkpoint to its client and then closes the connection.
 *
 * <p>The checkpoint holds no WAL. It is released as soon as the client disconnects, reads nothing for
 * {@code repl-timeout}, or gets other permissions.
 *
 * <p><i>Thread-safe.</i>
 */
public final class LiveExport implements Suspension {
    private static final Logger LOG = LoggerFactory.getLogger(LiveExport.class);

    private static final int PART_BYTES = 64 << 10;
    private static final long POLL_MILLIS = 10;

    /** The heap of a listed name in the selection and in its ranges, beyond the argument. */
    private static final int NAME_OVERHEAD_BYTES = 48;

    private static final int LOGGED_PATTERNS = 8;

    private final Engine engine;
    private final Configuration configuration;
    private final ReplicationService replication;
    private final Session session;
    private final ExportRequest request;
    private final @Nullable Predicate<byte[]> isReadable;
    private final Deferral deferral;
    private final long timeoutNanos;
    private @Nullable Rights rights; // confined to the exporting thread once that has started
    private volatile boolean isAbandoned;

    private LiveExport(Engine engine, Configuration configuration, ReplicationService replication, Call call) {
        this.engine = engine;
        this.configuration = configuration;
        this.replication = replication;
        this.session = Session.of(call);
        this.request = ExportRequest.of(call);
        this.rights = session.account().limits();
        this.isReadable = rights == null ? null : rights.readableKeys("export", call.args());
        this.deferral = new Deferral(this, Call.heapBytes(call.args()) + (long) NAME_OVERHEAD_BYTES * call.count());
        this.timeoutNanos = TimeUnit.SECONDS.toNanos(configuration.number(Directives.REPL_TIMEOUT));
        for (byte[] name : request.keys().names()) {
            if (isReadable != null && !isReadable.test(name)) {
                throw new CommandException("NOPERM No permissions to access the '" + KeyText.of(name) + "' key");
            }
        }
    }

    public static Command command(
            Engine engine, Configuration configuration, ReplicationService replication, LiveExports exports) {
        return Command.of("export", -2, call -> new LiveExport(engine, configuration, replication, call).start(exports))
                .flags(Flag.ADMIN, Flag.NOSCRIPT, Flag.NO_MULTI, Flag.BLOCKING, Flag.WHOLE_KEYSPACE)
                .categories("-blocking") // +@blocking is meant for BLPOP, and must not reveal all values
                .group("server")
                .build();
    }

    private Reply start(LiveExports exports) {
        exports.start(() -> session.defer(deferral), this::run);
        List<byte[]> patterns = request.keys().patterns();
        AuditLog.record(
                session,
                "EXPORT names=" + request.keys().names().size() + " patterns=" + patterns.size()
                        + patterns.stream()
                                .limit(LOGGED_PATTERNS)
                                .map(pattern -> " match=" + AuditLog.text(pattern))
                                .collect(Collectors.joining()));
        return Reply.SILENT;
    }

    /** Exports the keys. {@code released} runs once the checkpoint is closed, before the last reply. */
    private void run(Runnable released) {
        Reply last;
        try {
            last = ExportFrames.end(export());
        } catch (CommandException e) {
            last = Reply.error(e.reply());
        } catch (IOException | RuntimeException | Error e) {
            last = Reply.error("ERR the export has failed; see the server log");
            if (!isAbandoned) {
                LOG.error("cannot export keys client={}", session.address(), e);
            }
        } finally {
            released.run();
        }
        if (isAbandoned) {
            LOG.info("export cancelled client={}", session.address());
            session.wire().kill();
            return;
        }
        try {
            session.wire().complete(deferral, last, 0, true);
        } catch (RejectedExecutionException e) {
            LOG.debug("the server is shutting down; dropping a reply client={}", session.id(), e);
        }
    }

    private Exported export() throws IOException {
        awaitEarlierReplies();
        // Closing the stream sends what it has buffered, so that an error reply follows a complete frame.
        try (OutputStream out = new BufferedOutputStream(new ClientOutput(), PART_BYTES);
                Checkpoint checkpoint = engine.checkpoint()) {
            checkpoint.releaseWal();
            awaitCommit(checkpoint.state());
            ExportFrames frames = new ExportFrames(out, engine.clock(), this::check);
            if (isReadable != null && !request.keys().patterns().isEmpty()) {
                frames.note("the export has only the keys that the user may read");
            }
            if (checkpoint.state().hasSlots()) {
                frames.note("the export has only the keys of this node's slots");
            }
            Exported result = new KeyExport(engine, configuration, checkpoint, request, isReadable, frames).run();
            LOG.info(
                    "exported keys client={} user={} keys={} offset={}",
                    session.address(),
                    AuditLog.text(session.account().name()),
                    result.keys(),
                    result.offset());
            return engine.wal().isEnabled()
                    ? result.at(History.after(checkpoint.state()).toString())
                    : result;
        }
    }

    /** The frames bypass the queue of replies, so they must not overtake those of a pipeline. */
    private void awaitEarlierReplies() throws IOException {
        ChannelFuture queued = session.wire().channel().writeAndFlush(Unpooled.EMPTY_BUFFER);
        if (!await(() -> queued.isDone() && session.wire().replyBytes() == 0)) {
            throw stalled();
        }
    }

    /** A failover could take back writes that too few replicas have, so none of them may leave the node. */
    private void awaitCommit(AppliedState state) {
        CommitHorizon horizon = replication.replication().feeds().horizon();
        if (!await(() -> horizon.forReplicas() >= state.offset())) {
            throw new CommandException("NOREPLICAS the export has writes that too few replicas have confirmed");
        }
        if (!engine.identity().id().equals(state.identity().id())) {
            throw new CommandException("TRYAGAIN the replication ID has changed at the start of the export");
        }
    }

    private boolean await(BooleanSupplier condition) {
        long begunNanos = Stopwatch.nanos();
        while (!condition.getAsBoolean()) {
            check();
            if (Stopwatch.nanos() - begunNanos > timeoutNanos) {
                return false;
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(POLL_MILLIS));
        }
        return true;
    }

    @SuppressWarnings("ReferenceEquality") // This runs for each key, and a changed user is another object.
    private void check() {
        if (isAbandoned) {
            throw new CommandException("ERR the export was cancelled");
        }
        Rights now = session.account().limits();
        if (now != rights && !Objects.toString(now).equals(Objects.toString(rights))) { // ACL LOAD replaces all users
            throw new CommandException("NOPERM the user has changed during the export");
        }
        rights = now;
    }

    private IOException stalled() {
        LOG.warn("the client of an export has read nothing for repl-timeout client={}", session.address());
        isAbandoned = true;
        return new IOException("the client has stopped reading");
    }

    @Override
    public boolean unblock(boolean withError) {
        return false;
    }

    @Override
    public void abandon() {
        isAbandoned = true;
    }

    /** Sends one part at a time, so that the heap does not depend on the client's speed. */
    private final class ClientOutput extends OutputStream {
        @Override
        public void write(int next) throws IOException {
            write(new byte[] {(byte) next}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int from, int length) throws IOException {
            for (int done = 0; done < length; done += PART_BYTES) {
                send(bytes, from + done, Math.min(PART_BYTES, length - done));
            }
        }

        private void send(byte[] bytes, int from, int length) throws IOException {
            ChannelFuture written = isAbandoned
                    ? null
                    : session.wire().channel().writeAndFlush(Unpooled.copiedBuffer(bytes, from, length));
            long begunNanos = Stopwatch.nanos();
            while (written != null && !isAbandoned && !written.awaitUninterruptibly(POLL_MILLIS)) {
                if (Stopwatch.nanos() - begunNanos > timeoutNanos) {
                    throw stalled();
                }
            }
            if (written == null || !written.isSuccess()) {
                isAbandoned = true;
                throw new IOException("the client has disconnected");
            }
            session.sent(length);
        }
    }
}
