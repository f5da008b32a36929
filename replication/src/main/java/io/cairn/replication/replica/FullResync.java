package io.cairn.replication.replica;

import io.cairn.engine.Engine;
import io.cairn.engine.directory.Staging;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.StoreFullException;
import io.cairn.replication.peer.PeerChannel;
import io.cairn.snapshot.rdb.CorruptRdbException;
import io.cairn.snapshot.rdb.RdbException;
import io.cairn.wal.WalIdentity;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The phase of a {@link ReplicaLink} that receives a snapshot, on the link's connection or on a second one, and
 * installs it. The old keyspace stays unchanged until the snapshot is completely stored.
 *
 * <p><i>Confined to the link thread</i>, except for the accessors marked as readable by all threads.
 */
final class FullResync {
    private static final Logger LOG = LoggerFactory.getLogger(FullResync.class);

    private final LinkContext context;
    private final Engine engine;
    private final LinkConnection link;
    private final LinkControl control;
    private final Streaming streaming;
    private final Consumer<String> historyChanged;
    private final SnapshotSpace space;
    private final Downloads downloads;
    private final ResyncFailures failures = new ResyncFailures();

    private volatile @Nullable String rejection;
    private volatile @Nullable Download transfer; // null until the snapshot is announced
    private volatile @Nullable DualChannel dual; // from the primary's offer until its spool is empty
    private SnapshotPoint snapshot = new SnapshotPoint("", 0); // from the last +FULLRESYNC

    FullResync(
            LinkContext context,
            LinkConnection link,
            LinkControl control,
            Streaming streaming,
            Consumer<String> historyChanged) {
        this.context = context;
        this.engine = context.engine();
        this.link = link;
        this.control = control;
        this.streaming = streaming;
        this.historyChanged = historyChanged;
        this.space = new SnapshotSpace(engine);
        this.downloads = new Downloads(context, space, link.statistics);
    }

    // ---- readable by all threads

    /** The snapshot that is being received, or null if none has been announced. */
    @Nullable
    Download transfer() {
        return transfer;
    }

    /** The pair of connections, or null if the link has only one and nothing is spooled. */
    @Nullable
    DualChannel dual() {
        return dual;
    }

    @Nullable
    String rejection() {
        return rejection;
    }

    ResyncFailures failures() {
        return failures;
    }

    long neededBytes() {
        return space.neededBytes();
    }

    long spooledBytes() {
        DualChannel both = dual;
        return both == null ? 0 : both.spooledBytes();
    }

    // ---- events of the link

    /** Whether earlier failures and the free disk space permit another attempt. */
    boolean mayConnect(long now) {
        return failures.mayConnect(now) && space.mayRetry();
    }

    void connecting() {
        downloads.reopen();
    }

    /** The capabilities with which a handshake asks for chunks. */
    List<String> capabilities() {
        return downloads.capabilities();
    }

    boolean wantsSecondConnection() {
        return context.hasWal() && failures.wantsSecondConnection();
    }

    /** Discards what is left of earlier attempts, because a partial resync has succeeded. */
    void notNeeded() {
        downloads.discard();
        failures.succeeded();
    }

    void online() {
        downloads.online();
        rejection = null;
    }

    /** Records that the connection was lost for a reason outside this node. */
    void connectionLost(String reason) {
        if (dual != null && link.state() == LinkState.PSYNC) {
            failures.secondConnectionFailed(reason);
        }
        if (space.neededBytes() == 0) {
            failures.connectionLost(context.clock().monotonicMillis());
        }
    }

    /** Ends the transfer. Returns true if its snapshot has been fully received, and will be installed nevertheless. */
    boolean disconnected() {
        failures.abandoned();
        endDualChannel();
        Download interrupted = transfer;
        boolean isComplete = interrupted != null && !link.isStopped() && interrupted.isComplete();
        if (interrupted != null && !isComplete) {
            transfer = null;
            interrupted.cancel();
        }
        if (space.neededBytes() > 0) {
            downloads.discard();
        } else if (link.isStopped()) {
            downloads.suspend();
        }
        return isComplete;
    }

    // ---- transfer

    /** Handles +FULLRESYNC. */
    void begin(SnapshotPoint point) throws IOException {
        PrimaryInfo primary = link.primary();
        WalIdentity ids = primary.ids();
        if (primary.dataSet() != null && ids != null && !ids.id().equals(point.id())) {
            throw new IOException("the primary's history has changed since the handshake, and so may its data set");
        }
        link.guard.snapshotBegins(primary, point);
        String positions = link.address() + ",id=" + point.id() + ",offset=" + point.offset() + ",own_id="
                + engine.identity().id() + ",own_offset=" + engine.offset();
        boolean isRequested = link.policy.needsFullResync();
        LOG.info("full resynchronization primary={} reason={}", positions, isRequested ? "requested" : "refused");
        if (!downloads.hasPartOf(point)) {
            link.statistics.fullResyncStarted(isRequested, positions);
        }
        streaming.targetOffset(
                link.timeout.hasHeartbeats() ? Math.max(primary.offset(), point.offset()) : point.offset());
        awaitSnapshot(point);
        if (!primary.isCairn()) {
            failures.begun(
                    point.id(),
                    primary.isValkey(),
                    dual != null,
                    context.hasWal(),
                    context.settings().get().primaryUser());
        }
    }

    /** Prepares for the reply to SYNC. The offsets of such a stream are this node's own. */
    void beginWithoutPsync() throws IOException {
        streaming.targetOffset(0);
        awaitSnapshot(new SnapshotPoint(engine.options().newId().get(), 0));
    }

    private void awaitSnapshot(SnapshotPoint point) throws IOException {
        space.require(0);
        snapshot = point;
        link.enter(LinkState.TRANSFER, "waiting for the snapshot");
    }

    /** Handles the line that precedes the snapshot. */
    void announced(String line) throws IOException {
        transfer = downloads.announced(snapshot, line, new Received());
    }

    boolean isReceiving() {
        return transfer != null;
    }

    /** Consumes the bytes that belong to the snapshot, if one is being received. */
    void receive(ByteBuffer bytes) throws IOException {
        Download download = transfer;
        if (download == null) {
            return;
        }
        download.receive(bytes);
        if (download.progress().advance(download.done())) {
            LOG.info(
                    "receiving snapshot primary={} {} bytes={}",
                    link.address(),
                    download.progress(),
                    download.readBytes());
        }
    }

    private final class Received implements Download.Events {
        @Override
        public void reading(boolean on) {
            DualChannel both = dual;
            PeerChannel open = link.channel();
            if (both != null) {
                both.readSnapshot(on);
            } else if (open != null) {
                open.reading(on);
            }
        }

        @Override
        public void received(Staging staging, ByteBuffer rest, long keys, long bytes) {
            if (!link.isStopped()) {
                install(staging, rest, keys, bytes);
                return;
            }
            try {
                staging.suspend();
            } catch (IOException | StorageException e) {
                LOG.warn("cannot close the received snapshot", e);
            }
        }

        @Override
        public void failed(Exception cause) {
            LOG.error(
                    "snapshot rejected, keeping the old data primary={} reason=\"{}\"",
                    link.address(),
                    cause.getMessage(),
                    cause);
            if (cause instanceof StoreFullException) {
                link.backoff.lengthen(); // the link also waits for free space
            } else {
                rejected(cause);
            }
            transfer = null;
            control.disconnect("snapshot rejected: " + cause.getMessage());
            space.failed(cause);
        }
    }

    private void rejected(Throwable cause) {
        downloads.rejected();
        rejection = String.valueOf(cause.getMessage()).replaceAll("\\p{Cntrl}", " ");
        link.backoff.snapshotRejected(cause instanceof RdbException && !(cause instanceof CorruptRdbException));
    }

    // ---- installation

    private void install(Staging staging, ByteBuffer rest, long keys, long bytes) {
        transfer = null;
        if (!link.guard.permits(link.primary(), snapshot, keys)) {
            LOG.warn("refusing to replicate primary={} reason=\"{}\"", link.address(), link.guard.refusal());
            staging.close();
            control.disconnect("the snapshot is empty");
            return;
        }
        String dataSet = link.guard.dataSetOf(link.primary(), snapshot, keys);
        link.enter(LinkState.INSTALL, "keys=" + keys + " bytes=" + bytes);
        DualChannel both = dual;
        if (both == null) {
            replaceKeyspace(staging, dataSet, rest).run();
        } else { // this thread must keep reading the stream
            both.snapshotLoaded();
            context.snapshots()
                    .execute(() ->
                            context.connector().execute(replaceKeyspace(staging, dataSet, ByteBuffer.allocate(0))));
        }
    }

    /** May run on any thread. Returns what the link thread must do next. */
    private Runnable replaceKeyspace(Staging staging, @Nullable String dataSet, ByteBuffer rest) {
        try {
            staging.dataSet(dataSet);
            link.quorum.beforeInstall(snapshot.offset());
            historyChanged.accept("keyspace replaced by a full resynchronization");
            return engine.install(staging, link.primary().ids(), link.discarded(), link::isFollowed)
                    ? () -> installed(rest)
                    : () -> {};
        } catch (IOException | RuntimeException | Error e) {
            LOG.error("cannot install the snapshot primary={}", link.address(), e);
            staging.close();
            return () -> {
                rejected(e);
                control.disconnect("cannot install the snapshot: " + e.getMessage());
            };
        }
    }

    private void installed(ByteBuffer rest) {
        link.statistics.fullResyncCompleted();
        link.guard.synced();
        if (link.channel() == null) {
            link.policy.snapshotInstalled();
            link.backoff.reset();
            control.disconnect("the connection was closed while the snapshot was being installed");
            return;
        }
        if (dual != null) {
            failures.installedFromSecondConnection();
            space.installed();
            link.input.clear();
            streaming.targetOffset(snapshot.offset() + spooledBytes());
            streaming.spooling(true);
        }
        ByteBuffer streamBytes = link.input.takeAfter(rest);
        control.guarded(() -> {
            control.goOnline("full resynchronization");
            drainSpool();
        });
        PeerChannel open = link.channel();
        if (open != null && !streaming.isPaused()) { // the connection may have been closed meanwhile
            open.reading(true);
        }
        if (streamBytes.hasRemaining()) {
            control.take(streamBytes);
            control.settle();
        }
    }

    // ---- second connection

    /** Handles the primary's offer to send the snapshot on a second connection. */
    void beginDualChannel(String offer) throws IOException {
        if (!failures.acceptsOffer(context.clock().monotonicMillis())) {
            control.disconnect("waiting before the next full resync");
            return;
        }
        space.require(0);
        DualChannel begun =
                new DualChannel(context, space, Objects.requireNonNull(link.channel()), offer, new Joined());
        dual = begun;
        ByteBuffer rest = link.input.takeAfter(ByteBuffer.allocate(0));
        begun.start(link.host, link.port);
        begun.receivedOnMain(rest);
    }

    /** Moves a part of the spooled stream, if there is one, to the WAL. */
    void drainSpool() throws IOException {
        DualChannel both = dual;
        if (both == null) {
            return;
        }
        boolean isDrained = both.drain();
        control.settle();
        if (isDrained && dual != null) {
            endDualChannel();
            String failure = both.mainFailure();
            if (failure != null) {
                control.lost(failure);
            }
        }
    }

    private void endDualChannel() {
        DualChannel both = dual;
        dual = null;
        if (both != null) {
            both.close();
            streaming.spooling(false);
        }
    }

    private final class Joined implements DualChannel.Receiver {
        @Override
        public void announced(SnapshotPoint point) throws IOException {
            begin(point);
            link.statistics.dualChannelResyncStarted();
        }

        @Override
        public void take(ByteBuffer bytes) {
            control.take(bytes);
        }

        @Override
        public boolean hasSnapshot() {
            Download current = transfer;
            return link.state() == LinkState.INSTALL
                    || link.state() == LinkState.CONNECTED
                    || (current != null && current.isComplete());
        }

        @Override
        public void refused(String reason) {
            failures.secondConnectionRefused(reason);
            control.reconnect("the primary refuses a second connection");
        }

        @Override
        public void lost(String reason) {
            control.lost(reason);
        }
    }
}
