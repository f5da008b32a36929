package io.cairn.engine.rows.aio;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.OptionalInt;

/**
 * A file that is open for reads that bypass the page cache. Linux AIO is asynchronous only for those.
 *
 * <p><i>Immutable.</i>
 */
public record DirectFile(int descriptor) implements AutoCloseable {
    private static final int CURRENT_DIRECTORY = -100;
    private static final int O_DIRECT = SystemCall.IS_ARM ? 0x10000 : 0x4000;
    private static final Charset NAMES = Charset.forName(System.getProperty("sun.jnu.encoding"));

    // The request, and the fields of struct statx.
    private static final int STATX_DIOALIGN = 0x2000;
    private static final int STATX_BYTES = 256;
    private static final int MEMORY_ALIGNMENT_AT = 152;
    private static final int OFFSET_ALIGNMENT_AT = 156;

    /** Opens a file. */
    public static DirectFile open(Path path) throws IOException {
        try (Arena arena = Arena.ofConfined()) {
            return new DirectFile((int) SystemCall.OPENAT.checked(
                    CURRENT_DIRECTORY, name(path, arena), O_DIRECT | SystemCall.O_CLOEXEC, 0, 0));
        }
    }

    private static long name(Path path, Arena arena) {
        byte[] name = path.toString().getBytes(NAMES);
        return arena.allocateFrom(JAVA_BYTE, Arrays.copyOf(name, name.length + 1))
                .address();
    }

    /**
     * The alignment that the direct reads of a file need, or 0 if Linux would serve them from the page cache. It is empty
     * if the system does not tell, as before Linux 6.1 and on btrfs.
     */
    public static OptionalInt alignment(Path path) {
        if (!SystemCall.ARE_KNOWN) {
            return OptionalInt.empty();
        }
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment status = arena.allocate(STATX_BYTES, Long.BYTES);
            long result =
                    SystemCall.STATX.call(CURRENT_DIRECTORY, name(path, arena), 0, STATX_DIOALIGN, status.address());
            return result < 0 || (status.get(JAVA_INT, 0) & STATX_DIOALIGN) == 0
                    ? OptionalInt.empty()
                    : OptionalInt.of(Math.max(
                            status.get(JAVA_INT, MEMORY_ALIGNMENT_AT), status.get(JAVA_INT, OFFSET_ALIGNMENT_AT)));
        }
    }

    /** Reads that have been submitted are not affected. Call it only once, because the descriptor is then reused. */
    @Override
    public void close() {
        SystemCall.CLOSE.call(descriptor, 0, 0, 0, 0);
    }
}
