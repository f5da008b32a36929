package io.cairn.snapshot.rdb;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;

/**
 * The destination of the bytes of an RDB stream.
 *
 * <p><i>Confined to the writing thread.</i>
 */
@FunctionalInterface
public interface RdbOutput {
    /**
     * Writes all remaining bytes, blocking if necessary. The buffer is reused as soon as this returns, so an
     * implementation that keeps the bytes must copy them.
     */
    void write(ByteBuffer bytes) throws IOException;

    /** Writes to a blocking channel. */
    static RdbOutput to(WritableByteChannel channel) {
        return bytes -> {
            while (bytes.hasRemaining()) {
                channel.write(bytes);
            }
        };
    }

    /** Writes to a stream. */
    static RdbOutput to(OutputStream stream) {
        return bytes -> {
            if (bytes.hasArray()) {
                stream.write(bytes.array(), bytes.arrayOffset() + bytes.position(), bytes.remaining());
                bytes.position(bytes.limit());
            } else {
                byte[] copy = new byte[bytes.remaining()];
                bytes.get(copy);
                stream.write(copy);
            }
        };
    }
}
