package io.cairn.server.corruption;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The lines with which {@code cairn salvage} and REPAIR report what is lost. */
record LossReport(String text) {
    private static final Pattern RANGE =
            Pattern.compile("lost range: db([0-9]+) from \"(.*)\" to (?:\"(.*)\"|the end)");
    private static final Pattern ESCAPE = Pattern.compile("\\\\(?:x([0-9a-f]{2})|(.))");

    /** Whether the report names a key, or a range that includes it. */
    boolean covers(ShopData.Key key) {
        for (Matcher range = RANGE.matcher(text); range.find(); ) {
            if (Integer.parseInt(range.group(1)) == key.db()
                    && unescaped(range.group(2)).compareTo(key.name()) <= 0
                    && (range.group(3) == null || key.name().compareTo(unescaped(range.group(3))) < 0)) {
                return true;
            }
        }
        return text.contains("lost key: db" + key.db() + " \"" + key.name() + "\"");
    }

    /** Whether the end of the WAL is reported as lost. */
    boolean losesWrites() {
        return text.contains("lost: The writes after WAL offset");
    }

    private static String unescaped(String quoted) {
        return ESCAPE.matcher(quoted)
                .replaceAll(escape -> Matcher.quoteReplacement(
                        escape.group(1) == null
                                ? escape.group(2)
                                        .replace('n', '\n')
                                        .replace('r', '\r')
                                        .replace('t', '\t')
                                : Character.toString(Integer.parseInt(escape.group(1), 16))));
    }
}
