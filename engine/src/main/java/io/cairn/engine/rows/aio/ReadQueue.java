package io.cairn.engine.rows.aio;

import io.cairn.platform.threads.Threads;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The reads that one thread has in flight, with their buffers. The thread {@linkplain #add adds} reads,
 * {@linkplain #submit submits} them together, and {@linkplain #reap reaps} those that have ended. Submitting can block.
 *
 * <p><i>Confined to that thread, except for {@link #wake}.</i>
 *
 * @param <T> what the caller associates with a read
 */
public final class ReadQueue<T> implements AutoCloseable {
    /** The size of the longest read. */
    public static final int MAX_READ_BYTES = 1 << 20;

    /** The number of reads that a queue can hold. */
    public static final int MAX_READS = 128;

    /** The memory that a queue takes at most. */
    public static final int BYTES = Pages.HUGE_BYTES;

    /** The smallest alignment that a queue uses. */
    public static final int SECTOR_BYTES = 512;

    /** The largest alignment that a queue uses. */
    public static final int PAGE_BYTES = 4096;

    private static final int EINVAL = 22;
    private static final int SCHED_OTHER = 0;
    private static final int SCHED_BATCH = 3;
    private static final int RUSAGE_THREAD = 1;
    private static final int VOLUNTARY_SWITCHES_AT = 128; // in struct rusage

    /** A read takes consecutive units of the buffer, and is identified by the first. Most need only one. */
    private static final int UNIT_BYTES = 8 << 10;

    private static final int UNITS = BYTES / UNIT_BYTES - 4; // the rest is for the kernel's structures

    // The fields of struct iocb and struct io_event. Both begin with the caller's data.
    private static final int CONTROL_BYTES = 64;
    private static final int DESCRIPTOR_AT = 20;
    private static final int BUFFER_AT = 24;
    private static final int SIZE_AT = 32;
    private static final int OFFSET_AT = 40;
    private static final int FLAGS_AT = 56;
    private static final int EVENTFD_AT = 60;
    private static final int SIGNALS_EVENTFD = 1;
    private static final int EVENT_BYTES = 32;
    private static final int RESULT_AT = 16;

    // What the kernel reads and writes, after the units.
    private static final int CONTROLS = UNITS * UNIT_BYTES;
    private static final int POINTERS = CONTROLS + UNITS * CONTROL_BYTES;
    private static final int EVENTS = POINTERS + MAX_READS * Long.BYTES;
    private static final int NO_TIME = EVENTS + MAX_READS * EVENT_BYTES;
    private static final int ONE = NO_TIME + 2 * Long.BYTES;
    private static final int OUTPUT = ONE + Long.BYTES;
    private static final int USAGE = OUTPUT + Long.BYTES;

    /** Receives the reads that have ended. It may neither throw nor submit reads. */
    @FunctionalInterface
    public interface Receiver<T> {
        /** @param at the position of the bytes in {@link #buffer} during this call, or -1 if the read has failed */
        void ended(T read, int at);
    }

    /** @param skipped the bytes that alignment has added before the wanted ones */
    private record Read<T>(T owner, int units, int skipped, int bytes) {}

    private final Receiver<T> receiver;
    private final Pages memory = new Pages(BYTES);
    private final ByteBuffer buffer = memory.buffer();
    private final long address = memory.address();
    private final long context;
    private final long signal;
    private final BitSet used = new BitSet(UNITS);
    private final List<@Nullable Read<T>> reads = new ArrayList<>(Collections.nCopies(UNITS, null));
    private int alignment;
    private int pending;
    private int unsubmitted;
    private boolean isClosed; // guarded by this

    /**
     * Creates an empty queue.
     *
     * @param readsSectors whether to try reads of single sectors, which nearly halve the bytes per block
     * @throws IOException if the kernel lacks AIO, forbids it or has reached {@code fs.aio-max-nr}
     */
    public ReadQueue(boolean readsSectors, Receiver<T> receiver) throws IOException {
        this.receiver = receiver;
        this.alignment = readsSectors ? SECTOR_BYTES : PAGE_BYTES;
        buffer.putLong(ONE, 1);
        try {
            SystemCall.IO_SETUP.checked(MAX_READS, address + OUTPUT, 0, 0, 0);
            context = buffer.getLong(OUTPUT);
            signal = SystemCall.EVENTFD2.checked(0, SystemCall.O_CLOEXEC, 0, 0, 0);
        } catch (IOException e) {
            SystemCall.IO_DESTROY.call(buffer.getLong(OUTPUT), 0, 0, 0, 0);
            memory.close();
            throw e;
        }
    }

    /**
     * Keeps the calling thread from preempting the thread that wakes it. Without a free CPU, that one then queues further
     * reads first. The thread keeps its share of the CPUs, and nothing changes if the kernel refuses or the
     * process has another policy than the default. Threads that this one starts return to the default.
     */
    public static void deferWakeups() {
        if (SystemCall.SCHED_GETSCHEDULER.call(0, 0, 0, 0, 0) == SCHED_OTHER && schedule(SCHED_BATCH)) {
            Threads.beginChildrenWith(() -> schedule(SCHED_OTHER));
        }
    }

    private static boolean schedule(int policy) {
        try (Arena arena = Arena.ofConfined()) {
            long priorityZero = arena.allocate(Long.BYTES).address();
            return SystemCall.SCHED_SETSCHEDULER.call(0, policy, priorityZero, 0, 0) == 0;
        }
    }

    /** How often the calling thread has blocked so far. Being preempted does not count. */
    public long sleeps() {
        SystemCall.GETRUSAGE.call(RUSAGE_THREAD, address + USAGE, 0, 0, 0);
        return buffer.getLong(USAGE + VOLUNTARY_SWITCHES_AT);
    }

    /** The memory that receives the bytes. */
    public ByteBuffer buffer() {
        return buffer;
    }

    /** The number of reads that have been added and have not ended. */
    public int pending() {
        return pending;
    }

    /** Whether a read of this size can be added. That is always so in an empty queue. */
    public boolean hasRoom(long offset, int bytes) {
        return pending < MAX_READS && freeUnits(units(offset, bytes)) >= 0;
    }

    /** Adds a read for which there is room. The file must stay open until the next {@link #submit} has returned. */
    public void add(T owner, DirectFile file, long offset, int bytes) {
        int units = units(offset, bytes);
        int unit = freeUnits(units);
        if (unit < 0 || pending == MAX_READS || offset < 0 || bytes <= 0 || bytes > MAX_READ_BYTES) {
            throw new IllegalArgumentException("there is no room for " + bytes + " bytes at offset " + offset);
        }
        int skipped = (int) offset & (alignment - 1);
        int control = CONTROLS + unit * CONTROL_BYTES;
        reads.set(unit, new Read<>(owner, units, skipped, bytes));
        used.set(unit, unit + units);
        buffer.putLong(control, unit)
                .putInt(control + DESCRIPTOR_AT, file.descriptor())
                .putLong(control + BUFFER_AT, address + (long) unit * UNIT_BYTES)
                .putLong(control + SIZE_AT, alignedBytes(offset, bytes))
                .putLong(control + OFFSET_AT, offset - skipped)
                .putInt(control + FLAGS_AT, SIGNALS_EVENTFD)
                .putInt(control + EVENTFD_AT, (int) signal)
                .putLong(POINTERS + unsubmitted++ * Long.BYTES, address + control);
        pending++;
    }

    private int alignedBytes(long offset, int bytes) {
        return (((int) offset & (alignment - 1)) + bytes + alignment - 1) & -alignment;
    }

    private int units(long offset, int bytes) {
        return (alignedBytes(offset, bytes) + UNIT_BYTES - 1) / UNIT_BYTES;
    }

    /** Returns the first of this many free units, or -1. */
    private int freeUnits(int count) {
        for (int from = used.nextClearBit(0); from + count <= UNITS; ) {
            int next = count == 1 ? -1 : used.nextSetBit(from);
            if (next < 0 || next - from >= count) {
                return from;
            }
            from = used.nextClearBit(next);
        }
        return -1;
    }

    /** Submits the added reads. One that the kernel refuses ends at once. The receiver may not add reads. */
    public void submit() {
        for (int done = 0; done < unsubmitted; ) {
            int pointer = POINTERS + done * Long.BYTES;
            long accepted = SystemCall.IO_SUBMIT.call(context, unsubmitted - done, address + pointer, 0, 0);
            if (accepted <= 0) {
                end((int) (buffer.getLong(pointer) - address - CONTROLS) / CONTROL_BYTES, accepted);
            }
            done += (int) Math.max(1, accepted);
        }
        unsubmitted = 0;
    }

    /** Passes the reads that have ended to the receiver, and returns whether there were any. It does not block. */
    public boolean reap() {
        long count = pending == 0
                ? 0
                : SystemCall.IO_GETEVENTS.call(context, 0, MAX_READS, address + EVENTS, address + NO_TIME);
        for (int i = 0; i < count; i++) {
            int event = EVENTS + i * EVENT_BYTES;
            end((int) buffer.getLong(event), buffer.getLong(event + RESULT_AT));
        }
        return count > 0;
    }

    private void end(int unit, long result) {
        Read<T> read = Objects.requireNonNull(reads.set(unit, null));
        used.clear(unit, unit + read.units);
        pending--;
        if (result == -EINVAL) {
            alignment = PAGE_BYTES; // the device has larger sectors
        }
        receiver.ended(read.owner, result >= read.skipped + read.bytes ? unit * UNIT_BYTES + read.skipped : -1);
    }

    /** Blocks until a read has ended or {@link #wake} has been called since the last call. It can return early. */
    public void sleep() {
        SystemCall.READ.call(signal, address + OUTPUT, Long.BYTES, 0, 0);
    }

    /** Ends the current or the next {@link #sleep}. Any thread may call it, and it does not block. */
    public synchronized void wake() {
        if (!isClosed) {
            SystemCall.WRITE.call(signal, address + ONE, Long.BYTES, 0, 0);
        }
    }

    /** Waits for the reads in flight, without passing them to the receiver. */
    @Override
    public void close() {
        synchronized (this) {
            if (isClosed) {
                return;
            }
            isClosed = true;
        }
        SystemCall.IO_DESTROY.call(context, 0, 0, 0, 0);
        SystemCall.CLOSE.call(signal, 0, 0, 0, 0);
        memory.close();
    }
}
