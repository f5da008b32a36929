package io.cairn.bench.commands;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.StringJoiner;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Generates the commands of successive requests from a text, in which {@code ;} separates commands and a space
 * separates arguments. The same text always gives the same sequence.
 *
 * <pre>
 *   ((N words))     the words N times
 *   {NUMBER}        operands joined by + * / %, and evaluated from left to right:
 *                   an integer; rN, random below N; x, random but fixed within a request;
 *                   i, the request's number; j, the repetition; n, the repetition counted over all requests
 *   {KIND:NUMBER}   text or bytes of that length, a JSON document with that many items,
 *                   or the job of 500 bytes, time-based id or bit operator with that number
 *   {place}         a longitude and a latitude
 *   {sha:NAME}      the digest of a script
 * </pre>
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class RequestText {
    private static final Pattern PLACEHOLDER = Pattern.compile("\\(\\((\\d+) (.*?)\\)\\)|\\{(?:(\\w+):)?([\\w+*/%]+)}");
    private static final Pattern LAST_OPERATION = Pattern.compile("(.*)([+*/%])(\\w+)");
    private static final String TEXT = HexFormat.of().formatHex(bytes(new SplittableRandom(1), 1 << 20));
    private static final List<String> OPERATORS = List.of("AND", "OR", "XOR");
    private static final int JOB_BYTES = 500;
    private static final long FIRST_ID = 113_000_000_000_000_000L;

    private final Map<String, String> digests;
    private final SplittableRandom random;
    private final Supplier<String> generator;
    private long request = -1;
    private long drawn;
    private long repetition;
    private long repetitions;

    RequestText(String text, Map<String, String> digests) {
        this.digests = digests;
        this.random = new SplittableRandom(text.hashCode());
        this.generator = compile(text);
    }

    /** Returns the commands of the next requests, with one character per byte. */
    List<String[]> next(int requests) {
        List<String[]> commands = new ArrayList<>();
        for (int i = 0; i < requests; i++) {
            request++;
            drawn = random.nextLong(Long.MAX_VALUE);
            for (String command : generator.get().split(";", -1)) {
                if (!command.isBlank()) {
                    commands.add(command.stripLeading().split(" ", -1));
                }
            }
        }
        return commands;
    }

    private Supplier<String> compile(String text) {
        Matcher found = PLACEHOLDER.matcher(text);
        if (!found.find()) {
            return () -> text;
        }
        String before = text.substring(0, found.start());
        Supplier<String> part = found.group(1) == null
                ? value(Objects.requireNonNullElse(found.group(3), ""), found.group(4))
                : repeated(Integer.parseInt(found.group(1)), compile(found.group(2)));
        Supplier<String> after = compile(text.substring(found.end()));
        return () -> before + part.get() + after.get();
    }

    private Supplier<String> repeated(int times, Supplier<String> words) {
        return () -> {
            StringJoiner all = new StringJoiner(" ");
            repetitions = times;
            for (repetition = 0; repetition < times; repetition++) {
                all.add(words.get());
            }
            return all.toString();
        };
    }

    private Supplier<String> value(String kind, String argument) {
        if (kind.equals("sha")) {
            return () -> Objects.requireNonNull(digests.get(argument), argument);
        }
        if (argument.equals("place")) {
            return () ->
                    random.nextInt(13_000_000, 14_000_000) / 1e6 + " " + random.nextInt(52_000_000, 53_000_000) / 1e6;
        }
        LongSupplier number = number(argument);
        return switch (kind) {
            case "" -> () -> Long.toString(number.getAsLong());
            case "text" -> () -> text((int) number.getAsLong());
            case "bytes" ->
                () -> new String(bytes(random, (int) number.getAsLong()), StandardCharsets.ISO_8859_1)
                        .replaceAll("[ ;]", "_");
            case "document" -> () -> document(number.getAsLong());
            case "job" -> () -> job(number.getAsLong());
            case "id" -> () -> Long.toString(FIRST_ID + 64 * number.getAsLong());
            case "operator" -> () -> OPERATORS.get((int) (number.getAsLong() % OPERATORS.size()));
            default -> throw new IllegalArgumentException("unknown kind of placeholder: " + kind);
        };
    }

    private LongSupplier number(String expression) {
        Matcher operation = LAST_OPERATION.matcher(expression);
        if (!operation.matches()) {
            return operand(expression);
        }
        LongSupplier left = number(operation.group(1));
        LongSupplier right = operand(operation.group(3));
        return switch (operation.group(2)) {
            case "+" -> () -> left.getAsLong() + right.getAsLong();
            case "*" -> () -> left.getAsLong() * right.getAsLong();
            case "/" -> () -> left.getAsLong() / right.getAsLong();
            default -> () -> left.getAsLong() % right.getAsLong();
        };
    }

    private LongSupplier operand(String name) {
        return switch (name) {
            case "i" -> () -> request;
            case "j" -> () -> repetition;
            case "n" -> () -> request * repetitions + repetition;
            case "x" -> () -> drawn;
            default -> {
                long constant = Long.parseLong(name.replace("r", ""));
                yield name.startsWith("r") ? () -> random.nextLong(constant) : () -> constant;
            }
        };
    }

    private String text(int length) {
        int at = random.nextInt(TEXT.length() - length);
        return TEXT.substring(at, at + length);
    }

    private static String job(long number) {
        String name = String.format(Locale.ROOT, "%08d", number);
        int at = (int) (number * 97 % (TEXT.length() - JOB_BYTES));
        return name + TEXT.substring(at, at + JOB_BYTES - name.length());
    }

    private String document(long items) {
        StringJoiner all = new StringJoiner(",", "[", "]");
        for (long i = 0; i < items; i++) {
            all.add("{\"id\":" + i + ",\"name\":\"" + text(20) + "\",\"price\":" + i + ".25,\"tags\":[\"a\",\"b\"]}");
        }
        return all.toString();
    }

    private static byte[] bytes(SplittableRandom random, int length) {
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        return bytes;
    }
}
