package io.cairn.server.net;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.util.UncheckedBooleanSupplier;
import java.util.function.BooleanSupplier;

/**
 * Chooses the size of each read from one client's socket. It adapts to the client's traffic, but is small while the
 * client is throttled. Input is only counted after it has been read, and all ready sockets are read in one iteration, so
 * full reads could take the clients from below the throttle to above their limit at once.
 *
 * <p><i>Confined to the connection's event loop thread.</i>
 */
final class ReadSizes extends AdaptiveRecvByteBufAllocator {
    private static final int MIN_BYTES = 2 << 10;
    private static final int FIRST_BYTES = 8 << 10;
    private static final int MAX_BYTES = 64 << 10;

    private BooleanSupplier isThrottled = () -> false;

    ReadSizes() {
        super(MIN_BYTES, FIRST_BYTES, MAX_BYTES);
        maxMessagesPerRead(1); // one read per client and iteration
    }

    /** Sets the condition, which is checked before each read. */
    void throttleWhile(BooleanSupplier condition) {
        isThrottled = condition;
    }

    @Override
    public ExtendedHandle newHandle() {
        return new Throttle((ExtendedHandle) super.newHandle());
    }

    private final class Throttle extends DelegatingHandle implements ExtendedHandle {
        private final ExtendedHandle adaptive;

        Throttle(ExtendedHandle adaptive) {
            super(adaptive);
            this.adaptive = adaptive;
        }

        @Override
        public ByteBuf allocate(ByteBufAllocator allocator) {
            return isThrottled.getAsBoolean() ? allocator.ioBuffer(MIN_BYTES) : adaptive.allocate(allocator);
        }

        @Override
        public boolean continueReading(UncheckedBooleanSupplier mayHaveMore) {
            return adaptive.continueReading(mayHaveMore);
        }
    }
}
