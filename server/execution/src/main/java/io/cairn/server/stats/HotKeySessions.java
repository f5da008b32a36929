package io.cairn.server.stats;

import io.cairn.platform.heap.HeapLimit;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The tracking sessions of HOTKEYS: one that all clients share, as in Redis, and a few private ones. A private session
 * belongs to one connection and ends with it, so a tool can neither disturb an operator nor leave tracking on.
 *
 * <p><i>Thread-safe.</i>
 */
public final class HotKeySessions {
    /** The limit on private sessions. Together they keep as many keys as the shared one. */
    public static final int MAX_PRIVATE = 4;

    /** The keys that a session keeps, for all its metrics together. */
    private static final int MAX_KEYS = 1 << 14;

    private static final long MAX_BYTES = HeapLimit.HOT_KEYS.bytes() / 2;

    private final HotKeys shared = new HotKeys(MAX_KEYS, MAX_BYTES);
    private final Map<Long, HotKeys> byClient = new HashMap<>(); // guarded by this
    private volatile List<HotKeys> all = List.of(shared);

    /** Creates the sessions, none of which is tracking. */
    public HotKeySessions() {}

    /** Whether any session may be tracking. */
    public boolean isOn() {
        return shared.isOn() || all.size() > 1;
    }

    /** Whether the shared session is tracking. */
    public boolean isSharedOn() {
        return shared.isOn();
    }

    /** Discards the result of the shared session, unless that is tracking. */
    public void clearSharedResult(long nowMillis) {
        shared.clear(nowMillis);
    }

    /** The number of private sessions. */
    public int privateSessions() {
        return all.size() - 1;
    }

    /** All sessions. */
    public List<HotKeys> all() {
        return all;
    }

    /** The private session of a client if it has one, and otherwise the shared one. */
    public synchronized HotKeys of(long client) {
        return byClient.getOrDefault(client, shared);
    }

    /** Gives a client a private session unless it has one. Returns false if there are too many. */
    public synchronized boolean claim(long client) {
        if (!byClient.containsKey(client) && byClient.size() < MAX_PRIVATE) {
            byClient.put(client, new HotKeys(MAX_KEYS / MAX_PRIVATE, MAX_BYTES / MAX_PRIVATE));
            publish();
        }
        return byClient.containsKey(client);
    }

    /** Discards the private session of a client, if it has one. */
    public synchronized void release(long client) {
        if (byClient.remove(client) != null) {
            publish();
        }
    }

    private void publish() {
        all = Stream.concat(Stream.of(shared), byClient.values().stream()).toList();
    }
}
