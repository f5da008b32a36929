package io.cairn.server.acl;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Formats a user for the configuration file, quoting the arguments that contain special characters.
 *
 * <p><i>Immutable.</i>
 */
final class QuotedRules {
    /** As the only rule of a line, it removes the user that an earlier file has defined. */
    static final String REMOVAL = "reset";

    private QuotedRules() {}

    static String of(Account account) {
        String name = new String(account.name().getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
        return quoted(name) + " "
                + Objects.requireNonNull(account.user()).definition().stream()
                        .flatMap(QuotedRules::arguments)
                        .map(QuotedRules::quoted)
                        .collect(Collectors.joining(" "));
    }

    /** The definition that removes a user of an included file. The name is a byte string. */
    static String removing(String name) {
        return quoted(name) + " " + REMOVAL;
    }

    /** A selector stays one argument if one of its rules ends with a parenthesis, which would end it early. */
    private static Stream<String> arguments(String rule) {
        return rule.contains(") ") ? Stream.of(rule) : Arrays.stream(rule.split(" "));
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
            } else if (c >= ' ' && c < 0x7F) {
                text.append(c);
            } else {
                text.append(String.format(Locale.ROOT, "\\x%02x", (int) c));
            }
        }
        return text.append('"').toString();
    }
}
