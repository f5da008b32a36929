package io.cairn.server.top;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * What limits a node.
 *
 * <p><i>Immutable.</i>
 *
 * @param description one sentence, which usually fits into 80 columns
 * @param remedy the section of the manual, or null if nothing limits the node
 */
record Limit(Cause cause, String description, @Nullable String remedy) {
    /** The codes of the JSON output. */
    enum Cause {
        NONE(null),
        COLD_READS("docs/operate/slow-server.md#cold-reads"),
        LARGE_VALUES("docs/operate/slow-server.md#large-values"),
        COMPACTION("docs/operate/slow-server.md#compaction"),
        FSYNC("docs/operate/slow-server.md#fsync"),
        REPLICA("docs/operate/slow-server.md#replicas"),
        SCRIPT("docs/operate/slow-server.md#scripts"),
        CPU("docs/operate/slow-server.md#cpu-time"),
        PAUSE("docs/operate/slow-server.md#pauses"),
        PROBLEM("docs/reference/info.md#problems");

        private final @Nullable String remedy;

        Cause(@Nullable String remedy) {
            this.remedy = remedy;
        }

        Limit because(String format, Object... values) {
            return new Limit(this, String.format(Locale.ROOT, format, values), remedy);
        }
    }
}
