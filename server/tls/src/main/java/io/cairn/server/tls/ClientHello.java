package io.cairn.server.tls;

import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads the cipher suites that a client offers, so that a provider can be chosen before the handshake starts.
 *
 * <pre>
 *   record header (5)  handshake header (4)  version (2)  random (32)
 *   session id length (1)  session id  cipher suites length (2)  cipher suites (2 each)  ...
 * </pre>
 *
 * <p><i>Immutable.</i>
 */
final class ClientHello {
    /** The first byte of every TLS connection, and of no RESP request. */
    static final byte HANDSHAKE_RECORD = 22;

    private static final int SESSION_ID_OFFSET = 5 + 4 + 2 + 32;
    private static final int MAX_SUITES = 512;

    private ClientHello() {}

    /**
     * The suite ids within the bytes received so far, which are not consumed. The provider validates the message later.
     */
    static List<Integer> cipherSuites(ByteBuf received) {
        List<Integer> suites = new ArrayList<>();
        int end = received.writerIndex();
        int at = received.readerIndex() + SESSION_ID_OFFSET;
        if (at < end) {
            at += 1 + received.getUnsignedByte(at);
        }
        int count = at + 2 <= end ? Math.min(MAX_SUITES, received.getUnsignedShort(at) / 2) : 0;
        for (at += 2; suites.size() < count && at + 2 <= end; at += 2) {
            suites.add(received.getUnsignedShort(at));
        }
        return suites;
    }
}
