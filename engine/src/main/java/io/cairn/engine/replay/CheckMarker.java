package io.cairn.engine.replay;

import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * The command that marks the offset at which a primary and its replicas compare their data: {@code PING "cairn:check
 * ID"}. Whatever reads the stream and does not expect that ID treats it as an ordinary PING.
 *
 * <p><i>Immutable.</i>
 */
public final class CheckMarker {
    private static final String PREFIX = "cairn:check ";

    private CheckMarker() {}

    /** Returns the marker of a check. */
    public static byte[][] of(String id) {
        return new byte[][] {
            "PING".getBytes(StandardCharsets.US_ASCII), (PREFIX + id).getBytes(StandardCharsets.US_ASCII)
        };
    }

    /** Returns the ID in a PING, or null if it is not a marker. */
    static @Nullable String id(byte[][] ping) {
        String message = ping.length == 2 ? new String(ping[1], StandardCharsets.US_ASCII) : "";
        return message.startsWith(PREFIX) ? message.substring(PREFIX.length()) : null;
    }
}
