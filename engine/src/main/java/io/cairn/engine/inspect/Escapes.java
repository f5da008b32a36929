package io.cairn.engine.inspect;

/**
 * Escapes bytes as MONITOR and redis-cli do. The result is printable ASCII, so that stored data cannot control a
 * terminal or forge a line.
 *
 * <p><i>Immutable.</i>
 */
public final class Escapes {
    private static final int MAX_QUOTED_BYTES = 256;

    private Escapes() {}

    /** Appends the escaped form of one byte. */
    public static void append(StringBuilder text, int b) {
        switch (b) {
            case '"', '\\' -> text.append('\\').append((char) b);
            case '\n' -> text.append("\\n");
            case '\r' -> text.append("\\r");
            case '\t' -> text.append("\\t");
            default -> {
                if (b >= ' ' && b <= '~') {
                    text.append((char) b);
                } else {
                    text.append("\\x")
                            .append(Character.forDigit(b >> 4 & 15, 16))
                            .append(Character.forDigit(b & 15, 16));
                }
            }
        }
    }

    /** Returns a key in quotes for a message, shortened if it is long. */
    public static String quoted(byte[] key) {
        StringBuilder text = new StringBuilder("\"");
        for (int i = 0; i < Math.min(key.length, MAX_QUOTED_BYTES); i++) {
            append(text, key[i]);
        }
        return text.append(key.length > MAX_QUOTED_BYTES ? "\"... (" + key.length + " bytes)" : "\"")
                .toString();
    }
}
