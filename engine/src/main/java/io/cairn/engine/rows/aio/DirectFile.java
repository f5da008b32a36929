package io.cairn.engine.rows.aio;

import com.sun.jna.Memory;
import com.sun.jna.Pointer;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * A file that is open for reads that bypass the page cache. Linux AIO is asynchronous only for those.
 *
 * <p><i>Immutable.</i>
 */
public record DirectFile(int descriptor) implements AutoCloseable {
    private static final int CURRENT_DIRECTORY = -100;
    private static final int O_DIRECT = SystemCall.IS_ARM ? 0x10000 : 0x4000;
    private static final Charset NAMES = Charset.forName(System.getProperty("sun.jnu.encoding"));

    /** Opens a file. */
    public static DirectFile open(Path path) throws IOException {
        byte[] name = path.toString().getBytes(NAMES);
        try (Memory terminated = new Memory(name.length + 1L)) {
            terminated.write(0, Arrays.copyOf(name, name.length + 1), 0, name.length + 1);
            return new DirectFile((int) SystemCall.OPENAT.checked(
                    CURRENT_DIRECTORY, Pointer.nativeValue(terminated), O_DIRECT | SystemCall.O_CLOEXEC, 0, 0));
        }
    }

    /** Reads that have been submitted are not affected. Call it only once, because the descriptor is then reused. */
    @Override
    public void close() {
        SystemCall.CLOSE.call(descriptor, 0, 0, 0, 0);
    }
}
