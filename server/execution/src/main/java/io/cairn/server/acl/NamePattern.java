package io.cairn.server.acl;

import io.cairn.server.command.Glob;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A key pattern with read or write permission, or a channel pattern. Most patterns are a prefix followed by an
 * asterisk, and are matched without the glob matcher.
 *
 * <p><i>Immutable.</i>
 */
final class NamePattern {
    private static final int BOTH = KnownCommands.READS | KnownCommands.WRITES;

    private final String text;
    private final int uses;
    private final byte[] begin;
    private final boolean isOpen;
    private final @Nullable Glob glob; // null for a literal name or a prefix

    NamePattern(String text, int uses) {
        this.text = text;
        this.uses = uses;
        isOpen = text.endsWith("*");
        String name = isOpen ? text.substring(0, text.length() - 1) : text;
        begin = name.getBytes(StandardCharsets.ISO_8859_1);
        boolean isPlain = name.chars().noneMatch(c -> "*?[\\".indexOf(c) >= 0);
        glob = isPlain ? null : new Glob(text.getBytes(StandardCharsets.ISO_8859_1));
    }

    /** Rejects a pattern, or the first argument of a command, that cannot be written in a line of rules. */
    static String checked(String text) {
        if (text.chars().anyMatch(c -> c == 0 || c == ' ' || (c >= '\t' && c <= '\r'))) {
            throw AclException.syntax();
        }
        return text;
    }

    String text() {
        return text;
    }

    /** Returns the same pattern with additional permissions. */
    NamePattern and(int more) {
        return new NamePattern(text, uses | more);
    }

    /** The bytes with which every matching name begins. */
    byte[] prefix() {
        return glob == null ? begin : glob.prefix();
    }

    /** Whether the pattern allows the given access to the keys that it matches. */
    boolean grants(int use) {
        return (uses & use) == use;
    }

    /** Whether the pattern allows the given access to the key. */
    boolean allows(byte[] key, int use) {
        return grants(use) && matches(key);
    }

    /** Whether the pattern allows the given access to all keys. */
    boolean allowsAll(int use) {
        return grants(use) && text.equals("*");
    }

    /** Whether the pattern allows the given access to every key with a prefix: it matches the prefix and ends in a wildcard. */
    boolean allowsPrefix(byte[] prefix, int use) {
        boolean mayBeInBrackets = text.lastIndexOf('[') > text.lastIndexOf(']') || text.contains("\\]");
        return allowsAll(use) || (isOpen && !text.endsWith("\\*") && !mayBeInBrackets && allows(prefix, use));
    }

    /** Whether the name matches the pattern. */
    boolean matches(byte[] key) {
        if (glob != null) {
            return glob.matches(key);
        }
        int length = begin.length;
        if (isOpen ? key.length < length || key.length == 0 : key.length != length) {
            return false;
        }
        // A user's patterns often share a prefix, so compare the last byte first.
        return length == 0 || (key[length - 1] == begin[length - 1] && Arrays.equals(key, 0, length, begin, 0, length));
    }

    /** Formats the pattern as a key rule. {@code ~*} would be read as {@code allkeys}, which no pattern may follow. */
    @Override
    public String toString() {
        String both = text.equals("*") ? "%RW~" : "~";
        return (uses == BOTH ? both : uses == KnownCommands.READS ? "%R~" : "%W~") + text;
    }
}
