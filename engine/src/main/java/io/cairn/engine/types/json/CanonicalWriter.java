package io.cairn.engine.types.json;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Turns the tokens of one value into canonical text, which is what JSON.GET returns in Redis.
 *
 * <ul>
 *   <li>It is UTF-8 without whitespace. Only quotes, backslashes and control characters are escaped.
 *   <li>An integer fits into 64 bits, signed or unsigned. Any other number is a {@link DoubleText}.
 *   <li>The names of an object are distinct.
 * </ul>
 *
 * <p>With an overflow, text beyond a megabyte is passed on instead of kept. Duplicate names can then no longer be
 * resolved, and are refused: by this class within the text that it still has, and by {@link NameIndex} in the objects
 * that are longer. All methods throw {@link InvalidJsonException} for tokens that make no canonical value.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class CanonicalWriter {
    private static final int KEPT_BYTES = 512 << 10;
    private static final int DECODED_BYTES = 8 << 10;
    private static final int IN_ARRAY = Integer.MIN_VALUE;

    private final TextBuffer text;
    private final int maxDepth;
    private final LongConsumer reserve;
    private final @Nullable TextOutput overflow;
    private int[] members = new int[32]; // The starts of the members of all open objects.
    private int memberCount;
    private int[] firstMembers = new int[8]; // For each open container, its first index in members, or IN_ARRAY.
    private int depth;
    private int deepest;
    private boolean needsComma;
    private boolean expectsName;
    private boolean hasOverflowed;
    private char highSurrogate;

    CanonicalWriter(int capacity, int maxDepth, LongConsumer reserve, @Nullable TextOutput overflow) {
        this.text = new TextBuffer(capacity, reserve);
        this.maxDepth = maxDepth;
        this.reserve = reserve;
        this.overflow = overflow;
    }

    /** Returns the text that has not been passed to the overflow. */
    TextBuffer text() {
        return text;
    }

    /** Returns the deepest nesting of containers so far. */
    int deepest() {
        return deepest;
    }

    boolean expectsName() {
        return expectsName;
    }

    void begin(boolean isObject) {
        beginValue();
        if (depth == maxDepth) {
            throw new InvalidJsonException("recursion limit exceeded");
        }
        if (depth == firstMembers.length) {
            firstMembers = Arrays.copyOf(firstMembers, 2 * depth);
        }
        firstMembers[depth++] = isObject ? memberCount : IN_ARRAY;
        deepest = Math.max(deepest, depth);
        text.add(isObject ? '{' : '[');
        needsComma = false;
        expectsName = isObject;
    }

    void end() {
        int first = firstMembers[--depth];
        if (first != IN_ARRAY) {
            if (!expectsName) {
                throw new InvalidJsonException("a member has no value");
            }
            if (memberCount - first > 1) {
                resolveDuplicates(first);
            }
            memberCount = first;
        }
        text.add(first == IN_ARRAY ? ']' : '}');
        endValue();
    }

    private void resolveDuplicates(int first) {
        TextBuffer distinct = DuplicateNames.resolve(text.bytes(), members, first, memberCount, text.length());
        if (distinct != null) {
            if (hasOverflowed) {
                throw NameIndex.duplicateName();
            }
            text.truncate(members[first]);
            text.add(distinct.bytes(), 0, distinct.length());
        }
    }

    /** Writes a literal or an integer, given its canonical text. */
    void scalar(String token) {
        beginValue();
        text.addAscii(token);
        endValue();
    }

    /** Writes an integer, given its canonical text. */
    void integer(char[] digits, int from, int to) {
        beginValue();
        text.addPlain(digits, from, to);
        endValue();
    }

    void real(double value) {
        if (!Double.isFinite(value)) {
            throw new InvalidJsonException("number out of range");
        }
        scalar(DoubleText.of(value));
    }

    // ---- strings and names

    /** Starts a string, or a name if one is expected. */
    void beginString() {
        separate();
        if (expectsName) {
            if (memberCount == members.length) {
                reserve.accept((long) DuplicateNames.BYTES_PER_MEMBER * memberCount);
                members = Arrays.copyOf(members, 2 * memberCount);
            }
            members[memberCount++] = text.length();
        }
        text.add('"');
    }

    void characters(char[] chars, int from, int to) {
        for (int at = from; at < to; ) {
            at = highSurrogate == 0 ? text.addPlain(chars, at, to) : at;
            if (at < to) {
                character(chars[at++]);
            }
        }
        passOn();
    }

    private void character(char c) {
        if (Character.isLowSurrogate(c) != (highSurrogate != 0)) {
            throw loneSurrogate();
        }
        if (c < 0x80) {
            JsonText.addEscaped(text, c);
        } else if (c < 0x800) {
            text.add(0xC0 | c >> 6).add(continuation(c));
        } else if (Character.isHighSurrogate(c)) {
            highSurrogate = c;
        } else if (highSurrogate == 0) {
            text.add(0xE0 | c >> 12).add(continuation(c >> 6)).add(continuation(c));
        } else {
            int point = Character.toCodePoint(highSurrogate, c);
            text.add(0xF0 | point >> 18).add(continuation(point >> 12));
            text.add(continuation(point >> 6)).add(continuation(point));
            highSurrogate = 0;
        }
    }

    private static int continuation(int bits) {
        return 0x80 | (bits & 0x3F);
    }

    private static InvalidJsonException loneSurrogate() {
        return new InvalidJsonException("lone surrogate in hex escape");
    }

    static InvalidJsonException invalidUtf8() {
        return new InvalidJsonException("invalid UTF-8");
    }

    /** Adds characters to the open string from the next {@code length} bytes of UTF-8. */
    void characters(InputStream utf8, long length) throws IOException {
        CharsetDecoder decoder = StandardCharsets.UTF_8.newDecoder();
        ByteBuffer bytes = ByteBuffer.allocate((int) Math.min(length, DECODED_BYTES));
        CharBuffer chars = CharBuffer.allocate(bytes.capacity());
        for (long left = length; left > 0; bytes.compact()) {
            int count = utf8.readNBytes(bytes.array(), bytes.position(), (int) Math.min(left, bytes.remaining()));
            if (count == 0) {
                throw new InvalidJsonException("a string is truncated");
            }
            left -= count;
            if (decoder.decode(bytes.position(bytes.position() + count).flip(), chars.clear(), left == 0)
                    .isError()) {
                throw invalidUtf8();
            }
            characters(chars.array(), 0, chars.position());
        }
    }

    void endString() {
        if (highSurrogate != 0) {
            throw loneSurrogate();
        }
        text.add('"');
        if (expectsName) {
            text.add(':');
            expectsName = false;
            needsComma = false;
        } else {
            endValue();
        }
    }

    private void beginValue() {
        if (expectsName) {
            throw new InvalidJsonException("key must be a string");
        }
        separate();
    }

    private void separate() {
        if (needsComma) {
            text.add(',');
        }
    }

    private void endValue() {
        needsComma = true;
        expectsName = depth > 0 && firstMembers[depth - 1] != IN_ARRAY;
        passOn();
    }

    /** Passes old text to the overflow, and forgets the members that start in it. */
    private void passOn() {
        if (overflow == null || text.length() < 2 * KEPT_BYTES) {
            return;
        }
        int passed = text.length() - KEPT_BYTES;
        overflow.write(text.bytes(), 0, passed);
        text.removeFirst(passed);
        hasOverflowed = true;
        int forgotten = 0;
        for (int i = 0; i < memberCount; i++) {
            if (members[i] < passed) {
                forgotten++;
            } else {
                members[i - forgotten] = members[i] - passed;
            }
        }
        memberCount -= forgotten;
        for (int i = 0; i < depth; i++) {
            firstMembers[i] = firstMembers[i] == IN_ARRAY ? IN_ARRAY : Math.max(0, firstMembers[i] - forgotten);
        }
    }
}
