package io.cairn.server;

import java.lang.reflect.Proxy;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Signals of the operating system, by their names without SIG.
 *
 * <p>The JVM's interface to them ({@code sun.misc.Signal}) is no part of Java's, and the compiler refuses it: so it is looked up
 * by name. Where it is missing, or the JVM keeps a signal to itself, the signal does what it does in every JVM.
 *
 * <p><i>Thread-safe.</i>
 */
final class Signals {
    private static final Logger LOG = LoggerFactory.getLogger(Signals.class);

    private Signals() {}

    /** Runs {@code action}, on a thread of its own, whenever the signal comes, in the place of what it did before. */
    static void on(String name, Runnable action) {
        try {
            Class<?> signal = Class.forName("sun.misc.Signal");
            Class<?> handler = Class.forName("sun.misc.SignalHandler");
            Object taker = Proxy.newProxyInstance(
                    Signals.class.getClassLoader(), new Class<?>[] {handler}, (proxy, method, args) -> {
                        action.run();
                        return null;
                    });
            signal.getMethod("handle", signal, handler)
                    .invoke(null, signal.getConstructor(String.class).newInstance(name), taker);
        } catch (ReflectiveOperationException e) {
            LOG.warn("signal keeps its usual effect signal={} reason={}", name, e.toString());
        }
    }
}
