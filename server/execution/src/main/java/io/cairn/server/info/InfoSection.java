package io.cairn.server.info;

import io.cairn.engine.keyspace.CommandBatch;
import java.util.Map;
import java.util.function.Consumer;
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
     * The lines of a section.
     *
     * <p><i>Confined to the calling thread.</i>
     */
    public static final class Fields {
        private final StringBuilder text;
        private final @Nullable CommandBatch batch;
        private final Map<String, Long> atReset;
        private final boolean resets;

        /**
         * Creates a writer that appends to {@code text}.
         *
         * @param atReset the values of the {@link #total totals} at the last statistics reset
         * @param resets whether this pass performs a reset
         */
        Fields(StringBuilder text, @Nullable CommandBatch batch, Map<String, Long> atReset, boolean resets) {
            this.text = text;
            this.batch = batch;
            this.atReset = atReset;
            this.resets = resets;
        }

        /** The caller's batch, for fields that read data; null if the caller must not wait for one. */
        public @Nullable CommandBatch batch() {
            return batch;
        }

        /** Appends complete lines, including their terminators. */
        public Fields raw(CharSequence lines) {
            text.append(lines);
            return this;
        }

        /** Adds space-separated Redis fields that do not apply to Cairn, with the value 0. Dashboards expect them. */
        public Fields absent(String names) {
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

        /** Adds a line. */
        public Fields add(String name, Object value) {
            text.append(name).append(':').append(value).append("\r\n");
            return this;
        }
    }
}
