package io.cairn.replication.replica;

import io.cairn.replication.peer.Capabilities;
import io.cairn.replication.peer.PeerChannel;
import io.cairn.replication.peer.ReplicationSettings;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A full resync over two connections, as Redis 8 and Valkey offer it. The snapshot arrives on a second connection, while
 * the main one already carries the stream, which waits in a {@link StreamSpool} instead of the primary's memory. The link
 * gets both in the usual order.
 *
 * <pre>
 *                Redis                                      Valkey
 *   main     &lt;-  +RDBCHANNELSYNC client                     +DUALCHANNELSYNC
 *   second   ->  REPLCONF ... main-ch-client-id client      REPLCONF ... version
 *   second   ->  PSYNC ? -1                                 SYNC
 *   second   &lt;-  +FULLRESYNC id offset, the snapshot        $ENDOFF:offset id db client, the snapshot
 *   main     ->                                             REPLCONF set-rdb-client-id client, PSYNC id offset+1
 *   main     &lt;-  the stream                                 +OK, +CONTINUE, the stream
 * </pre>
 *
 * <p>The loss of either connection ends the attempt, unless the whole snapshot has arrived. In that case the link first
 * gets everything that was spooled, so that a partial resync can follow.
 *
 * <p><i>Confined to the link thread</i>, except for {@link #spooledBytes}.
 */
final class DualChannel {
    static final String REDIS_OFFER = "+RDBCHANNELSYNC";
    static final String VALKEY_OFFER = "+DUALCHANNELSYNC";

    /** The link. No method is called after {@link DualChannel#close}. */
    interface Receiver {
        /** The primary has begun the snapshot. */
        void announced(SnapshotPoint point) throws IOException;

        /** Consumes bytes of the snapshot, or after {@link DualChannel#drain} of the stream. It may close this object. */
        void take(ByteBuffer bytes);

        /** Whether the last byte of the snapshot has arrived. */
        boolean hasSnapshot();

        /** The primary does not permit the second connection. */
        void refused(String reason);

        /** The link must disconnect. */
        void lost(String reason);
    }

    /** What the second connection is waiting for. */
    private enum Second {
        AUTH,
        REPLCONF,
        POINT,
        SNAPSHOT,
        NOTHING
    }

    /** What the main connection is waiting for. */
    private enum Main {
        POINT,
        REPLCONF,
        CONTINUE,
        STREAM
    }

    private static final long FILE_BYTES = 16 << 20;
    private static final int STEP_BYTES = 1 << 20;

    /**
     * Draining takes at most half of the thread's time, in turns of this length, because the primary buffers the stream
     * meanwhile. An event loop that always has another task does not read its sockets.
     */
    private static final long SLICE_MILLIS = 50;

    private static final int STEPS_PER_SLICE = 16;

    private final LinkContext context;
    private final SnapshotSpace space;
    private final PeerChannel main;
    private final Receiver receiver;
    private final @Nullable String mainClientId; // null with Valkey
    private final StreamSpool spool;
    private final LinkInput secondInput = new LinkInput();
    private final LinkInput mainInput = new LinkInput();
    private @Nullable PeerChannel second;
    private Second secondAwaits = Second.REPLCONF;
    private Main mainAwaits;
    private SnapshotPoint point = new SnapshotPoint("", 0);
    private @Nullable String mainFailure;
    private long nextSliceMillis = Long.MIN_VALUE;
    private boolean isDraining;
    private boolean isClosed;

    /** @param offer the reply to PSYNC */
    DualChannel(LinkContext context, SnapshotSpace space, PeerChannel main, String offer, Receiver receiver)
            throws IOException {
        this.context = context;
        this.space = space;
        this.main = main;
        this.receiver = receiver;
        this.spool = new StreamSpool(context.engine().options().directory(), FILE_BYTES);
        String[] words = offer.split(" ", -1);
        boolean isRedis = words[0].equalsIgnoreCase(REDIS_OFFER);
        if (isRedis && words.length < 2) {
            throw new IOException("primary replied to PSYNC with \"" + offer + "\"");
        }
        this.mainClientId = isRedis ? words[1] : null;
        this.mainAwaits = isRedis ? Main.STREAM : Main.POINT;
    }

    /** Opens the second connection. */
    void start(String host, int port) {
        context.connector().connectBeside(host, port, new SecondEvents());
    }

    /** The bytes of the stream that the link has yet to get. */
    long spooledBytes() {
        return spool.bytes();
    }

    /** Resumes or pauses reading the snapshot. The stream is read regardless. */
    void readSnapshot(boolean on) {
        if (second != null) {
            second.reading(on);
        }
    }

    /** Closes the second connection, whose snapshot has been loaded. */
    void snapshotLoaded() {
        secondAwaits = Second.NOTHING;
        if (second != null) {
            second.close();
            second = null;
        }
    }

    /** Closes the second connection and discards the spool. */
    void close() {
        isClosed = true;
        snapshotLoaded();
        spool.close();
    }

    // ---- main connection

    /** Consumes the input of the main connection. */
    void receivedOnMain(ByteBuffer bytes) {
        if (mainFailure != null) {
            return;
        }
        try {
            ByteBuffer stream = bytes;
            if (mainAwaits != Main.STREAM) {
                mainInput.append(bytes);
                for (String line; mainAwaits != Main.STREAM && (line = mainInput.answer()) != null; ) {
                    answeredOnMain(line);
                }
                if (mainAwaits != Main.STREAM) {
                    return;
                }
                stream = mainInput.unread();
            }
            long before = spool.bytes();
            spool.write(stream);
            boolean isCheckDue = before / Download.SPACE_CHECK_BYTES != spool.bytes() / Download.SPACE_CHECK_BYTES;
            if (isCheckDue && !isDraining) { // afterwards, Backpressure watches the space
                space.requireRest();
            }
        } catch (IOException | RuntimeException e) {
            mainClosed("cannot receive the stream during the full resync: " + e.getMessage());
        }
    }

    private void answeredOnMain(String line) throws IOException {
        if (mainAwaits == Main.REPLCONF && line.startsWith("+")) {
            mainAwaits = Main.CONTINUE;
            main.send(Handshake.command("PSYNC", point.id(), Long.toString(point.offset() + 1)));
        } else if (mainAwaits == Main.CONTINUE
                && (line.equals("+CONTINUE") || line.equals("+CONTINUE " + point.id()))) {
            mainAwaits = Main.STREAM;
        } else {
            throw new IOException("primary replied with \"" + line + "\"");
        }
    }

    /** Handles the end of the main connection. */
    void mainClosed(String reason) {
        if (mainFailure != null) {
            return;
        }
        mainFailure = reason;
        main.close();
        if (!receiver.hasSnapshot()) {
            receiver.lost(reason);
        }
    }

    /**
     * Passes a part of the spool to the link, which must have installed the snapshot.
     *
     * @return whether the link can read the main connection by itself from now on
     */
    boolean drain() throws IOException {
        long startedMillis = context.clock().monotonicMillis();
        if (startedMillis < nextSliceMillis) {
            return false;
        }
        isDraining = true;
        ByteBuffer step = ByteBuffer.allocate((int) Math.min(STEP_BYTES, spool.bytes()));
        long millis = 0;
        for (int i = 0; i < STEPS_PER_SLICE && millis < SLICE_MILLIS && spool.bytes() > 0; i++) {
            spool.read(step.clear());
            receiver.take(step.flip());
            millis = context.clock().monotonicMillis() - startedMillis;
        }
        nextSliceMillis = startedMillis + millis + SLICE_MILLIS;
        return !isClosed && spool.bytes() == 0 && (mainAwaits == Main.STREAM || mainFailure != null);
    }

    /** Why the main connection has ended, or null if it is open. */
    @Nullable
    String mainFailure() {
        return mainFailure;
    }

    // ---- second connection

    private void introduce(PeerChannel opened) {
        second = opened;
        ReplicationSettings settings = context.settings().get();
        ByteBuffer auth = Handshake.auth(settings);
        if (auth != null) {
            secondAwaits = Second.AUTH;
            opened.send(auth);
        }
        List<String> words = new ArrayList<>(List.of("REPLCONF", "capa", "eof", "rdb-only", "1", "rdb-channel", "1"));
        words.addAll(List.of("listening-port", Integer.toString(settings.listeningPort())));
        String ip = settings.announceIp();
        if (ip != null) {
            words.addAll(List.of("ip-address", ip));
        }
        words.addAll(
                mainClientId == null
                        ? List.of("version", Capabilities.VALKEY_VERSION)
                        : List.of("main-ch-client-id", mainClientId));
        opened.send(Handshake.command(words.toArray(String[]::new)));
    }

    private void receivedOnSecond(PeerChannel open, ByteBuffer bytes) throws IOException {
        if (secondAwaits == Second.SNAPSHOT) {
            receiver.take(bytes);
            return;
        }
        receiver.take(ByteBuffer.allocate(0)); // a keepalive shows that the primary is at work
        secondInput.append(bytes);
        for (String line; !isClosed && (line = secondInput.line()) != null; ) {
            if (!line.isEmpty()) {
                answeredOnSecond(open, line);
            }
            if (secondAwaits == Second.SNAPSHOT) {
                receiver.take(secondInput.unread());
                return;
            }
        }
    }

    private void answeredOnSecond(PeerChannel open, String line) throws IOException {
        if (line.matches("-(NOMASTERLINK|LOADING|MASTERDOWN|BUSY)\\b.*")) {
            throw new IOException("primary replied with " + line);
        } else if (line.startsWith("-")) {
            receiver.refused(line.substring(1));
        } else if (secondAwaits == Second.AUTH) {
            secondAwaits = Second.REPLCONF;
        } else if (secondAwaits == Second.REPLCONF) {
            secondAwaits = Second.POINT;
            open.send(mainClientId == null ? Handshake.command("SYNC") : Handshake.command("PSYNC", "?", "-1"));
        } else {
            point = mainClientId == null ? requestStream(line) : SnapshotPoint.of(line);
            receiver.announced(point);
            secondAwaits = Second.SNAPSHOT;
        }
    }

    /** Asks Valkey for the stream that follows the snapshot which a line announces. */
    private SnapshotPoint requestStream(String line) throws IOException {
        String[] words = line.split("[: ]", -1);
        if (words.length < 5 || !words[0].equals("$ENDOFF")) {
            throw new IOException("primary replied to SYNC with \"" + line + "\"");
        }
        mainAwaits = Main.REPLCONF;
        main.send(Handshake.command("REPLCONF", "set-rdb-client-id", words[4]));
        return SnapshotPoint.of("+FULLRESYNC " + words[2] + " " + words[1]);
    }

    private final class SecondEvents implements Connector.Events {
        @Override
        public void connected(PeerChannel opened) {
            if (isClosed) {
                opened.close();
            } else {
                introduce(opened);
            }
        }

        @Override
        public void received(ByteBuffer bytes) {
            try {
                if (second != null) {
                    receivedOnSecond(second, bytes);
                }
            } catch (IOException | RuntimeException e) {
                receiver.lost("cannot request the snapshot on the second connection: " + e.getMessage());
            }
        }

        @Override
        public void settled() {
            // The snapshot is passed on as it arrives.
        }

        @Override
        public void closed(String reason) {
            if (secondAwaits == Second.AUTH || secondAwaits == Second.REPLCONF) {
                receiver.refused(reason);
            } else if (secondAwaits != Second.NOTHING && !receiver.hasSnapshot()) {
                receiver.lost("second " + reason);
            }
        }
    }
}
