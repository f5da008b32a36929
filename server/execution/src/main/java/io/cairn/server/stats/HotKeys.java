package io.cairn.server.stats;

import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the keys with the most command time and the most network traffic, for HOTKEYS. A multi-key command is divided
 * equally among its keys.
 *
 * <p>Only the keys with the highest totals so far are kept, so the totals are too low for keys that are about as hot as
 * thousands of others.
 *
 * <p><i>Thread-safe.</i>
 */
public final class HotKeys {
    /** The metrics to collect and the duration of tracking. */
    public record Request(
            boolean time,
            boolean traffic,
            int max,
            long millis,
            int sampleRatio,
            @Nullable BitSet slots) {}

    /** The collected results. */
    public record Result(
            Request request,
            boolean isActive,
            long startMillis,
            long millis,
            Sum all,
            Sum selected,
            Sum sampled,
            List<Key> byTime,
            List<Key> byTraffic) {}

    /** Totals over the commands that have keys. */
    public record Sum(long nanos, long bytes) {
        private static final Sum ZERO = new Sum(0, 0);

        private Sum plus(long moreNanos, long moreBytes) {
            return new Sum(nanos + moreNanos, bytes + moreBytes);
        }
    }

    /** A key and its total in nanoseconds or bytes. */
    public record Key(byte[] name, long amount) {}

    private @Nullable Request request;
    private long startMillis;
    private long endMillis;
    private Sum all = Sum.ZERO;
    private Sum selected = Sum.ZERO;
    private Sum sampled = Sum.ZERO;
    private Top byTime = new Top();
    private Top byTraffic = new Top();
    private volatile boolean isOn;

    /** Creates an inactive tracker. */
    public HotKeys() {}

    /** Whether tracking is active. Call {@link #add} only while it is. */
    public boolean isOn() {
        return isOn;
    }

    /** Starts tracking and discards earlier results; returns false if tracking is already active. */
    public synchronized boolean start(Request wanted, long nowMillis) {
        endAt(nowMillis);
        if (isOn) {
            return false;
        }
        reset();
        request = wanted;
        startMillis = nowMillis;
        isOn = true;
        return true;
    }

    /** Stops tracking and keeps the results; returns false if it was not active. */
    public synchronized boolean stop(long nowMillis) {
        endAt(nowMillis);
        boolean wasOn = isOn;
        if (wasOn) {
            endMillis = nowMillis;
            isOn = false;
        }
        return wasOn;
    }

    /** Discards the results; returns false if tracking is still active. */
    public synchronized boolean clear(long nowMillis) {
        endAt(nowMillis);
        if (!isOn) {
            reset();
        }
        return !isOn;
    }

    private void reset() {
        request = null;
        all = Sum.ZERO;
        selected = Sum.ZERO;
        sampled = Sum.ZERO;
        byTime = new Top();
        byTraffic = new Top();
    }

    /** Stops tracking if its duration has elapsed. */
    private void endAt(long nowMillis) {
        Request running = request;
        if (isOn && running != null && running.millis() > 0 && nowMillis >= startMillis + running.millis()) {
            endMillis = startMillis + running.millis();
            isOn = false;
        }
    }

    /**
     * Counts a command.
     *
     * @param keys at least one key
     * @param slot slot of the first key, or 0 if tracking is not restricted to slots
     */
    public synchronized void add(List<byte[]> keys, int slot, long nanos, long bytes, long nowMillis) {
        endAt(nowMillis);
        Request running = request;
        if (!isOn || running == null) {
            return;
        }
        all = all.plus(nanos, bytes);
        if (running.slots() != null && !running.slots().get(slot)) {
            return;
        }
        selected = selected.plus(nanos, bytes);
        if (running.sampleRatio() > 1 && ThreadLocalRandom.current().nextInt(running.sampleRatio()) > 0) {
            return;
        }
        sampled = sampled.plus(nanos, bytes / keys.size() * keys.size());
        for (byte[] key : keys) {
            if (running.time()) {
                byTime.add(key, nanos / keys.size());
            }
            if (running.traffic()) {
                byTraffic.add(key, bytes / keys.size());
            }
        }
    }

    /** Whether tracking is restricted to certain slots. */
    public synchronized boolean wantsSlots() {
        return request != null && request.slots() != null;
    }

    /** The results, or null if tracking has not been started since the last reset. */
    public synchronized @Nullable Result result(long nowMillis) {
        endAt(nowMillis);
        Request asked = request;
        return asked == null
                ? null
                : new Result(
                        asked,
                        isOn,
                        startMillis,
                        (isOn ? nowMillis : endMillis) - startMillis,
                        all,
                        selected,
                        sampled,
                        byTime.first(asked.max()),
                        byTraffic.first(asked.max()));
    }

    /** Totals per key. When there are too many keys, the lower half is dropped. */
    private static final class Top {
        private static final int MAX_KEYS = 1 << 13;
        private static final long MAX_BYTES = 1 << 22;

        private final Map<ByteBuffer, Long> amounts = new HashMap<>();
        private long bytes;

        void add(byte[] key, long amount) {
            if (amounts.merge(ByteBuffer.wrap(key), amount, Long::sum) == amount) {
                bytes += key.length;
                if (amounts.size() > MAX_KEYS || bytes > MAX_BYTES) {
                    prune();
                }
            }
        }

        private void prune() {
            List<Key> kept = first(amounts.size() / 2);
            amounts.clear();
            bytes = 0;
            for (Key key : kept) {
                amounts.put(ByteBuffer.wrap(key.name()), key.amount());
                bytes += key.name().length;
            }
        }

        List<Key> first(int max) {
            return amounts.entrySet().stream()
                    .map(entry -> new Key(entry.getKey().array(), entry.getValue()))
                    .sorted(Comparator.comparingLong(Key::amount).reversed())
                    .limit(max)
                    .toList();
        }
    }
}
