package io.cairn.server.cluster.settings;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Compares definitions of a user, in the canonical form of {@link io.cairn.server.acl.User#toString}. Null is an absent user.
 *
 * <p><i>Immutable.</i>
 */
final class UserRules {
    private static final String NOPASS = "nopass";

    private UserRules() {}

    private static List<String> words(@Nullable String rules) {
        return rules == null ? List.of() : List.of(rules.split(" ", -1));
    }

    /** Whether the user exists and is enabled. */
    static boolean isEnabled(@Nullable String rules) {
        return words(rules).contains("on");
    }

    /** Whether the user accepts any password. */
    static boolean isOpen(@Nullable String rules) {
        return words(rules).contains(NOPASS);
    }

    /** Whether these rules would let anybody log in as a user whose shared definition has a password. */
    static boolean opens(@Nullable String rules, @Nullable String shared) {
        return isEnabled(rules) && isOpen(rules) && !passwords(shared).isEmpty();
    }

    /** The password hashes, each with its leading {@code #}. */
    static List<String> passwords(@Nullable String rules) {
        return words(rules).stream().filter(word -> word.startsWith("#")).toList();
    }

    /** The password hashes without that prefix. */
    static List<String> hashes(@Nullable String rules) {
        return passwords(rules).stream().map(word -> word.substring(1)).toList();
    }

    /** The rules that decide who can log in, or null for an absent user. */
    static @Nullable String login(@Nullable String rules) {
        if (!isEnabled(rules)) {
            return rules == null ? null : "off";
        }
        return isOpen(rules) ? "on " + NOPASS : ("on " + String.join(" ", passwords(rules))).strip();
    }

    /** Replaces the passwords, which follow the flags {@code on} and {@code sanitize-payload} or their opposites. */
    static String withPasswords(String rules, List<String> passwords) {
        List<String> words = new ArrayList<>(words(rules));
        words.removeIf(word -> word.startsWith("#") || word.equals(NOPASS));
        words.addAll(2, passwords);
        return String.join(" ", words);
    }

    /** Whether a client that could log in under the former rules may be unable to under the new ones. */
    static boolean revokes(@Nullable String before, @Nullable String after) {
        boolean keepsPasswords =
                isOpen(after) || (!isOpen(before) && passwords(after).containsAll(passwords(before)));
        return isEnabled(before) && !(isEnabled(after) && keepsPasswords);
    }
}
