package io.cairn.engine.rows.aio;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.cairn.platform.CFunction;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.StructLayout;
import java.lang.invoke.MethodHandle;
import java.util.Locale;

/**
 * The system calls of this package, with their numbers on x86-64 and on ARM64. The C library has no functions for AIO, so
 * all of them go through {@code syscall}.
 *
 * <p><i>Immutable.</i>
 */
enum SystemCall {
    READ(0, 63),
    WRITE(1, 64),
    CLOSE(3, 57),
    MMAP(9, 222),
    MUNMAP(11, 215),
    MADVISE(28, 233),
    GETRUSAGE(98, 165),
    SCHED_SETSCHEDULER(144, 119),
    SCHED_GETSCHEDULER(145, 120),
    IO_SETUP(206, 0),
    IO_DESTROY(207, 1),
    IO_GETEVENTS(208, 4),
    IO_SUBMIT(209, 2),
    OPENAT(257, 56),
    EVENTFD2(290, 19),
    STATX(332, 291);

    static final boolean IS_ARM = "aarch64".equals(System.getProperty("os.arch"));
    static final int O_CLOEXEC = 0x80000;

    /** Elsewhere, the same numbers mean other calls. */
    static final boolean ARE_KNOWN =
            "Linux".equals(System.getProperty("os.name")) && (IS_ARM || "amd64".equals(System.getProperty("os.arch")));

    private static final StructLayout STATE = Linker.Option.captureStateLayout();
    private static final long ERRNO_AT = STATE.byteOffset(MemoryLayout.PathElement.groupElement("errno"));

    /** Linked at the first call, which {@link #checked} makes only on Linux. */
    private static final class Syscall {
        @SuppressWarnings("restricted")
        static final MethodHandle HANDLE = Linker.nativeLinker()
                .downcallHandle(
                        CFunction.PROCESS.findOrThrow("syscall"),
                        FunctionDescriptor.of(
                                JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG),
                        Linker.Option.firstVariadicArg(1),
                        Linker.Option.captureCallState("errno"));

        private Syscall() {}
    }

    private final int onX86;
    private final int onArm;

    SystemCall(int onX86, int onArm) {
        this.onX86 = onX86;
        this.onArm = onArm;
    }

    /** Returns the result, or the negated error number. Further arguments are 0. */
    long call(long a, long b, long c, long d, long e) {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment state = arena.allocate(STATE);
            long number = IS_ARM ? onArm : onX86;
            long result = (long) Syscall.HANDLE.invokeExact(state, number, a, b, c, d, e, 0L);
            return result == -1 ? -state.get(JAVA_INT, ERRNO_AT) : result;
        } catch (RuntimeException | Error failure) {
            throw failure;
        } catch (Throwable impossible) {
            throw new AssertionError("a system call has thrown a checked exception", impossible);
        }
    }

    /** Like {@link #call}, but throws an error. Every object of this package begins with such a call. */
    long checked(long a, long b, long c, long d, long e) throws IOException {
        if (!ARE_KNOWN) {
            throw new IOException("AIO needs Linux on x86-64 or ARM64");
        }
        long result = call(a, b, c, d, e);
        if (result < 0) {
            throw new IOException(name().toLowerCase(Locale.ROOT) + " has failed with errno " + -result);
        }
        return result;
    }
}
