package io.cairn.bench.scale;

import java.io.IOException;

/**
 * Writes the updates that a replica misses. No key is repeated before all have been updated, so that a measurement does
 * not find the keys of the previous one in the caches.
 *
 * <p><i>Confined to the main thread.</i>
 */
final class MissedUpdates {
    private final Node primary;
    private final Node.Clients clients;
    private final ClientDataset data;
    private long position;

    MissedUpdates(Node primary, Node.Clients clients, ClientDataset data) {
        this.primary = primary;
        this.clients = clients;
        this.data = data;
    }

    /** Returns the position of the next key among the {@linkplain Names#scattered scattered} names. */
    long position() {
        return position;
    }

    /** Updates the next keys at the primary's highest rate. */
    Measurement write(long count) throws IOException {
        long first = position;
        position += count;
        return primary.complete(
                clients,
                count,
                (sequence, random) -> data.kind().update(data.keys().scattered(first + sequence), random));
    }
}
