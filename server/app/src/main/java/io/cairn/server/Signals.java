package io.cairn.server;

import java.lang.reflect.Proxy;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Installs handlers for operating system signals, which are named without the SIG prefix.
 *
 * <p>{@code sun.misc.Signal} is not a standard API and the compiler rejects it, so it is called by reflection. If it is
 * missing or the JVM reserves a signal, the signal keeps its default behaviour.
 *
 * <p><i>Thread-safe.</i>
 */
final class Signals {
    private static final Logger LOG = LoggerFactory.getLogger(Signals.class);

    private Signals() {}

    /** Replaces the handler of a signal with {@code action}, which runs on its own thread. */
    static void on(String name, Runnable action) {
        try {
            Class<?> signal = Class.forName("sun.misc.Signal");
            Class<?> handler = Class.forName("sun.misc.SignalHandler");
            Object proxyHandler = Proxy.newProxyInstance(
                    Signals.class.getClassLoader(), new Class<?>[] {handler}, (proxy, method, args) -> {
                        action.run();
                        return null;
                    });
            signal.getMethod("handle", signal, handler)
                    .invoke(null, signal.getConstructor(String.class).newInstance(name), proxyHandler);
        } catch (ReflectiveOperationException e) {
            LOG.warn("could not install a signal handler signal={} reason={}", name, e.toString());
        }
    }
}
