package io.cairn.server.info;

import io.cairn.engine.keyspace.batch.CommandBatch;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A section of INFO.
 *
 * <p><i>Immutable.</i>
 *
 * @param title the heading; clients may request it in any letter case
 * @param byDefault whether INFO without arguments shows it
 * @param fields writes the current values
 */
public record InfoSection(String title, boolean byDefault, Consumer<Fields> fields) {
    /**
     * Collects the current values.
     *
     * @param atReset the values of the {@link Fields#total totals} at the last statistics reset
     * @param resets whether this pass performs a reset
     */
    InfoValues collect(@Nullable CommandBatch batch, Map<String, Long> atReset, boolean resets) {
        Fields sink = new Fields(batch, atReset, resets, null);
        fields.accept(sink);
        return sink.values;
    }

    /** Appends the heading and the current values as lines of INFO. */
    void print(CommandBatch batch, Map<String, Long> atReset, StringBuilder text) {
        text.append("# ").append(title).append("\r\n");
        fields.accept(new Fields(batch, atReset, false, text));
    }

    /**
     * Receives the fields of a section.
     *
     * <p><i>Confined to the calling thread.</i>
     */
    public static final class Fields {
        private final InfoValues values = new InfoValues();
        private final @Nullable CommandBatch batch;
        private final Map<String, Long> atReset;
        private final boolean resets;
        private final @Nullable StringBuilder text; // if present, it takes the place of the values
        private @Nullable Map<String, Long> storeStats;

        private Fields(
                @Nullable CommandBatch batch, Map<String, Long> atReset, boolean resets, @Nullable StringBuilder text) {
            this.text = text;
            this.batch = batch;
            this.atReset = atReset;
            this.resets = resets;
        }

        /** The caller's batch, for fields that read data; null if the caller must not wait for one. */
        public @Nullable CommandBatch batch() {
            return batch;
        }

        /** Returns statistics that several fields of the section need, and collects them only once. */
        public Map<String, Long> storeStats(Supplier<Map<String, Long>> source) {
            if (storeStats == null) {
                storeStats = source.get();
            }
            return storeStats;
        }

        /** Adds space-separated Redis fields that do not apply to Cairn, with the value 0. Dashboards expect them. */
        public Fields absent(String names) {
            if (text != null) {
                text.append(names.replace(" ", ":0\r\n")).append(":0\r\n");
                return this;
            }
            for (String name : names.split(" ")) {
                add(name, 0);
            }
            return this;
        }

        /** Adds a monotonic counter, relative to its value at the last CONFIG RESETSTAT. */
        public Fields total(String name, long value) {
            if (resets) {
                atReset.put(name, value);
            }
            long before = atReset.getOrDefault(name, 0L);
            return add(name, value < before ? value : value - before); // smaller if the counter's source was replaced
        }

        /** Adds a field. {@link InfoValues} lists the types of values. */
        public Fields add(String name, Object value) {
            if (text == null) {
                values.add(name, value);
            } else {
                InfoValues.print(name, value, text);
            }
            return this;
        }
    }
}
