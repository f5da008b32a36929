package io.cairn.wal;

import io.cairn.platform.files.Directory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The log of a node that runs with {@code wal no}. It discards every record, so it is always empty and never fails, and
 * nothing becomes durable. The replication offset advances nevertheless.
 *
 * <p><i>Thread-safe.</i>
 */
public final class NoWal implements CommitLog {
    private final LongSupplier offset;
    private final Supplier<WalIdentity> identity;

    /**
     * Creates a log that starts and ends at the applied offset. The caller advances that after each append, and also
     * keeps the replication ids.
     */
    public NoWal(LongSupplier offset, Supplier<WalIdentity> identity) {
        this.offset = offset;
        this.identity = identity;
    }

    @Override
    public boolean isEnabled() {
        return false;
    }

    @Override
    public boolean isNew() {
        return true;
    }

    @Override
    public long start() {
        return offset.getAsLong();
    }

    @Override
    public long end() {
        return offset.getAsLong();
    }

    @Override
    public long durable() {
        return -1;
    }

    @Override
    public long replicable() {
        return -1;
    }

    @Override
    public SyncPolicy policy() {
        return SyncPolicy.NO;
    }

    @Override
    public void policy(SyncPolicy next) {}

    @Override
    public void retention(long bytes, long millis) {}

    @Override
    public void copySettingsTo(CommitLog next) {}

    @Override
    public Pin pin(long position, boolean isReplica) {
        return Pin.none(position);
    }

    @Override
    public List<Pin> pins() {
        return List.of();
    }

    @Override
    public WalIdentity identity() {
        return identity.get();
    }

    @Override
    public void identity(WalIdentity next) {}

    @Override
    public void release(long position) {}

    @Override
    public long append(ByteBuffer prefix, List<ByteBuffer> parts, int streamDb, long recordMillis) {
        long end = end() + prefix.remaining();
        for (ByteBuffer part : parts) {
            end += part.remaining();
        }
        return end;
    }

    @Override
    public boolean isBehind() {
        return false;
    }

    @Override
    public void sync() {}

    @Override
    public boolean isSyncing() {
        return false;
    }

    @Override
    public @Nullable IOException failure() {
        return null;
    }

    @Override
    public Subscription onDurable(LongConsumer listener) {
        return () -> {};
    }

    @Override
    public Subscription onFailure(Consumer<IOException> listener) {
        return () -> {};
    }

    @Override
    public long intactFrom() {
        return 0;
    }

    @Override
    public List<Long> bases() {
        return List.of();
    }

    @Override
    public long scrubSegment(long base, Directory files) {
        return 0;
    }

    @Override
    public boolean scrubIdentity(Directory files) {
        return true;
    }

    @Override
    public void close() {}
}
