package io.cairn.engine.rows.cold;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.buffer.WriteBuffer;
import io.cairn.engine.rows.rocks.RocksDatabase;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares the answers of the point reader with those of RocksDB, for {@link io.cairn.platform.Switch#POINT_VERIFY}.
 *
 * <p><i>Thread-safe.</i>
 */
final class AnswerCheck {
    private static final Logger LOG = LoggerFactory.getLogger(AnswerCheck.class);

    private final RocksDatabase database;
    private final WriteBuffer buffer;
    private final LongAdder mismatches = new LongAdder();

    AnswerCheck(RocksDatabase database, WriteBuffer buffer) {
        this.database = database;
        this.buffer = buffer;
    }

    /** @param isUnchanged whether the key has not been written since its lookup began, and no flush has ended */
    void compare(Family family, byte[] key, byte @Nullable [] row, BooleanSupplier isUnchanged) {
        try {
            if (!Arrays.equals(row, database.get(family, key, ReadMode.DISK))
                    && buffer.dropped(family).stream().noneMatch(range -> range.contains(key))
                    && isUnchanged.getAsBoolean()) {
                mismatches.increment();
                LOG.error(
                        "the point reader differs from RocksDB family={} key={}",
                        family,
                        HexFormat.of().formatHex(key));
            }
        } catch (StorageException e) {
            LOG.debug("cannot compare an answer of the point reader", e);
        }
    }

    void stats(Map<String, Long> stats) {
        stats.put("point_mismatches", mismatches.sum());
    }
}
