package io.cairn.snapshot.digest;

import io.cairn.engine.entry.StreamPart;
import org.jspecify.annotations.Nullable;

/** Separates the {@link GroupState} from the parts of a stream. */
final class GroupStateHasher {
    private final Fingerprint entriesRead = new Fingerprint();
    private final Fingerprint idleConsumers = new Fingerprint();
    private final Fingerprint deliveries = new Fingerprint();
    private long groups;

    /** Hashes the state in a part. Returns the part without that state, or null if it has nothing else. */
    @Nullable
    StreamPart extract(StreamPart part) {
        if (part instanceof StreamPart.Group group) {
            if (groups++ == 0) {
                entriesRead.reset(0);
                idleConsumers.reset(0);
                deliveries.reset(0);
            }
            entriesRead.add(group.entriesRead());
            return new StreamPart.Group(group.name(), group.lastId(), 0, group.pending());
        }
        if (part instanceof StreamPart.Pending pending) {
            deliveries.add(pending.deliveredMillis()).add(pending.deliveries());
            return new StreamPart.Pending(pending.id(), 0, 0);
        }
        if (part instanceof StreamPart.Consumer consumer && consumer.pending() == 0) {
            idleConsumers.add(groups).add(consumer.name());
            return null;
        }
        return part;
    }

    /** Returns the state of the key that has ended, and starts the next key. */
    GroupState finish() {
        if (groups == 0) {
            return GroupState.NONE;
        }
        groups = 0;
        return new GroupState(
                entriesRead.finish().high(),
                idleConsumers.finish().high(),
                deliveries.finish().high());
    }
}
