package io.cairn.embedded;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.Closeable;
import java.io.IOException;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

/** Tests how failures of a server reach the host. */
class LifecycleTest {
    @Test
    void threadFailureStopsOnlyItsServer() throws Exception {
        Lifecycle<Closeable> healthy = new Lifecycle<>(stop -> () -> {});
        healthy.start();
        Error error = new OutOfMemoryError("simulated");
        CountDownLatch closed = new CountDownLatch(1);
        Runnable failing = () -> {
            throw error;
        };
        Lifecycle<Closeable> broken = new Lifecycle<>(stop -> {
            new Thread(() -> new Thread(failing, "wal-sync").start(), "parent").start();
            return closed::countDown;
        });
        broken.start();
        closed.await();

        IOException failure = assertThrows(IOException.class, broken::stop);
        assertEquals("the server stopped because its thread wal-sync failed", failure.getMessage());
        assertSame(error, failure.getCause());
        assertFalse(broken.isRunning());
        broken.stop();
        assertTrue(healthy.isRunning());
        healthy.stop();
    }

    @Test
    void reportsFailedShutdown() throws IOException {
        Lifecycle<Closeable> lifecycle = new Lifecycle<>(stop -> () -> {
            throw new IOException("disk failure");
        });
        lifecycle.start();
        assertEquals(
                "the server did not shut down cleanly: disk failure",
                assertThrows(IOException.class, lifecycle::stop).getMessage());
    }

    @Test
    void rethrowsErrorOfStart() {
        Error error = new UnsatisfiedLinkError("simulated");
        Lifecycle<Closeable> lifecycle = new Lifecycle<>(stop -> {
            throw error;
        });
        assertSame(error, assertThrows(Error.class, lifecycle::start));
        assertFalse(lifecycle.isRunning());
    }
}
