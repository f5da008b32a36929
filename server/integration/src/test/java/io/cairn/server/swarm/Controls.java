package io.cairn.server.swarm;

import java.io.IOException;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/** The wall clock and the applier of one node, which the test sets through a memory-mapped file, also while the node is down. */
final class Controls {
    /** What the applier does before its next chunk. */
    enum Gate {
        OPEN,
        HELD,
        FAILS
    }

    private static final VarHandle LONGS = MethodHandles.byteBufferViewVarHandle(long[].class, ByteOrder.nativeOrder());

    private final ByteBuffer shared;

    Controls(Path file) throws IOException {
        try (FileChannel channel =
                FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            shared = channel.map(FileChannel.MapMode.READ_WRITE, 0, 2 * Long.BYTES);
        }
    }

    /** Returns what the node adds to the system's wall time. */
    long offsetMillis() {
        return (long) LONGS.getVolatile(shared, 0);
    }

    void offsetMillis(long millis) {
        LONGS.setVolatile(shared, 0, millis);
    }

    Gate gate() {
        return Gate.values()[(int) (long) LONGS.getVolatile(shared, Long.BYTES)];
    }

    void gate(Gate gate) {
        LONGS.setVolatile(shared, Long.BYTES, (long) gate.ordinal());
    }
}
