package io.cairn.server.net;

import io.netty.channel.SelectStrategy;
import io.netty.util.IntSupplier;

/**
 * A select strategy that yields the CPU and polls again a few times before the event loop sleeps.
 *
 * <p>Under load the next requests have usually arrived by then. Waking a sleeping thread costs the client and the
 * server more CPU time than polling does.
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
        for (int polls = 0; found == 0 && !hasTasks && polls < POLLS; polls++) {
            Thread.yield();
            found = ready.get();
        }
        return found > 0 || hasTasks ? found : SELECT;
    }
}
