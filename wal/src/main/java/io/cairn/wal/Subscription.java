package io.cairn.wal;

/**
 * The registration of a listener. Closing it unregisters the listener and is idempotent.
 *
 * <p><i>Thread-safe.</i>
 */
public interface Subscription extends AutoCloseable {
    @Override
    void close();
}
