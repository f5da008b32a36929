package io.cairn.engine.keyspace.lock;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;

/**
 * Striped key locks, indexed by key hash. Each stripe holds the ID of the batch that owns it, or 0.
 *
 * <p>A batch never waits for a stripe while it holds earlier ones. It commits first, so there is no deadlock. With 2^20
 * stripes of one byte each, two batches with hundreds of random keys rarely collide.
 *
 * <p>One batch may own all stripes at once. It takes them while it holds the keyspace lock exclusively, when every
 * stripe is free.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Stripes {
    private static final int COUNT = 1 << 20;
    private static final VarHandle OWNER = MethodHandles.arrayElementVarHandle(byte[].class);

    private final byte[] owners = new byte[COUNT];
    private volatile int ownerOfAll;

    public static int of(int hash) {
        return hash & COUNT - 1;
    }

    /** The owner of a stripe, 0 if free. */
    public int owner(int stripe) {
        int all = ownerOfAll;
        return all != 0 ? all : (byte) OWNER.getVolatile(owners, stripe) & 0xFF;
    }

    /** The batch that owns all stripes, or 0. */
    public int ownerOfAll() {
        return ownerOfAll;
    }

    /** Gives all stripes to a batch, or frees them with 0. */
    public void ownerOfAll(int owner) {
        ownerOfAll = owner;
    }

    public boolean tryTake(int stripe, int owner) {
        return ownerOfAll == 0 && OWNER.compareAndSet(owners, stripe, (byte) 0, (byte) owner);
    }

    public void release(int stripe) {
        OWNER.setRelease(owners, stripe, (byte) 0);
    }
}
