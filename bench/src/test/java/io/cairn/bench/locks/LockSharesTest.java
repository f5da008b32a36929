package io.cairn.bench.locks;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.bench.locks.LockShares.Frame;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.locks.ReentrantLock;
import org.junit.jupiter.api.Test;

/** Uses this thread's own stack as the sample. */
class LockSharesTest {
    private final ReentrantLock first = new ReentrantLock();
    private final ReentrantLock second = new ReentrantLock();

    @Test
    void aLockIsHeldWithinItsTryBlock() {
        assertEquals(Set.of(), held());
        first.lock();
        try {
            assertEquals(Set.of("LockSharesTest.first"), held());
            assertEquals(Set.of("LockSharesTest.first", "LockSharesTest"), heldInMonitor());
            second.lock();
        } finally {
            first.unlock();
        }
        try {
            assertEquals(Set.of("LockSharesTest.second"), held());
        } finally {
            second.unlock();
        }
        assertEquals(Set.of(), held());
    }

    @Test
    void aMonitorIsNotHeldByAThreadThatWaitsForIt() {
        synchronized (this) {
            assertEquals(Set.of("LockSharesTest"), held());
        }
        assertEquals(Set.of(), held());
        assertEquals(Set.of(), heldInMonitor("ObjectMonitor::enter"));
    }

    @Test
    void nativeLocksAreKnownByTheirFunctions() {
        assertEquals(Set.of("malloc"), held("__GI___libc_malloc"));
        assertEquals(Set.of("malloc", "block cache"), held("free", "rocksdb::lru_cache::LRUCacheShard::Insert"));
        assertEquals(Set.of(), held("kfree"));
    }

    private synchronized Set<String> heldInMonitor(String... functions) {
        return held(functions);
    }

    private static Set<String> held(String... functions) {
        List<Frame> stack = new ArrayList<>();
        for (String function : functions) {
            stack.add(new Frame("library.so", function, "", 0));
        }
        StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE)
                .walk(frames -> frames.skip(1).toList())
                .forEach(frame -> stack.add(new Frame(
                        frame.getClassName(), frame.getMethodName(), frame.getDescriptor(), frame.getLineNumber())));
        return LockShares.held(stack, new LockRegions(LockSharesTest.class.getClassLoader()));
    }
}
