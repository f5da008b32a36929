package io.cairn.server.net;

import io.netty.channel.SelectStrategy;
import io.netty.util.IntSupplier;

/**
 * How an event loop waits for its sockets: before it sleeps it lets others run, and looks again, a few times.
 *
 * <p>Under load the next requests are mostly there by then. Who sleeps has to be woken, which costs the client that sends, and both
 * sides' processors, more than to look.
 *
 * <p><i>Immutable.</i>
 */
final class PatientSelect implements SelectStrategy {
    private static final int LOOKS = 5;

    @Override
    @SuppressWarnings("ThreadPriorityCheck") // where nobody else wants the processor it returns at once
    public int calculateStrategy(IntSupplier ready, boolean hasTasks) throws Exception {
        int found = ready.get();
        for (int looks = 0; found == 0 && !hasTasks && looks < LOOKS; looks++) {
            Thread.yield();
            found = ready.get();
        }
        return found > 0 || hasTasks ? found : SELECT;
    }
}
