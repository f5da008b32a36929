package io.cairn.server.acl;

import io.cairn.server.command.Glob;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Keys that may be read, written, or both; or channels. Most patterns are names that end with a star, and are compared as such.
 *
 * <p><i>Immutable.</i>
 */
final class NamePattern {
    private static final int BOTH = KnownCommands.READS | KnownCommands.WRITES;

    private final String text;
    private final int uses;
    private final byte[] begin;
    private final boolean isOpen;
    private final @Nullable Glob glob; // null if the beginning says it all

    NamePattern(String text, int uses) {
        this.text = text;
        this.uses = uses;
        isOpen = text.endsWith("*");
        String name = isOpen ? text.substring(0, text.length() - 1) : text;
        begin = name.getBytes(StandardCharsets.ISO_8859_1);
        boolean isPlain = name.chars().noneMatch(c -> "*?[\\".indexOf(c) >= 0);
        glob = isPlain ? null : new Glob(text.getBytes(StandardCharsets.ISO_8859_1));
    }

    String text() {
        return text;
    }

    /** The same pattern for more uses. */
    NamePattern and(int more) {
        return new NamePattern(text, uses | more);
    }

    /** Whether it allows that use of the key. */
    boolean allows(byte[] key, int use) {
        return (uses & use) == use && matches(key);
    }

    /** Whether it allows that use of any key. */
    boolean allowsAll(int use) {
        return (uses & use) == use && text.equals("*");
    }

    /** Whether the name is one of those. */
    boolean matches(byte[] key) {
        if (glob != null) {
            return glob.matches(key);
        }
        int length = begin.length;
        if (isOpen ? key.length < length || key.length == 0 : key.length != length) {
            return false;
        }
        // Patterns of one user often begin alike, so the end tells them apart first.
        return length == 0 || key[length - 1] == begin[length - 1] && Arrays.equals(key, 0, length, begin, 0, length);
    }

    /** The rule that makes it, for keys. */
    @Override
    public String toString() {
        return (uses == BOTH ? "~" : uses == KnownCommands.READS ? "%R~" : "%W~") + text;
    }
}
