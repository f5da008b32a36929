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
 * The keys on which commands take most of the time, and those with most traffic, while somebody has them counted (HOTKEYS). A command with
 * several keys counts for each in equal parts.
 *
 * <p>Of many keys only those that came to most so far are kept, so figures of keys that are about as hot as thousands of others are too low.
 *
 * <p><i>Thread-safe.</i>
 */
public final class HotKeys {
    /** What is counted, and for how long. */
    public record Request(
            boolean time,
            boolean traffic,
            int most,
            long millis,
            int sampleRatio,
            @Nullable BitSet slots) {}

    /** What has come of it. */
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

    /** Of commands that have keys. */
    public record Sum(long nanos, long bytes) {
        private static final Sum ZERO = new Sum(0, 0);

        private Sum plus(long moreNanos, long moreBytes) {
            return new Sum(nanos + moreNanos, bytes + moreBytes);
        }
    }

    /** A key and what it has come to, in nanoseconds or bytes. */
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

    /** Nothing is counted. */
    public HotKeys() {}

    /** Whether commands are counted: only then {@link #add} is to be called. */
    public boolean isOn() {
        return isOn;
    }

    /** Begins to count, and forgets what was counted before; false if that is under way. */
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

    /** Ends it, and keeps what was counted; false if nothing was under way. */
    public synchronized boolean stop(long nowMillis) {
        endAt(nowMillis);
        boolean wasOn = isOn;
        if (wasOn) {
            endMillis = nowMillis;
            isOn = false;
        }
        return wasOn;
    }

    /** Forgets what was counted; false if it still is. */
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

    /** Its time may be over. */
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
     * @param keys at least one
     * @param slot of the first key, or 0 if no slots were asked for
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

    /** Whether slots were chosen. */
    public synchronized boolean wantsSlots() {
        return request != null && request.slots() != null;
    }

    /** What was counted; null if nothing was since it was forgotten. */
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
                        byTime.first(asked.most()),
                        byTraffic.first(asked.most()));
    }

    /** Amounts of keys. When there are too many keys the lesser half is dropped. */
    private static final class Top {
        private static final int KEYS_MOST = 1 << 13;
        private static final long BYTES_MOST = 1 << 22;

        private final Map<ByteBuffer, Long> amounts = new HashMap<>();
        private long bytes;

        void add(byte[] key, long amount) {
            if (amounts.merge(ByteBuffer.wrap(key), amount, Long::sum) == amount) {
                bytes += key.length;
                if (amounts.size() > KEYS_MOST || bytes > BYTES_MOST) {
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

        List<Key> first(int most) {
            return amounts.entrySet().stream()
                    .map(entry -> new Key(entry.getKey().array(), entry.getValue()))
                    .sorted(Comparator.comparingLong(Key::amount).reversed())
                    .limit(most)
                    .toList();
        }
    }
}
