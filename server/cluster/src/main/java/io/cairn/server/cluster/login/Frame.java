package io.cairn.server.cluster.login;

import java.nio.ByteBuffer;

/**
 * A unit of a connection with a {@link BusHandshake}: one byte for the type, two big-endian bytes for the length of the body,
 * and the body. The types are numbered from 1, so a frame cannot be taken for a bus message, which starts with a letter.
 *
 * <p><i>Immutable.</i>
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record Frame(Type type, byte[] body) {
    static final int HEAD_BYTES = 3;
    static final int MAX_BODY_BYTES = 16 << 10;

    /** The types, in the order of their numbers. */
    public enum Type {
        /** 40 bytes node ID, 44 bytes X25519 key in X.509 encoding, and the name of the replication user in UTF-8. */
        HELLO,
        /** 32 bytes for each password that the sender knows. */
        PROOFS,
        /** Encrypted bytes of the stream of bus messages, and a tag of 16 bytes. */
        DATA,
        /** One byte, the ordinal of a {@link BusRefusal}. The sender then closes the connection. */
        REFUSAL
    }

    /** Returns whether a frame can start with this byte. */
    public static boolean startsWith(byte first) {
        return first >= 1 && first <= Type.values().length;
    }

    /** Returns the serialized frame in a buffer that is ready for reading. */
    public ByteBuffer encode() {
        return ByteBuffer.allocate(HEAD_BYTES + body.length)
                .put((byte) (type.ordinal() + 1))
                .putShort((short) body.length)
                .put(body)
                .flip();
    }
}
