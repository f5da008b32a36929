package io.cairn.server.command.strings;

import com.dynatrace.hash4j.hashing.Hashing;
import io.cairn.engine.types.string.Strings;
import io.cairn.server.command.Call;
import io.cairn.server.command.CommandException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The condition of a conditional write: a comparison of the current value with an argument, or of its digest with one
 * that the client got from DIGEST.
 *
 * <p><i>Immutable.</i>
 */
enum Comparison {
    IFEQ(false, true),
    IFNE(false, false),
    IFDEQ(true, true),
    IFDNE(true, false);

    private static final int DIGEST_CHARS = 16;

    private final String word = name().toLowerCase(Locale.ROOT);
    private final boolean ofDigest;
    private final boolean wantsEqual;

    Comparison(boolean ofDigest, boolean wantsEqual) {
        this.ofDigest = ofDigest;
        this.wantsEqual = wantsEqual;
    }

    /** The comparison that an argument names, or null. */
    static @Nullable Comparison of(byte[] arg) {
        for (Comparison comparison : values()) {
            if (Call.is(arg, comparison.word)) {
                return comparison;
            }
        }
        return null;
    }

    /** Whether the string in {@code row}, which is null for a missing key, satisfies the condition. */
    boolean isMet(Call call, byte @Nullable [] row, byte[] argument) {
        if (row == null) {
            return !wantsEqual;
        }
        byte[] value = Strings.value(call.batch(), row);
        if (!ofDigest) {
            return Arrays.equals(value, argument) == wantsEqual;
        }
        if (argument.length != DIGEST_CHARS) {
            throw new CommandException("ERR must be exactly 16 hexadecimal characters");
        }
        String wanted = new String(argument, StandardCharsets.ISO_8859_1);
        return digest(value).equalsIgnoreCase(wanted) == wantsEqual;
    }

    /** The XXH3 hash of a value, as DIGEST returns it. */
    static String digest(byte[] value) {
        return HexFormat.of().toHexDigits(Hashing.xxh3_64().hashBytesToLong(value));
    }
}
