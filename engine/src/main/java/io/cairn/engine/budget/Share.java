package io.cairn.engine.budget;

import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * The part of the {@link MemoryPool} that one {@link PoolMember} may hold. Closing it ends the membership.
 *
 * <p>It changes only under the pool's lock.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Share implements AutoCloseable {
    /** A shift of the ideal size is lasting once it has kept its direction for this time. */
    static final long LASTING_NANOS = TimeUnit.SECONDS.toNanos(10);

    final PoolMember.Kind kind;
    final PoolMember member;

    /** The result of the last division. The {@link #bytes} reach it once other members have freed the memory. */
    long targetBytes;

    private final long negligibleBytes;
    private final Consumer<Share> leave;
    private volatile long bytes;
    private int shiftDirection;
    private long shiftBeganNanos;

    Share(PoolMember.Kind kind, PoolMember member, long negligibleBytes, Consumer<Share> leave) {
        this.negligibleBytes = negligibleBytes;
        this.leave = leave;
        this.kind = kind;
        this.member = member;
    }

    /** The size up to which the member may grow. */
    public long bytes() {
        return bytes;
    }

    /**
     * Returns the size for a member that is built by a scan. It keeps its last size until the ideal one has differed for some
     * time, unless it has nothing to lose or needs more for its minimum.
     */
    long steadyBytes(Claim claim, long idealBytes, long nowNanos) {
        long keptBytes = Math.min(targetBytes, claim.maxBytes());
        boolean isShifted = Math.abs(idealBytes - keptBytes) > negligibleBytes || idealBytes == claim.maxBytes();
        int direction = isShifted ? Long.signum(idealBytes - keptBytes) : 0;
        if (direction != shiftDirection || direction == 0) {
            shiftDirection = direction;
            shiftBeganNanos = nowNanos;
        }
        if (member.bytes() > 0 && keptBytes >= claim.minBytes() && nowNanos - shiftBeganNanos < LASTING_NANOS) {
            return keptBytes;
        }
        shiftDirection = 0;
        return idealBytes;
    }

    /** Lowers the size to the target, if that is smaller. */
    void shrink() {
        resize(Math.min(bytes, targetBytes));
    }

    /** The memory that the member holds or may take, and that is therefore not free for others. */
    long committedBytes() {
        return Math.max(bytes, member.bytes());
    }

    /** Raises the size towards the target as far as the free memory allows, and returns how much of that it has taken. */
    long grow(long freeBytes) {
        long committed = committedBytes();
        long taken = Math.clamp(targetBytes - committed, 0, Math.max(0, freeBytes));
        if (targetBytes > bytes) {
            resize(Math.min(targetBytes, committed + taken));
        }
        return taken;
    }

    private void resize(long newBytes) {
        bytes = newBytes;
        member.resize(newBytes);
    }

    /** Waits for a division in progress. The pool does not call the member afterwards. */
    @Override
    public void close() {
        leave.accept(this);
    }
}
