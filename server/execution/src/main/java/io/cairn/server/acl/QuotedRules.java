package io.cairn.server.acl;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Locale;
import java.util.stream.Collectors;

/**
 * Formats a user for the configuration file, quoting the arguments that contain special characters.
 *
 * <p><i>Immutable.</i>
 */
final class QuotedRules {
    private QuotedRules() {}

    static String of(Account account) {
        String name = new String(account.name().getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
        return quoted(name) + " "
                + Arrays.stream(String.valueOf(account.user()).split(" "))
                        .map(QuotedRules::quoted)
                        .collect(Collectors.joining(" "));
    }

    private static String quoted(String word) {
        boolean isPlain = !word.isEmpty() && word.chars().allMatch(c -> c > ' ' && c < 0x7F && c != '"' && c != '\'');
        if (isPlain) {
            return word;
        }
        StringBuilder text = new StringBuilder("\"");
        for (int i = 0; i < word.length(); i++) {
            char c = word.charAt(i);
            if (c == '"' || c == '\\') {
                text.append('\\').append(c);
            } else if (c > ' ' && c < 0x7F) {
                text.append(c);
            } else {
                text.append(String.format(Locale.ROOT, "\\x%02x", (int) c));
            }
        }
        return text.append('"').toString();
    }
}
