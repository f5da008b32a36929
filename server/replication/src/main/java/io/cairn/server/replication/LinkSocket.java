package io.cairn.server.replication;

import io.cairn.engine.replay.Applier;
import io.cairn.replication.peer.BriefWait;
import io.netty.buffer.ByteBuf;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A replica's socket to its primary. It lets event loops wait for input that has arrived but that the link has not yet
 * processed, unless there is so much of it that the link would leave it to the applier thread.
 *
 * <p><i>Confined to the link thread</i>, except for {@link #awaitInput} and {@link #hasLittleInput}.
 */
final class LinkSocket extends NioSocketChannel {
    private static final Logger LOG = LoggerFactory.getLogger(LinkSocket.class);

    private final BriefWait rounds = new BriefWait();
    private volatile boolean isReading; // from before the bytes leave the socket until they are processed
    private volatile boolean isBusy; // the current or the last round was large
    private long roundBytes;

    @Override
    protected int doReadBytes(ByteBuf into) throws Exception {
        isReading = true;
        int bytes = super.doReadBytes(into);
        roundBytes += Math.max(0, bytes);
        isBusy = roundBytes > Applier.IMMEDIATE_BYTES_MAX;
        return bytes;
    }

    /** Declares that everything that was read has been processed. */
    void processed() {
        roundBytes = 0;
        isReading = false;
        rounds.endRound();
    }

    /** Waits briefly until the input that has arrived is processed. May be called from any thread. */
    void awaitInput() {
        rounds.await(this::hasLittleInput);
    }

    boolean hasLittleInput() {
        if (isBusy || !isActive()) {
            return false;
        }
        try {
            // The socket is checked first, so that bytes that move from it to the link are not missed.
            int unread = javaChannel().socket().getInputStream().available();
            return unread <= Applier.IMMEDIATE_BYTES_MAX && (unread > 0 || isReading);
        } catch (IOException e) {
            LOG.debug("the connection to the primary was closed during a check for input", e);
            return false;
        }
    }
}
