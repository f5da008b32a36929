package io.cairn.engine.rows.cache;

import io.cairn.engine.rows.BatchRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.RandomProbe;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.WouldBlockException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Implements random key selection, with a {@link KeySample} for each recently sampled namespace.
 *
 * <p><i>Thread-safe.</i>
 */
public final class RandomKeys implements CommitListener {
    /** Few clients sample keys, and only from a few databases. */
    private static final int NAMESPACES_MAX = 8;

    private volatile List<KeySample> samples = List.of();

    /**
     * Samples a META row from a namespace with about {@code count} keys; returns null if it is empty.
     *
     * @param opener opens a cursor from a key to the end of the namespace that sees everything written before the call
     */
    public RowCursor.@Nullable Pick draw(
            int namespace, long count, ReadMode mode, RandomGenerator random, Function<byte[], RowCursor> opener) {
        KeySample known = samples(namespace, count);
        if (!known.isScanComplete() && !mode.mayWait()) {
            throw WouldBlockException.INSTANCE;
        }
        boolean all = known.learn(opener);
        byte[] start = MetaKey.of(namespace, new byte[0]);
        try (RowCursor cursor = opener.apply(start)) {
            RowCursor.Pick drawn = all ? known.draw(cursor, random) : null;
            return drawn == null ? new RandomProbe(cursor, start, random).pick() : drawn;
        }
    }

    private KeySample samples(int namespace, long count) {
        for (KeySample each : samples) {
            if (each.isFor(namespace, count)) {
                return each;
            }
        }
        KeySample fresh = new KeySample(namespace, count);
        synchronized (this) {
            List<KeySample> next = new ArrayList<>(List.of(fresh));
            samples.stream()
                    .filter(each -> !each.isFor(namespace))
                    .limit(NAMESPACES_MAX - 1)
                    .forEach(next::add);
            samples = List.copyOf(next);
        }
        return fresh;
    }

    @Override
    public void committed(BatchRows batch) {
        for (KeySample each : samples) {
            batch.of(Family.META).visit(each);
        }
    }
}
