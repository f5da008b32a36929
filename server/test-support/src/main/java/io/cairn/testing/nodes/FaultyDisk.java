package io.cairn.testing.nodes;

import io.cairn.testing.Latin1;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.UUID;

/**
 * The volume of a server process, which the library {@code faulty-disk.c} makes hang, fail or fill up.
 *
 * <p><i>Immutable.</i>
 */
public final class FaultyDisk {
    /** What the volume does. */
    public enum State {
        GOOD,
        /** Writes and syncs block. */
        HUNG,
        /** Writes reach the page cache, and syncs block. */
        SYNCS_HUNG,
        /** Writes and syncs fail with EIO. */
        FAILING,
        /** Writes fail with ENOSPC. */
        FULL,
        /** Writes succeed, and 16 MiB are free. */
        NEARLY_FULL
    }

    /** A kind of system call. */
    public enum Call {
        READ,
        WRITE,
        SYNC,
        /** A write to the standard output or error, which is the server log. */
        LOG
    }

    /** The delay of calls that block until the delay is changed. */
    public static final int HANGS = -1;

    /** The delay of calls that fail with EIO. */
    public static final int FAILS = -2;

    // Error numbers of Linux.
    public static final int EIO = 5;
    public static final int ENOSPC = 28;
    public static final int EDQUOT = 122;

    // The fields of the library's struct file_fault, as indexes of integers in the state file.
    private static final int REFUSES_DIRECT = 1 + Call.values().length;
    private static final int REFUSED_SST_FILES = REFUSES_DIRECT + 1;
    private static final int ERROR = REFUSES_DIRECT + 2;
    private static final int CALL = REFUSES_DIRECT + 3;
    private static final int END_OFFSET = REFUSES_DIRECT + 4;
    private static final int REFUSES_AIO = REFUSES_DIRECT + 5;
    private static final int IGNORES_DIRECT = REFUSES_DIRECT + 6;
    private static final int PATH_PART = REFUSES_DIRECT + 7;
    private static final int PATH_PART_BYTES = 256;
    private static final int SECTOR_BYTES = 512;

    private final Path library;
    private final Path data;
    private final Path state;
    private final Path bootId;

    /** Creates the data directory. The library and its files are stored in {@code work}. */
    public FaultyDisk(Path data, Path work) throws IOException, InterruptedException {
        this.library = PreloadedLibrary.compile("faulty-disk", work);
        this.data = Files.createDirectories(data).toRealPath();
        this.state = Files.createTempFile(work, "state", "");
        this.bootId = Files.createTempFile(work, "boot_id", "");
        Files.write(state, new byte[PATH_PART * Integer.BYTES + PATH_PART_BYTES]);
        reboot();
    }

    public Path data() {
        return data;
    }

    public Map<String, String> environment() {
        return Map.of(
                "LD_PRELOAD", library.toString(),
                "FAULTY_DIRECTORY", data.toString(),
                "FAULTY_STATE", state.toString(),
                "FAULTY_BOOT_ID", bootId.toString());
    }

    /** Takes effect at once. The file is not truncated, because the process has mapped it. */
    public void set(State next) throws IOException {
        set(next, 0);
    }

    private void set(State next, int syncs) throws IOException {
        Files.write(state, new byte[] {(byte) next.ordinal(), (byte) syncs}, StandardOpenOption.WRITE);
    }

    /** Delays each call of one kind by a time, by {@link #HANGS} or by {@link #FAILS}. A time of 0 ends that. */
    public void delay(Call call, int millis) throws IOException {
        write(1 + call.ordinal(), millis);
    }

    /** Makes one kind of call fail on the files whose path contains a text. The error may also be {@link #HANGS}. */
    public void failFiles(Call call, String pathPart, int error) throws IOException {
        failFiles(call, pathPart, error, 0);
    }

    private void failFiles(Call call, String pathPart, int error, int endOffset) throws IOException {
        healFiles();
        write(CALL, call.ordinal());
        write(END_OFFSET, endOffset);
        write(PATH_PART, ByteBuffer.wrap(Latin1.bytes(pathPart + "\0")));
        write(ERROR, error);
    }

    /** Makes the first sector unreadable in the files whose path contains a text. */
    public void loseFirstSector(String pathPart) throws IOException {
        failFiles(Call.READ, pathPart, EIO, SECTOR_BYTES);
    }

    /** Ends the fault of {@link #failFiles} or {@link #loseFirstSector}. */
    public void healFiles() throws IOException {
        write(ERROR, 0);
    }

    /** Behaves like a file system without direct I/O. */
    public void refuseDirectIo() throws IOException {
        write(REFUSES_DIRECT, 1);
    }

    /** Behaves like a file system that accepts direct I/O, but reads through the page cache and so blocks AIO. */
    public void ignoreDirectIo() throws IOException {
        write(IGNORES_DIRECT, 1);
    }

    /** Behaves like a kernel without AIO. */
    public void refuseAio() throws IOException {
        write(REFUSES_AIO, 1);
    }

    /** Returns how often direct I/O was refused for an SST file. */
    public int refusedSstFiles() throws IOException {
        return ByteBuffer.wrap(Files.readAllBytes(state))
                .order(ByteOrder.nativeOrder())
                .getInt(REFUSED_SST_FILES * Integer.BYTES);
    }

    private void write(int index, int value) throws IOException {
        write(
                index,
                ByteBuffer.allocate(Integer.BYTES)
                        .order(ByteOrder.nativeOrder())
                        .putInt(0, value));
    }

    private void write(int index, ByteBuffer bytes) throws IOException {
        try (FileChannel file = FileChannel.open(state, StandardOpenOption.WRITE)) {
            file.write(bytes, (long) index * Integer.BYTES);
        }
    }

    /** Lets that many syncs complete, and blocks the following ones. */
    public void hangAfterSyncs(int count) throws IOException {
        set(State.SYNCS_HUNG, count);
    }

    /** Makes the next process believe that the machine has restarted. */
    public void reboot() throws IOException {
        Files.writeString(bootId, UUID.randomUUID() + "\n");
    }
}
