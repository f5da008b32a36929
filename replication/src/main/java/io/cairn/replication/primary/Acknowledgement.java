package io.cairn.replication.primary;

import java.nio.charset.StandardCharsets;
import java.util.Locale;

/**
 * A replica's message {@code REPLCONF ACK applied [option value ...]}. Unknown options are ignored.
 *
 * <p><i>Immutable.</i>
 *
 * @param applied the offset that the replica has applied, or -1 if it is not a number
 * @param synced the offset up to which it has also synced its WAL, or -1 if it does not report that
 * @param received the end of its WAL, or -1 if it does not report that
 * @param isCorrupt whether it has a corrupt data file
 * @param canLead false if it reports that its storage would not take the writes of a primary
 * @param isBehind whether it reports that it has too much left to receive to succeed the primary
 */
public record Acknowledgement(
        long applied, long synced, long received, boolean isCorrupt, boolean canLead, boolean isBehind) {
    private static final int OFFSET_AT = 2;

    /** Parses the arguments of the command, of which there are at least three. */
    public static Acknowledgement parse(byte[][] args) {
        return new Acknowledgement(
                number(args[OFFSET_AT]),
                option(args, "fack"),
                option(args, "received"),
                option(args, "corrupt") == 1,
                option(args, "unwritable") != 1,
                option(args, "behind") == 1);
    }

    private static long option(byte[][] args, String name) {
        for (int i = OFFSET_AT + 1; i + 1 < args.length; i += 2) {
            if (new String(args[i], StandardCharsets.US_ASCII)
                    .toLowerCase(Locale.ROOT)
                    .equals(name)) {
                return number(args[i + 1]);
            }
        }
        return -1;
    }

    private static long number(byte[] word) {
        try {
            return Long.parseLong(new String(word, StandardCharsets.US_ASCII));
        } catch (NumberFormatException e) {
            return -1;
        }
    }
}
