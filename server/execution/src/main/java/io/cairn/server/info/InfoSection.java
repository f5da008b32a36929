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
 * @param title as the heading shows it; clients ask for it in whatever case
 * @param byDefault whether INFO without arguments shows it
 * @param fields writes the present values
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
         * Writes to a text.
         *
         * @param atReset where {@link #total totals} stood when statistics were reset
         * @param resets whether that is now
         */
        Fields(StringBuilder text, @Nullable CommandBatch batch, Map<String, Long> atReset, boolean resets) {
            this.text = text;
            this.batch = batch;
            this.atReset = atReset;
            this.resets = resets;
        }

        /** The batch of the call that asks, for what must be looked up in the data; null if none may be waited for. */
        public @Nullable CommandBatch batch() {
            return batch;
        }

        /** Adds whole lines, each with its end. */
        public Fields raw(CharSequence lines) {
            text.append(lines);
            return this;
        }

        /** Adds fields, separated by blanks, of what a Redis has and this server has not: dashboards read them, and 0 is true. */
        public Fields absent(String names) {
            for (String name : names.split(" ")) {
                add(name, 0);
            }
            return this;
        }

        /** Adds a count that only grows, as it has grown since statistics were reset (CONFIG RESETSTAT). */
        public Fields total(String name, long value) {
            if (resets) {
                atReset.put(name, value);
            }
            long before = atReset.getOrDefault(name, 0L);
            return add(name, value < before ? value : value - before); // less: what counted was replaced
        }

        /** Adds a line. */
        public Fields add(String name, Object value) {
            text.append(name).append(':').append(value).append("\r\n");
            return this;
        }
    }
}
