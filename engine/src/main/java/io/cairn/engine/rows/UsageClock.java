package io.cairn.engine.rows;

import java.util.concurrent.ThreadLocalRandom;

/**
 * Encodes the usage value that the in-memory store keeps per key for Redis-style LRU or LFU eviction.
 *
 * <pre>
 *   LRU   time of the last access, in tenths of a second since the clock started
 *   LFU   minute of the last decay (16 bits), logarithmic access counter (8 bits)
 * </pre>
 *
 * <p>After a change of policy, a value in the other encoding means little until the key is next accessed.
 *
 * <p><i>Thread-safe.</i>
 */
public final class UsageClock {
    /**
     * Selects the encoding, and how LFU counters grow and decay.
     *
     * @param changesOnly whether only writes count as accesses
     */
    public record Form(boolean frequency, boolean changesOnly, int logFactor, int decayMinutes) {
        /** The LFU counter after an access. The higher it is, the less likely it grows. */
        public int incremented(int counter) {
            double probability = 1.0 / (Math.max(0, counter - COUNTER_INITIAL) * (double) logFactor + 1);
            return counter < COUNTER_MAX && ThreadLocalRandom.current().nextDouble() < probability
                    ? counter + 1
                    : counter;
        }
    }

    /** The LFU counter of a new key. */
    public static final int COUNTER_INITIAL = 5;

    /** The LRU encoding. */
    public static final Form LAST_USED = new Form(false, false, 10, 1);

    private static final int COUNTER_MAX = 255;
    private static final int MINUTES_MASK = 0xFFFF;
    private static final int TENTH_MILLIS = 100;
    private static final int MINUTE_MILLIS = 60_000;

    private long startMillis = -1; // confined to the thread that updates the time
    private volatile int tenths;
    private volatile int minutes;
    private volatile Form form = LAST_USED;

    /** Creates a clock that starts at its first update. */
    public UsageClock() {}

    /** Updates the monotonic time and the encoding. One thread calls it periodically. */
    public void at(long nowMillis, Form wanted) {
        startMillis = startMillis < 0 ? nowMillis : startMillis;
        tenths = (int) ((nowMillis - startMillis) / TENTH_MILLIS);
        minutes = (int) ((nowMillis - startMillis) / MINUTE_MILLIS) & MINUTES_MASK;
        form = wanted;
    }

    /** The usage value of a new key. */
    public int first() {
        return form.frequency ? minutes << 8 | COUNTER_INITIAL : tenths;
    }

    /** The usage value of a key after an access. */
    public int used(int before) {
        Form now = form;
        return now.frequency ? minutes << 8 | now.incremented(frequency(before)) : tenths;
    }

    /** A key's LFU counter after decay, from 0 to 255. */
    public int frequency(int usage) {
        int counter = usage & 0xFF;
        int decay = form.decayMinutes;
        int passed = decay == 0 ? 0 : (minutes - (usage >>> 8) & MINUTES_MASK) / decay;
        return Math.max(0, counter - passed);
    }

    /** The seconds since a key was last accessed. */
    public long idleSeconds(int usage) {
        return Math.max(0, tenths - usage) / 10;
    }

    /** The usage value for a given LFU counter. */
    public int ofFrequency(int counter) {
        return minutes << 8 | counter;
    }

    /** The usage value for a given idle time. */
    public int ofIdleSeconds(long seconds) {
        return (int) Math.max(Integer.MIN_VALUE, tenths - seconds * 10);
    }
}
