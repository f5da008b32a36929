package io.cairn.server.config;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The declaration of a directive: its name, its valid values, whether it can be changed at run time, and its
 * description. Parsing, CONFIG and {@code conf/cairn.conf} are derived from it.
 *
 * <p>A value is stored as CONFIG GET returns it: {@code yes} or {@code no}, decimal numbers, and bytes for memory
 * sizes.
 *
 * <p><i>Immutable.</i>
 *
 * @param aliases other names of the directive
 * @param secret whether the value is shown only to clients that ask for it by name
 * @param shared whether {@code group-share-settings} passes a change on to the other members of a group
 * @param effect how the directive behaves differently from Redis; empty if it is fully supported
 */
public record Directive(
        String name,
        List<String> aliases,
        Kind kind,
        String defaultValue,
        long min,
        long max,
        List<String> choices,
        boolean mutable,
        boolean secret,
        boolean shared,
        String section,
        String doc,
        String effect) {
    /** The type of a directive's value. */
    public enum Kind {
        YES_NO,
        INTEGER,
        /** A decimal number above 0 and below 1. */
        PROBABILITY,
        /** Bytes, with units: {@code 100mb} is 1024-based, {@code 100m} 1000-based. */
        MEMORY,
        /** A memory size or a percentage. */
        MEMORY_SHARE,
        /** One argument, which may be empty. */
        TEXT,
        /** A host name, which may be empty. */
        HOSTNAME,
        /** A node's address, which may be empty. It must fit into cluster bus messages and {@code nodes.conf}. */
        NODE_ADDRESS,
        /** The name of a file in {@code dir}. Clients must not be able to choose the directory. */
        FILE_NAME,
        CHOICE,
        /** One or more of the choices. */
        CHOICES,
        /** Any number of arguments. */
        WORDS,
        /** As many integers as the default has. */
        NUMBERS,
        /** Any number of percentiles from 0 to 100, rounded to six decimals. */
        PERCENTILES,
        /** {@code host port}; {@code no one} for none. */
        PRIMARY,
        /** {@code seconds changes} pairs. Further lines add pairs, and an empty string clears them. */
        SAVE_POINTS,
        /** Letters of {@link EventClasses}, normalised. */
        EVENTS,
        /** {@code class hard soft seconds}. Each group of four arguments changes one class. */
        OUTPUT_LIMITS,
        /** The arguments of an ignored directive. If there are {@code choices}, only those are accepted. */
        FOREIGN
    }

    private static final int MAX_HOSTNAME_LENGTH = 255;
    private static final int MAX_ADDRESS_LENGTH = 45;
    private static final int MAX_PORT = 65_535;
    private static final Pattern OWN_FILE = Pattern.compile(
            "CURRENT|LOCK|KNOWN-FILES|EVICTION|MAXDISK|PEERS|INCOMPLETE-REPLICAS|group-settings|cut-off|checkpoints|(gen|temp)-.*");
    private static final Pattern DECIMAL = Pattern.compile("[+-]?(\\d{1,40}(\\.\\d*)?|\\.\\d+)([eE][+-]?\\d{1,2})?");
    private static final List<String> CLIENT_CLASSES = List.of("normal", "slave", "pubsub");

    /**
     * A section of the documentation, which declares its directives in order.
     *
     * <p><i>Confined to the thread that loads the class with the declarations.</i>
     */
    static final class Section {
        private final String name;
        private final List<Directive> directives = new ArrayList<>();

        Section(String name) {
            this.name = name;
        }

        /** Starts a declaration, which {@link Builder#doc} completes. */
        Builder directive(Kind kind, String directiveName, String defaultValue) {
            return new Builder(this, kind, directiveName, defaultValue);
        }

        List<Directive> directives() {
            return directives;
        }
    }

    /** The name identifies a directive. A record's own comparison would take 30 ms to link at each start. */
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Directive directive && name.equals(directive.name);
    }

    @Override
    public int hashCode() {
        return name.hashCode();
    }

    /**
     * Parses arguments into a value.
     *
     * @param current the previous value, for directives that accumulate
     */
    String parse(List<String> words, String current) {
        // U+FFFD is what decoding leaves of invalid bytes. No client could log in with such a password.
        if (words.stream().anyMatch(word -> word.indexOf('\uFFFD') >= 0)) {
            throw new ConfigException("the value is not in UTF-8");
        }
        return switch (kind) {
            case WORDS -> {
                if (words.stream().anyMatch(word -> word.startsWith("#"))) {
                    throw new ConfigException("wrong number of arguments");
                }
                yield String.join(" ", words);
            }
            case PRIMARY -> primary(words);
            case CHOICES -> {
                List<String> flat = flat(words);
                if (flat.isEmpty()) {
                    throw notAmongChoices();
                }
                List<String> chosen = flat.stream().map(this::choice).distinct().toList();
                if (chosen.containsAll(List.of("save", "nosave"))) {
                    throw new ConfigException("shutdown options SAVE and NOSAVE can't be used simultaneously");
                }
                yield chosen.size() == 1
                        ? chosen.get(0)
                        : String.join(
                                " ",
                                choices.stream()
                                        .filter(chosen::contains)
                                        .filter(word -> !word.equals("default"))
                                        .toList());
            }
            case NUMBERS -> numbers(flat(words));
            case PERCENTILES ->
                String.join(" ", flat(words).stream().map(this::percentile).toList());
            case FOREIGN -> foreign(String.join(" ", words));
            case SAVE_POINTS -> savePoints(words, current);
            case OUTPUT_LIMITS -> outputLimits(words, current);
            default -> {
                if (words.size() != 1) {
                    throw new ConfigException("wrong number of arguments");
                }
                yield parseOne(words.get(0));
            }
        };
    }

    private static String primary(List<String> words) {
        List<String> flat = flat(words);
        String value = String.join(" ", flat);
        if (flat.isEmpty() || value.equalsIgnoreCase("no one")) {
            return "";
        }
        if (flat.size() != 2) {
            throw new ConfigException("wrong number of arguments: host and port are needed");
        }
        if (!flat.get(1).matches("\\d{1,5}") || Integer.parseInt(flat.get(1)) > MAX_PORT) {
            throw new ConfigException("Invalid master port");
        }
        return value;
    }

    private String numbers(List<String> words) {
        if (words.size() != defaultValue.split(" ").length) {
            throw new ConfigException("wrong number of arguments");
        }
        List<String> numbers = new ArrayList<>();
        for (String word : words) {
            if (!word.matches("[+-]?\\d{1,9}") || Integer.parseInt(word) < min || Integer.parseInt(word) > max) {
                throw new ConfigException(
                        "Invalid " + name + ", elements must be between " + min + " and " + max + ".");
            }
            numbers.add(Integer.toString(Integer.parseInt(word)));
        }
        return String.join(" ", numbers);
    }

    private String percentile(String word) {
        if (!DECIMAL.matcher(word).matches()) {
            throw new ConfigException("Invalid " + name + " parameters");
        }
        BigDecimal percent = new BigDecimal(word);
        if (percent.signum() < 0 || percent.compareTo(BigDecimal.valueOf(100)) > 0) {
            throw new ConfigException(name + " parameters should sit between [0.0,100.0]");
        }
        return percent.setScale(6, RoundingMode.HALF_EVEN).stripTrailingZeros().toPlainString();
    }

    private String foreign(String value) {
        if (!choices.isEmpty() && !choices.contains(value.toLowerCase(Locale.ROOT))) {
            throw new ConfigException(effect);
        }
        return value;
    }

    /** Formats a value as CONFIG GET returns it. */
    String shown(String value) {
        return kind == Kind.EVENTS ? EventClasses.parse(value).shown() : value;
    }

    private String parseOne(String word) {
        return switch (kind) {
            case YES_NO -> {
                String lower = word.toLowerCase(Locale.ROOT);
                if (!lower.equals("yes") && !lower.equals("no")) {
                    throw new ConfigException("argument must be 'yes' or 'no'");
                }
                yield lower;
            }
            case INTEGER -> Long.toString(inRange(integer(word)));
            case MEMORY ->
                Long.toString(inRange(min < 0 && word.startsWith("-") ? integer(word) : MemorySize.parse(word)));
            case MEMORY_SHARE -> share(word);
            case PROBABILITY -> probability(word);
            case EVENTS -> EventClasses.parse(word).letters();
            case FILE_NAME -> {
                if (word.indexOf('/') >= 0 || word.indexOf('\\') >= 0) {
                    throw new ConfigException(name + " can't be a path, just a filename");
                }
                if (OWN_FILE.matcher(word).matches()) {
                    throw new ConfigException(
                            name + " can't be " + word + ", which is reserved for the server's own files");
                }
                yield word;
            }
            case HOSTNAME -> {
                if (word.length() > MAX_HOSTNAME_LENGTH) {
                    throw new ConfigException(
                            "Hostnames must be less than " + (MAX_HOSTNAME_LENGTH + 1) + " characters");
                }
                if (!word.matches("[0-9A-Za-z.-]*")) {
                    throw new ConfigException("Hostnames may only contain alphanumeric characters, hyphens or dots");
                }
                yield word;
            }
            case NODE_ADDRESS -> {
                if (word.length() > MAX_ADDRESS_LENGTH) {
                    throw new ConfigException(name + " is too long");
                }
                if (!word.matches("[0-9A-Za-z.:%_-]*")) {
                    throw new ConfigException(name + " contains invalid character");
                }
                yield word;
            }
            case CHOICE -> choice(word);
            default -> word;
        };
    }

    private static String probability(String word) {
        double value = DECIMAL.matcher(word).matches() ? Double.parseDouble(word) : 0;
        if (value <= 0 || value >= 1) {
            throw new ConfigException("argument must be a number above 0 and below 1");
        }
        return BigDecimal.valueOf(value).stripTrailingZeros().toPlainString();
    }

    private String share(String word) {
        if (word.matches("\\d{1,9}%")) {
            int percent = Integer.parseInt(word.substring(0, word.length() - 1));
            if (percent > 100) {
                throw new ConfigException("percentage argument must be less or equal to 100");
            }
            return percent == 0 ? "0" : percent + "%";
        }
        try {
            return Long.toString(inRange(MemorySize.parse(word)));
        } catch (ConfigException e) {
            throw new ConfigException("argument must be a memory or percent value");
        }
    }

    private String choice(String word) {
        return choices.stream().filter(word::equalsIgnoreCase).findFirst().orElseThrow(this::notAmongChoices);
    }

    private ConfigException notAmongChoices() {
        return new ConfigException("argument(s) must be one of the following: " + String.join(", ", choices));
    }

    private long inRange(long value) {
        boolean zeroDisables = min > 0 && defaultValue.equals("0");
        if ((value < min || value > max) && !(zeroDisables && value == 0)) {
            throw new ConfigException("argument must be " + (zeroDisables ? "0 or " : "") + "between " + min + " and "
                    + max + " inclusive");
        }
        return value;
    }

    private static long integer(String word) {
        try {
            return Long.parseLong(word);
        } catch (NumberFormatException e) {
            throw new ConfigException("argument couldn't be parsed into an integer");
        }
    }

    private static String savePoints(List<String> words, String current) {
        List<String> flat = flat(words);
        if (flat.isEmpty()) {
            return "";
        }
        if (flat.size() % 2 != 0) {
            throw new ConfigException("Invalid save parameters");
        }
        for (int i = 0; i < flat.size(); i += 2) {
            try {
                if (Long.parseLong(flat.get(i)) >= 1 && Long.parseLong(flat.get(i + 1)) >= 0) {
                    continue;
                }
                throw new ConfigException("Invalid save parameters");
            } catch (NumberFormatException e) {
                throw new ConfigException("Invalid save parameters");
            }
        }
        String added = String.join(
                " ",
                flat.stream().map(word -> Long.toString(Long.parseLong(word))).toList());
        return current.isEmpty() ? added : current + " " + added;
    }

    private static String outputLimits(List<String> words, String current) {
        List<String> flat = flat(words);
        if (flat.size() % 4 != 0) {
            throw new ConfigException("Wrong number of arguments in buffer limit configuration.");
        }
        List<String> merged = new ArrayList<>(flat(List.of(current)));
        for (int i = 0; i < flat.size(); i += 4) {
            String type = flat.get(i).toLowerCase(Locale.ROOT);
            int at = CLIENT_CLASSES.indexOf(type.equals("replica") ? "slave" : type) * 4;
            if (at < 0) {
                throw new ConfigException("Invalid client class specified in buffer limit configuration.");
            }
            try {
                merged.set(at + 1, Long.toString(MemorySize.parse(flat.get(i + 1))));
                merged.set(at + 2, Long.toString(MemorySize.parse(flat.get(i + 2))));
                long seconds = integer(flat.get(i + 3));
                if (seconds < 0) {
                    throw new ConfigException("negative duration");
                }
                merged.set(at + 3, Long.toString(seconds));
            } catch (ConfigException e) {
                throw new ConfigException("Error in hard, soft or soft_seconds setting in buffer limit configuration.");
            }
        }
        return String.join(" ", merged);
    }

    private static List<String> flat(List<String> words) {
        List<String> flat = new ArrayList<>();
        for (String word : words) {
            for (String part : word.split(" ")) {
                if (!part.isEmpty()) {
                    flat.add(part);
                }
            }
        }
        return flat;
    }

    /** Whether further lines of the file add to the value instead of replacing it. */
    public boolean accumulates() {
        return kind == Kind.SAVE_POINTS || kind == Kind.OUTPUT_LIMITS;
    }

    /** Formats a value as the arguments of configuration lines, one element per line. */
    List<String> lines(String value) {
        if (kind == Kind.SAVE_POINTS || kind == Kind.OUTPUT_LIMITS) {
            List<String> flat = flat(List.of(value));
            int group = kind == Kind.SAVE_POINTS ? 2 : 4;
            List<String> lines = new ArrayList<>();
            for (int i = 0; i + group <= flat.size(); i += group) {
                lines.add(String.join(" ", flat.subList(i, i + group)));
            }
            return lines.isEmpty() ? List.of("\"\"") : lines;
        }
        if (kind == Kind.WORDS
                || kind == Kind.CHOICES
                || kind == Kind.NUMBERS
                || kind == Kind.PERCENTILES
                || kind == Kind.PRIMARY
                || kind == Kind.FOREIGN) {
            boolean arePlain =
                    List.of(value.split(" ", -1)).stream().allMatch(word -> isPlain(word) && !word.startsWith("#"));
            return List.of(arePlain ? value : quoted(value));
        }
        boolean isMemory = kind == Kind.MEMORY || (kind == Kind.MEMORY_SHARE && !value.endsWith("%"));
        return List.of(isMemory ? memory(Long.parseLong(value)) : quoted(value));
    }

    /** A memory size with the largest unit that divides it. */
    static String memory(long bytes) {
        if (bytes > 0 && bytes % (1L << 30) == 0) {
            return (bytes >> 30) + "gb";
        }
        if (bytes > 0 && bytes % (1L << 20) == 0) {
            return (bytes >> 20) + "mb";
        }
        if (bytes > 0 && bytes % (1L << 10) == 0) {
            return (bytes >> 10) + "kb";
        }
        return Long.toString(bytes);
    }

    /** Whether an argument can be written without quotes. */
    private static boolean isPlain(String word) {
        return !word.isEmpty() && word.chars().allMatch(c -> c > ' ' && c < 0x7F && c != '"' && c != '\'');
    }

    private static String quoted(String value) {
        if (isPlain(value)) {
            return value;
        }
        StringBuilder text = new StringBuilder("\"");
        for (int i = 0; i < value.length(); i++) {
            char c = value.charAt(i);
            switch (c) {
                case '"', '\\' -> text.append('\\').append(c);
                case '\n' -> text.append("\\n");
                case '\r' -> text.append("\\r");
                case '\t' -> text.append("\\t");
                default -> text.append(c);
            }
        }
        return text.append('"').toString();
    }

    /** Builds a declaration. */
    static final class Builder {
        private final Section section;
        private final Kind kind;
        private final String name;
        private final String defaultValue;
        private List<String> aliases = List.of();
        private List<String> choices = List.of();
        private long min;
        private long max = Long.MAX_VALUE;
        private boolean mutable = true;
        private boolean secret;
        private boolean shared;
        private String effect = "";

        private Builder(Section section, Kind kind, String name, String defaultValue) {
            this.section = section;
            this.kind = kind;
            this.name = name;
            this.defaultValue = defaultValue;
        }

        Builder aliases(String... names) {
            aliases = List.of(names);
            return this;
        }

        Builder choices(String... values) {
            choices = List.of(values);
            return this;
        }

        Builder range(long from, long to) {
            min = from;
            max = to;
            return this;
        }

        Builder fixed() {
            mutable = false;
            return this;
        }

        Builder secret() {
            secret = true;
            return this;
        }

        /** Only for a directive that is no secret, and whose value does not depend on the node or its machine. */
        Builder shared() {
            shared = true;
            return this;
        }

        Builder effect(String text) {
            effect = text;
            return this;
        }

        /** Sets the description and declares the directive. */
        Directive doc(String text) {
            Directive directive = new Directive(
                    name,
                    aliases,
                    kind,
                    defaultValue,
                    min,
                    max,
                    choices,
                    mutable,
                    secret,
                    shared,
                    section.name,
                    text,
                    effect);
            section.directives.add(directive);
            return directive;
        }
    }

    /** Describes the valid values for the documentation; null if there is no such description. */
    public @Nullable String range() {
        return switch (kind) {
            case YES_NO -> "yes, no";
            case PROBABILITY -> "above 0 and below 1";
            case CHOICE -> String.join(", ", choices);
            case INTEGER -> max == Long.MAX_VALUE ? min + " or more" : min + " to " + max;
            case MEMORY -> "bytes, kb, mb, gb";
            case MEMORY_SHARE -> "bytes, kb, mb, gb, %";
            default -> null;
        };
    }
}
