package io.cairn.server.tls;

import io.netty.util.ReferenceCountUtil;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ByteChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * TLS over a non-blocking socket outside Netty. As with the socket itself, a call that transfers no bytes must be
 * repeated when the socket is ready.
 *
 * <p>Life cycle: {@link #handshake} until it returns true; then {@link #read}, and {@link #write} followed by
 * {@link #flush}; finally {@link #close}, which does not close the socket.
 *
 * <p><i>Confined to the thread that uses the socket.</i>
 */
public final class SecureSocket implements ByteChannel {
    private static final Logger LOG = LoggerFactory.getLogger(SecureSocket.class);
    private static final ByteBuffer NOTHING = ByteBuffer.allocate(0);

    private final SocketChannel socket;
    private final SSLEngine engine;
    private final ByteBuffer received; // ciphertext, in write mode
    private final ByteBuffer toSend; // ciphertext, in read mode
    private final ByteBuffer plain; // in read mode
    private int awaited = SelectionKey.OP_WRITE;

    /** The client side of a connected socket. */
    public SecureSocket(SSLEngine engine, SocketChannel socket) {
        this.socket = socket;
        this.engine = engine;
        received = ByteBuffer.allocateDirect(engine.getSession().getPacketBufferSize());
        toSend = ByteBuffer.allocateDirect(engine.getSession().getPacketBufferSize())
                .limit(0);
        plain = ByteBuffer.allocateDirect(engine.getSession().getApplicationBufferSize())
                .limit(0);
    }

    /**
     * Advances the handshake and returns whether it is complete. If it is not, wait for the {@link #awaited} operation.
     */
    public boolean handshake() throws IOException {
        try {
            engine.beginHandshake();
            while (true) {
                if (!flush()) {
                    awaited = SelectionKey.OP_WRITE;
                    return false;
                }
                HandshakeStatus status = engine.getHandshakeStatus();
                if (status == HandshakeStatus.NOT_HANDSHAKING || status == HandshakeStatus.FINISHED) {
                    return true;
                }
                if (status == HandshakeStatus.NEED_UNWRAP && !unwrap()) {
                    awaited = SelectionKey.OP_READ;
                    return false;
                }
                advance();
            }
        } catch (SSLException e) {
            throw new IOException("TLS: " + HandshakeFailures.describe(e), e);
        }
    }

    /** The selection operation that the handshake waits for. */
    public int awaited() {
        return awaited;
    }

    /** Runs delegated tasks and produces pending handshake messages. */
    private void advance() throws IOException {
        if (engine.getHandshakeStatus() == HandshakeStatus.NEED_TASK) {
            for (Runnable task = engine.getDelegatedTask(); task != null; task = engine.getDelegatedTask()) {
                task.run();
            }
        }
        if (engine.getHandshakeStatus() == HandshakeStatus.NEED_WRAP) {
            wrap(NOTHING);
        }
    }

    /** Decrypts one record; returns false if it has not arrived completely. */
    private boolean unwrap() throws IOException {
        plain.clear();
        try {
            while (true) {
                received.flip();
                SSLEngineResult result;
                try {
                    result = engine.unwrap(received, plain);
                } finally {
                    received.compact();
                }
                if (result.getStatus() == SSLEngineResult.Status.CLOSED) {
                    throw new EOFException("the peer closed the connection");
                }
                if (result.getStatus() != SSLEngineResult.Status.BUFFER_UNDERFLOW) {
                    return true;
                }
                int read = socket.read(received);
                if (read < 0) {
                    throw new EOFException("the peer closed the connection");
                }
                if (read == 0) {
                    return false;
                }
            }
        } finally {
            plain.flip();
        }
    }

    private int wrap(ByteBuffer from) throws IOException {
        toSend.compact();
        try {
            return engine.wrap(from, toSend).bytesConsumed();
        } finally {
            toSend.flip();
        }
    }

    /** Writes pending ciphertext; returns whether the socket accepted all of it. */
    public boolean flush() throws IOException {
        while (toSend.hasRemaining() && socket.write(toSend) > 0) {
            // continue while the socket accepts bytes
        }
        return !toSend.hasRemaining();
    }

    @Override
    public int read(ByteBuffer into) throws IOException {
        while (!plain.hasRemaining()) {
            if (!unwrap()) {
                return 0;
            }
            advance(); // a key update can arrive at any time
            flush();
        }
        int bytes = Math.min(plain.remaining(), into.remaining());
        into.put(plain.slice(plain.position(), bytes));
        plain.position(plain.position() + bytes);
        return bytes;
    }

    @Override
    public int write(ByteBuffer from) throws IOException {
        return flush() ? wrap(from) : 0;
    }

    @Override
    public boolean isOpen() {
        return socket.isOpen();
    }

    @Override
    public void close() {
        try {
            engine.closeOutbound();
            wrap(NOTHING);
            flush();
        } catch (IOException e) {
            LOG.debug("cannot send close_notify", e);
        } finally {
            ReferenceCountUtil.release(engine);
        }
    }
}
