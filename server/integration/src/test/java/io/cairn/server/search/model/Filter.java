package io.cairn.server.search.model;

import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The text of a query, and a predicate with the same meaning. Both are generated together, so the model has no parser.
 *
 * <p><i>Immutable.</i>
 */
record Filter(String text, Predicate<Entity> matches) {
    static final Filter ALL = new Filter("*", entity -> true);

    private static final double EARTH_RADIUS_KM = 6372.8;
    private static final Pattern SEPARATORS = Pattern.compile("[ ,.-]+");

    /** Draws a query with up to {@code depth} levels of operators. */
    static Filter draw(Values values, int depth, int dialect) {
        int choice = values.random().nextInt(depth == 0 ? 9 : 18);
        if (choice >= 9) {
            Filter left = draw(values, depth - 1, dialect);
            if (choice < 11) {
                return new Filter("(-" + left.text + ")", left.matches.negate());
            }
            Filter right = draw(values, depth - 1, dialect);
            return choice < 15
                    ? left.and(right)
                    : new Filter("(" + left.text + " | " + right.text + ")", left.matches.or(right.matches));
        }
        Filter leaf = switch (choice) {
            case 0 -> word(values);
            case 1 -> values.random().nextBoolean() ? phrase(values) : close(values);
            case 2 -> pattern(values);
            case 3, 4 -> tags(values);
            case 5 -> code(values, dialect);
            case 6, 7 -> range(values);
            default -> circle(values);
        };
        return new Filter("(" + leaf.text + ")", leaf.matches);
    }

    Filter and(Filter other) {
        return new Filter("(" + text + " " + other.text + ")", matches.and(other.matches));
    }

    private static List<String> words(Entity entity, String field) {
        String text = entity.text(field);
        return text == null
                ? List.of()
                : Arrays.stream(SEPARATORS.split(lower(text)))
                        .filter(word -> !Values.STOP_WORDS.contains(word))
                        .toList();
    }

    private static String lower(Object text) {
        return text.toString().toLowerCase(Locale.ROOT);
    }

    private static String stem(String word) {
        return Values.STEMS.getOrDefault(word, word);
    }

    private static Filter word(Values values) {
        String word = values.any(Values.TITLE_WORDS);
        Predicate<Entity> inTitle = entity ->
                words(entity, "title").stream().anyMatch(other -> stem(other).equals(stem(word)));
        Predicate<Entity> inBody = entity -> words(entity, "body").contains(word);
        return values.any(List.of(
                new Filter("@title:" + word, inTitle),
                new Filter("@body:" + word.toUpperCase(Locale.ROOT), inBody),
                new Filter(word, inTitle.or(inBody))));
    }

    private static Filter phrase(Values values) {
        String field = values.any(List.of("title", "body"));
        List<String> phrase = List.of(values.any(Values.BODY_WORDS), values.any(Values.BODY_WORDS));
        return new Filter(
                "@" + field + ":\"" + String.join(" ", phrase) + "\"",
                entity -> Collections.indexOfSubList(words(entity, field), phrase) >= 0);
    }

    private static Filter close(Values values) {
        List<String> wanted = Stream.generate(() -> values.any(Values.BODY_WORDS))
                .distinct()
                .limit(2 + values.random().nextInt(2))
                .toList();
        int slop = values.random().nextInt(4);
        boolean isOrdered = values.random().nextBoolean();
        Pattern inOrder = Pattern.compile(" " + String.join(" (.* )?", wanted) + " ");
        return new Filter(
                "@body:(" + String.join(" ", wanted) + ")=>{$slop: " + slop + "; $inorder: " + isOrdered + "}",
                entity -> {
                    List<String> words = words(entity, "body");
                    return IntStream.range(0, words.size())
                            .mapToObj(from -> words.subList(from, Math.min(words.size(), from + wanted.size() + slop)))
                            .anyMatch(window -> window.containsAll(wanted)
                                    && (!isOrdered
                                            || inOrder.matcher(" " + String.join(" ", window) + " ")
                                                    .find()));
                });
    }

    private static Filter pattern(Values values) {
        String field = values.any(List.of("title", "body"));
        String pattern =
                values.any(List.of("wal*", "ru*", "re*", "éc*", "*ing", "*ed", "*al*", "%red%", "%walk%", "%cast%"));
        String regex = pattern.replace("*", ".*");
        Predicate<String> fits = pattern.startsWith("%")
                ? word -> differsByOneEdit(word, pattern.replace("%", ""))
                : word -> word.matches(regex);
        List<String> fitting = Values.TITLE_WORDS.stream().filter(fits).toList();
        return new Filter("@" + field + ":" + pattern, entity -> !Collections.disjoint(words(entity, field), fitting));
    }

    private static boolean differsByOneEdit(String one, String other) {
        return IntStream.rangeClosed(0, other.length())
                .anyMatch(at -> one.matches(other.substring(0, at) + ".?" + other.substring(at))
                        || (at < other.length()
                                && one.matches(other.substring(0, at) + ".?" + other.substring(at + 1))));
    }

    private static Filter tags(Values values) {
        if (values.random().nextInt(5) == 0) {
            return new Filter(
                    "@tags:{ne*}",
                    entity -> entity.list("tags").stream()
                            .anyMatch(tag -> lower(tag).startsWith("ne")));
        }
        List<String> tags = List.of(values.any(Values.TAGS), values.any(Values.TAGS))
                .subList(0, 1 + values.random().nextInt(2));
        String text = String.join(
                " | ",
                tags.stream()
                        .map(tag -> tag.toUpperCase(Locale.ROOT).replaceAll("[ -]", "\\\\$0"))
                        .toList());
        return new Filter("@tags:{" + text + "}", entity -> !Collections.disjoint(entity.list("tags"), tags));
    }

    private static Filter code(Values values, int dialect) {
        String code = values.any(Values.CODES);
        return dialect > 1 && values.random().nextInt(3) == 0
                ? new Filter("ismissing(@code)", entity -> entity.text("code") == null)
                : new Filter("@code:{" + code + "}", entity -> code.equals(entity.text("code")));
    }

    private static Filter range(Values values) {
        double start = values.price();
        double min = values.random().nextInt(8) == 0 ? Double.NEGATIVE_INFINITY : start;
        double max = values.random().nextInt(8) == 0
                ? Double.POSITIVE_INFINITY
                : start + values.random().nextInt(12);
        boolean excludesMin = values.random().nextBoolean();
        boolean excludesMax = values.random().nextBoolean();
        Predicate<Double> contains =
                number -> (excludesMin ? number > min : number >= min) && (excludesMax ? number < max : number <= max);
        String range = "[" + bound(min, excludesMin) + " " + bound(max, excludesMax) + "]";
        return values.random().nextBoolean()
                ? new Filter("@price:" + range, entity -> entity.price() != null && contains.test(entity.price()))
                : new Filter(
                        "@sizes:" + range,
                        entity -> entity.list("sizes").stream()
                                .anyMatch(size -> contains.test(((Number) size).doubleValue())));
    }

    private static String bound(double value, boolean isExcluded) {
        return Double.isInfinite(value)
                ? (value < 0 ? "-inf" : "+inf")
                : (isExcluded ? "(" : "") + Entity.number(value);
    }

    /** No distance between two places is within a percent of one of these radii. */
    private static Filter circle(Values values) {
        String centre = values.any(Values.PLACES);
        int km = values.any(List.of(1, 5, 100, 1000, 1500, 7500));
        String radius = values.random().nextBoolean() ? km + " km" : km * 1000 + " m";
        return new Filter(
                "@place:[" + centre.replace(',', ' ') + " " + radius + "]",
                entity -> entity.text("place") != null && kilometres(centre, entity.text("place")) <= km);
    }

    private static double kilometres(String one, String other) {
        double[] a = radians(one);
        double[] b = radians(other);
        double cosine = Math.sin(a[1]) * Math.sin(b[1]) + Math.cos(a[1]) * Math.cos(b[1]) * Math.cos(a[0] - b[0]);
        return EARTH_RADIUS_KM * Math.acos(Math.min(1, cosine));
    }

    private static double[] radians(String place) {
        return Arrays.stream(place.split(","))
                .mapToDouble(Double::parseDouble)
                .map(Math::toRadians)
                .toArray();
    }
}
