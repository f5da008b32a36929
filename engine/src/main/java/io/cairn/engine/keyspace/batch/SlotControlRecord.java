package io.cairn.engine.keyspace.batch;

import io.cairn.engine.entry.SlotRanges;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.BitSet;

/**
 * A Cairn-specific WAL record about slots. It is encoded as a PING with a message, so other implementations that
 * replicate from Cairn treat it as an ordinary PING.
 *
 * <pre>
 *   PING "cairn:lost-slots 5 100-200"       another shard now owns these slots: their keys are hidden, and an
 *                                           UNLINK follows for each
 *   PING "cairn:lost-slots "                no lost slots remain
 *   PING "cairn:dropped-slots 5 100-200"    written by earlier versions: all keys were dropped at once
 * </pre>
 *
 * <p><i>Immutable.</i>
 */
public final class SlotControlRecord {
    private static final byte[] PING = "PING".getBytes(StandardCharsets.US_ASCII);
    private static final String LOST = "cairn:lost-slots ";

    /** The start of the message that drops the keys of slots without naming them. */
    public static final String DROPPED = "cairn:dropped-slots ";

    private SlotControlRecord() {}

    /** Returns the record for the complete set of slots that are being emptied. */
    static byte[][] lost(BitSet slots) {
        return new byte[][] {PING, (LOST + SlotRanges.text(slots)).getBytes(StandardCharsets.US_ASCII)};
    }

    /** Returns whether a logged command is a slot record. */
    public static boolean isOne(byte[][] args) {
        return args.length == 2 && Arrays.equals(args[0], PING) && (begins(args[1], LOST) || begins(args[1], DROPPED));
    }

    private static boolean begins(byte[] message, String word) {
        if (message.length < word.length()) {
            return false;
        }
        for (int i = 0; i < word.length(); i++) {
            if (message[i] != word.charAt(i)) {
                return false;
            }
        }
        return true;
    }

    /** Returns the slots that a record names. */
    public static BitSet slots(byte[][] args) {
        String message = new String(args[1], StandardCharsets.US_ASCII);
        String ranges = message.substring(message.indexOf(' ') + 1);
        return ranges.isEmpty() ? new BitSet() : SlotRanges.of(ranges);
    }

    /** Returns whether this is a lost-slots record rather than an earlier version's dropped-slots record. */
    public static boolean isOfLost(byte[][] args) {
        return begins(args[1], LOST);
    }
}
