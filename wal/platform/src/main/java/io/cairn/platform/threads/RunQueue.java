package io.cairn.platform.threads;

import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;

/**
 * The time for which the calling thread has been runnable without a core, as the kernel's scheduler counts it.
 *
 * <p><i>Thread-safe.</i>
 */
public final class RunQueue {
    private RunQueue() {}

    /** The total since the thread started, or 0 if the kernel does not report it. */
    public static long waitedNanos() {
        byte[] line = new byte[64];
        try (InputStream in = new FileInputStream("/proc/thread-self/schedstat")) {
            // The fields are the CPU time, the waiting time and the number of time slices.
            String[] fields = new String(line, 0, Math.max(0, in.read(line)), StandardCharsets.US_ASCII).split(" ");
            return fields.length < 3 ? 0 : Long.parseLong(fields[1]);
        } catch (IOException | NumberFormatException e) {
            return 0;
        }
    }
}
