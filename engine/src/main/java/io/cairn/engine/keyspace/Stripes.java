package io.cairn.engine.keyspace;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;

/**
 * Striped key locks, indexed by key hash. Each stripe holds the ID of the batch that owns it, or 0.
 *
 * <p>A batch never waits for a stripe while it holds earlier ones. It commits first, so there is no deadlock. With 2^20
 * stripes of one byte each, two batches with hundreds of random keys rarely collide.
 *
 * <p><i>Thread-safe.</i>
 */
final class Stripes {
    private static final int COUNT = 1 << 20;
    private static final VarHandle OWNER = MethodHandles.arrayElementVarHandle(byte[].class);

    private final byte[] owners = new byte[COUNT];

    static int of(int hash) {
        return hash & COUNT - 1;
    }

    /** The owner of a stripe, 0 if free. */
    int owner(int stripe) {
        return (byte) OWNER.getVolatile(owners, stripe) & 0xFF;
    }

    boolean tryTake(int stripe, int owner) {
        return OWNER.compareAndSet(owners, stripe, (byte) 0, (byte) owner);
    }

    void release(int stripe) {
        OWNER.setRelease(owners, stripe, (byte) 0);
    }
}
