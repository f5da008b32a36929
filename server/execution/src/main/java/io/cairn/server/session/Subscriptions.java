package io.cairn.server.session;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * The subscriptions of a session.
 *
 * <p>Other threads may read the counts.
 *
 * <p><i>Confined to the thread that runs the session's commands.</i>
 */
public final class Subscriptions {
    /** Heap overhead of a subscription, here and in the broker, excluding its name. */
    private static final int TOPIC_BYTES = 500;

    private final Set<Topic> topics = new LinkedHashSet<>(4);
    private long heapBytes;
    private volatile int channels;
    private volatile int patterns;
    private volatile int shards;
    private volatile int monitors;

    Subscriptions() {}

    /** Adds a topic; returns false if it was already present. */
    public boolean add(Topic topic) {
        return topics.add(topic) && count(topic, 1);
    }

    /** Removes a topic; returns false if it was absent. */
    public boolean remove(Topic topic) {
        return topics.remove(topic) && count(topic, -1);
    }

    long heapBytes() {
        return heapBytes;
    }

    /** Whether the session is subscribed to the topic. */
    public boolean contains(Topic topic) {
        return topics.contains(topic);
    }

    /** All topics of a kind. */
    public List<Topic> all(Topic.Kind kind) {
        List<Topic> all = new ArrayList<>();
        for (Topic topic : topics) {
            if (topic.kind() == kind) {
                all.add(topic);
            }
        }
        return all;
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // one writer; volatile for readers
    private boolean count(Topic topic, int more) {
        heapBytes += more * (long) (TOPIC_BYTES + topic.name().length);
        switch (topic.kind()) {
            case CHANNEL -> channels += more;
            case PATTERN -> patterns += more;
            case SHARD -> shards += more;
            case MONITOR -> monitors += more;
        }
        return true;
    }

    /** Number of topics of a kind. */
    public int count(Topic.Kind kind) {
        return switch (kind) {
            case CHANNEL -> channels;
            case PATTERN -> patterns;
            case SHARD -> shards;
            case MONITOR -> monitors;
        };
    }

    /** Whether there is no subscription and MONITOR is off. */
    public boolean isEmpty() {
        return topics.isEmpty();
    }

    /** Whether there is any pub/sub subscription. */
    public boolean any() {
        return channels + patterns + shards > 0;
    }
}
