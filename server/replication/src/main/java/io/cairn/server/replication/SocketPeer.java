package io.cairn.server.replication;

import io.cairn.replication.peer.PeerChannel;
import io.cairn.server.tls.Tls;
import io.cairn.wal.Region;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.DefaultFileRegion;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.LongConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A replication socket. It limits the bytes in flight: a file region takes almost no memory, but an unbounded queue of
 * them would.
 *
 * <p><i>Confined to the channel's event loop</i>, except for the methods that {@link PeerChannel} allows on any thread.
 */
final class SocketPeer implements PeerChannel {
    private static final Logger LOG = LoggerFactory.getLogger(SocketPeer.class);
    private static final long MAX_IN_FLIGHT_BYTES = 1 << 20;

    /** A region of a WAL segment that is sent with sendfile. The segment is released afterwards, not closed. */
    private static final class LogRegion extends DefaultFileRegion {
        private final Region region;

        LogRegion(Region region) {
            super(region.channel(), region.filePosition(), region.length());
            this.region = region;
        }

        @Override
        protected void deallocate() {
            releaseRegion(region);
        }
    }

    private final Channel channel;
    private final boolean isSecure;
    private final boolean isLocal;
    private final LongConsumer sentBytes;
    private Runnable onWritable = () -> {};
    private long inFlightBytes;
    private boolean
            hasFailed; // With TLS, a closed channel stays active until close_notify is sent, which may take seconds.

    /**
     * @param sentBytes counts the bytes sent
     */
    SocketPeer(Channel channel, LongConsumer sentBytes) {
        this.channel = channel;
        this.sentBytes = sentBytes;
        this.isSecure = Tls.isOn(channel);
        this.isLocal = channel.remoteAddress() instanceof InetSocketAddress remote
                && channel.localAddress() instanceof InetSocketAddress local
                && (remote.getAddress().isLoopbackAddress()
                        || remote.getAddress().equals(local.getAddress()));
    }

    /** Sets the listener that is called on the event loop when the connection becomes writable again. */
    void onWritable(Runnable listener) {
        onWritable = listener;
    }

    @Override
    public void send(ByteBuffer bytes) {
        write(Unpooled.wrappedBuffer(bytes), bytes.remaining());
    }

    @Override
    public void send(Region region) {
        if (!isSecure) {
            write(new LogRegion(region), region.length());
            return;
        }
        ByteBuf bytes = channel.alloc().directBuffer(region.length()); // TLS rules out sendfile.
        try {
            read(region, bytes);
            write(bytes, region.length());
        } catch (IOException e) {
            bytes.release();
            LOG.warn("cannot read the WAL for a replica, closing its connection to={}", remoteHost(), e);
            fail();
        } finally {
            releaseRegion(region);
        }
    }

    private static void read(Region region, ByteBuf into) throws IOException {
        while (into.isWritable()) {
            long position = region.filePosition() + into.writerIndex();
            if (into.writeBytes(region.channel(), position, into.writableBytes()) < 0) {
                throw new EOFException("unexpected end of file in the WAL region at " + region.position());
            }
        }
    }

    private static void releaseRegion(Region region) {
        try {
            region.release();
        } catch (IOException e) {
            LOG.warn("could not release a WAL segment position={}", region.position(), e);
        }
    }

    private void write(Object message, int bytes) {
        inFlightBytes += bytes;
        channel.writeAndFlush(message).addListener(sent -> {
            boolean wasFull = !isWritable();
            inFlightBytes -= bytes;
            if (!sent.isSuccess()) {
                fail();
                return;
            }
            sentBytes.accept(bytes);
            if (wasFull && isWritable()) {
                onWritable.run();
            }
        });
    }

    private void fail() {
        hasFailed = true;
        channel.close();
    }

    @Override
    public boolean isWritable() {
        return inFlightBytes < MAX_IN_FLIGHT_BYTES && !hasFailed && channel.isActive();
    }

    @Override
    public void reading(boolean on) {
        channel.config().setAutoRead(on);
    }

    @Override
    public void close() {
        channel.close();
    }

    @Override
    public void execute(Runnable task) {
        try {
            channel.eventLoop().execute(task);
        } catch (RejectedExecutionException e) {
            LOG.debug("event loop has stopped, task dropped", e);
        }
    }

    @Override
    public boolean isCurrentThread() {
        return channel.eventLoop().inEventLoop();
    }

    @Override
    public boolean isLocal() {
        return isLocal;
    }

    @Override
    public String remoteHost() {
        return remoteHost(channel);
    }

    /** The address of a channel's peer, without the port. */
    static String remoteHost(Channel channel) {
        return channel.remoteAddress() instanceof InetSocketAddress address
                ? address.getAddress().getHostAddress()
                : "";
    }
}
