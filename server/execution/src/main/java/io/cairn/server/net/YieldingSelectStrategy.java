package io.cairn.server.net;

import io.netty.channel.SelectStrategy;
import io.netty.util.IntSupplier;

/**
 * A select strategy that yields the CPU and polls again a few times before a busy event loop sleeps.
 *
 * <p>Under load the next requests have usually arrived by then. Waking a sleeping thread costs the client and the
 * server more CPU time than polling does. At a lower {@linkplain CommandRate rate} the loop sleeps at once, because a
 * yield to a compiler thread or a flush would delay the next request by a whole time slice.
 *
 * <p><i>Immutable.</i>
 */
final class YieldingSelectStrategy implements SelectStrategy {
    /** Beside a CPU-bound thread each yield lasts a whole time slice, so tests that share cores set this to 0. */
    private static final int POLLS = Integer.getInteger("cairn.idle.polls", 5);

    @Override
    @SuppressWarnings("ThreadPriorityCheck") // yield returns immediately if no other thread is runnable
    public int calculateStrategy(IntSupplier ready, boolean hasTasks) throws Exception {
        int found = ready.get();
        int maxPolls = CommandRate.ofThisThread().isHigh() ? POLLS : 0;
        for (int polls = 0; found == 0 && !hasTasks && polls < maxPolls; polls++) {
            Thread.yield();
            found = ready.get();
        }
        return found > 0 || hasTasks ? found : SELECT;
    }
}
