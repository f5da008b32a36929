package io.cairn.server.net;

import java.util.Arrays;
import java.util.List;

/**
 * The output buffer limit of a client class. Pending output must never reach the hard limit, nor stay at the soft limit
 * for longer than {@code softSeconds}. A limit of 0 is disabled.
 *
 * <p><i>Immutable.</i>
 */
public record OutputLimit(long hardBytes, long softBytes, long softSeconds) {
    /** No limit. */
    public static final OutputLimit NONE = new OutputLimit(0, 0, 0);

    /** Output of up to this size never reaches a limit, because Redis does not count its fixed reply buffer. */
    private static final long UNCOUNTED_BYTES = 16 << 10;

    /** Extracts the limit of one class from a value of {@code client-output-buffer-limit}. */
    public static OutputLimit ofClass(String name, String value) {
        List<String> words = Arrays.asList(value.split(" "));
        int at = words.indexOf(name);
        return at < 0
                ? NONE
                : new OutputLimit(
                        Long.parseLong(words.get(at + 1)),
                        Long.parseLong(words.get(at + 2)),
                        Long.parseLong(words.get(at + 3)));
    }

    /** Whether the size reaches the hard limit. */
    boolean isOver(long bytes) {
        return hardBytes > 0 && bytes >= hardBytes && bytes > UNCOUNTED_BYTES;
    }

    /** Whether the size reaches the soft limit. */
    boolean isOverSoftLimit(long bytes) {
        return softBytes > 0 && bytes >= softBytes && bytes > UNCOUNTED_BYTES;
    }
}
