package io.cairn.server.config;

import io.cairn.server.config.Directive.Kind;
import io.cairn.server.config.Directive.Section;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The directives of Redis and Valkey that Cairn ignores. They are accepted and shown, so that an existing
 * {@code redis.conf} and tools that set them keep working. {@code redis-directives.txt} lists them and documents its
 * format.
 *
 * <p><i>Immutable.</i>
 */
public final class RedisDirectives {
    private static final String FIXED = "fixed ";
    private static final Pattern COLUMNS = Pattern.compile(" \\| ?");
    private static final Pattern RANGE = Pattern.compile("(?:bytes |numbers )?(-?\\d+) (?:to (\\d+)|or more)");
    private static final Pattern CHOICES = Pattern.compile("(?:only|one of|some of) (.*)");

    /** All ignored directives. */
    public static final List<Directive> ALL = read();

    private RedisDirectives() {}

    private static List<Directive> read() {
        InputStream file = Objects.requireNonNull(RedisDirectives.class.getResourceAsStream("redis-directives.txt"));
        try (BufferedReader lines = new BufferedReader(new InputStreamReader(file, StandardCharsets.UTF_8))) {
            return lines.lines()
                    .filter(line -> !line.isEmpty() && !line.startsWith("#"))
                    .map(RedisDirectives::directive)
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Directive directive(String line) {
        String[] columns = COLUMNS.split(line, -1);
        boolean fixed = columns[2].startsWith(FIXED);
        String values = fixed ? columns[2].substring(FIXED.length()) : columns[2];
        List<String> names = List.of(columns[0].split(", ", -1));
        Directive.Builder builder = new Section("redis")
                .directive(kind(values), names.get(0), unquoted(columns[1]))
                .aliases(names.subList(1, names.size()).toArray(new String[0]))
                .effect(columns.length > 3 ? columns[3] : "");
        if (fixed) {
            builder.fixed();
        }
        Matcher range = RANGE.matcher(values);
        if (range.matches()) {
            String max = range.group(2);
            builder.range(Long.parseLong(range.group(1)), max == null ? Long.MAX_VALUE : Long.parseLong(max));
        }
        Matcher choices = CHOICES.matcher(values);
        if (choices.matches()) {
            builder.choices(unquoted(choices.group(1)).split(", ", -1));
        }
        return builder.doc("A directive of Redis.");
    }

    private static Kind kind(String values) {
        if (values.equals("yes or no")) {
            return Kind.YES_NO;
        }
        if (values.startsWith("numbers")) {
            return Kind.NUMBERS;
        }
        if (RANGE.matcher(values).matches()) {
            return values.startsWith("bytes") ? Kind.MEMORY : Kind.INTEGER;
        }
        if (values.startsWith("one of")) {
            return Kind.CHOICE;
        }
        return values.startsWith("some of") ? Kind.CHOICES : Kind.FOREIGN;
    }

    private static String unquoted(String word) {
        return word.equals("\"\"") ? "" : word;
    }
}
