package io.cairn.server.command;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;

/**
 * A key specification as in COMMAND INFO: which arguments of a command are keys, and how they are accessed.
 *
 * <ul>
 *   <li>{@link Find#RANGE}: every {@code step}-th argument from {@code begin} to {@code last}. A negative {@code last}
 *       counts from the end, so -1 is the last argument.
 *   <li>{@link Find#COUNT}: the number of keys is at {@code begin}, and the keys follow it.
 *   <li>{@link Find#KEYWORD}: one key, or all remaining arguments if {@code last} is -1, after {@code keyword}, which
 *       is searched for from {@code begin} on.
 *   <li>{@link Find#HALF}: the first half of the arguments after {@code keyword}.
 * </ul>
 *
 * <p>For the first two, {@code keyword} is empty.
 *
 * <p><i>Immutable.</i>
 */
public record KeySpec(Find find, String keyword, int begin, int last, int step, Set<Access> access, Options options) {
    /**
     * The options that may precede a keyword. Their values are never taken for the keyword.
     *
     * @param first index of the first option
     * @param valueCounts the number of values of each option that has any, by its name in lower case
     */
    public record Options(int first, Map<String, Integer> valueCounts) {
        private static final Options NONE = new Options(1, Map.of());

        private int valuesOf(byte[] arg) {
            for (Map.Entry<String, Integer> option : valueCounts.entrySet()) {
                if (is(arg, option.getKey())) {
                    return option.getValue();
                }
            }
            return 0;
        }
    }

    /** How the keys are found. */
    public enum Find {
        RANGE,
        COUNT,
        KEYWORD,
        HALF
    }

    /** How the keys are accessed, named as in COMMAND INFO. */
    public enum Access {
        RO,
        RW,
        OW,
        RM,
        ACCESS,
        UPDATE,
        INSERT,
        DELETE,
        NOT_KEY,
        INCOMPLETE,
        VARIABLE_FLAGS;

        /** The name in replies of COMMAND. */
        public String wireName() {
            return this == VARIABLE_FLAGS || this == NOT_KEY
                    ? name().toLowerCase(Locale.ROOT)
                    : compareTo(ACCESS) < 0 ? name() : name().toLowerCase(Locale.ROOT);
        }
    }

    /** Keys from {@code first} to {@code last} (negative: from the end) every {@code step} arguments. */
    public static KeySpec range(int first, int last, int step, Access... access) {
        return new KeySpec(Find.RANGE, "", first, last, step, set(access), Options.NONE);
    }

    /** One key at {@code index}. */
    public static KeySpec one(int index, Access... access) {
        return range(index, index, 1, access);
    }

    /** A key count at {@code index}, followed by the keys. */
    public static KeySpec count(int index, Access... access) {
        return new KeySpec(Find.COUNT, "", index, 0, 1, set(access), Options.NONE);
    }

    /** A key count at {@code index}, followed by key-value pairs. */
    public static KeySpec pairs(int index, Access... access) {
        return new KeySpec(Find.COUNT, "", index, 0, 2, set(access), Options.NONE);
    }

    /** The key after a keyword, which is searched for from {@code index} on. */
    public static KeySpec keyword(String word, int index, Access... access) {
        return new KeySpec(Find.KEYWORD, word, index, 0, 1, set(access), Options.NONE);
    }

    /** All arguments after a keyword that ends the options; {@code index} is only what COMMAND INFO reports. */
    public static KeySpec rest(String word, int index, Options options, Access... access) {
        return new KeySpec(Find.KEYWORD, word, index, -1, 1, set(access), options);
    }

    /** The first half of the arguments after a keyword, which is searched for from {@code index} on. */
    public static KeySpec half(String word, int index, Access... access) {
        return new KeySpec(Find.HALF, word, index, -1, 1, set(access), Options.NONE);
    }

    /** Whether the keys follow a keyword. */
    public boolean isKeyword() {
        return find == Find.KEYWORD || find == Find.HALF;
    }

    /** Whether all arguments after the keyword are keys. */
    public boolean isRest() {
        return find == Find.KEYWORD && last < 0;
    }

    /** The {@code limit} of COMMAND INFO: 1/N of the arguments after the keyword are keys; 0 if not applicable. */
    public int limit() {
        return find == Find.HALF ? 2 : 0;
    }

    private static Set<Access> set(Access... access) {
        return Set.copyOf(new TreeSet<>(List.of(access)));
    }

    /**
     * Adds the indices of the keys in {@code args} to {@code into}. A malformed call yields none, and the handler
     * rejects it. Every occurrence of a keyword yields keys, because only the handler knows which one applies.
     */
    public void collect(byte[][] args, List<Integer> into) {
        if (find == Find.RANGE) {
            int end = last < 0 ? args.length + last : last;
            for (int index = begin; index <= end && index < args.length; index += step) {
                into.add(index);
            }
            return;
        }
        if (isKeyword()) {
            for (int index = Math.max(begin, options.first());
                    index < args.length - 1;
                    index += 1 + options.valuesOf(args[index])) {
                if (is(args[index], keyword)) {
                    if (find == Find.HALF) {
                        addAll(into, index + 1, index + 1 + (args.length - 1 - index) / 2);
                        continue;
                    }
                    into.add(index + 1);
                    if (last < 0) {
                        IntStream.range(index + 2, args.length).forEach(into::add);
                        return;
                    }
                }
            }
            return;
        }
        if (begin >= args.length) {
            return;
        }
        long count = Numbers.parseLongOr(args[begin], 0);
        for (long index = begin + 1L; count > 0 && index < args.length; index += step, count--) {
            into.add((int) index);
        }
    }

    /** Whether the call has enough arguments for its key count. If not, the handler rejects it. */
    public boolean isCountRight(byte[][] args) {
        // The last key must be an argument.
        return find != Find.COUNT
                || (begin < args.length
                        && Numbers.parseLongOr(args[begin], 0) <= Math.floorDiv(args.length - begin - 2, step) + 1);
    }

    /**
     * The key indices as COMMAND GETKEYS reports them. There are none if the key count exceeds the arguments, and only
     * the first occurrence of a keyword applies.
     */
    public List<Integer> keyPositions(byte[][] args) {
        List<Integer> indices = new ArrayList<>();
        if (isCountRight(args)) {
            collect(args, indices);
        }
        if (indices.isEmpty() || !isKeyword() || isRest()) {
            return indices;
        }
        int first = indices.get(0);
        return indices.subList(0, find == Find.HALF ? (args.length - first) / 2 : 1);
    }

    private static void addAll(List<Integer> into, int from, int to) {
        for (int index = from; index < to; index++) {
            if (!into.contains(index)) {
                into.add(index);
            }
        }
    }

    private static boolean is(byte[] arg, String word) {
        return arg.length == word.length() && new String(arg, StandardCharsets.ISO_8859_1).equalsIgnoreCase(word);
    }

    /** Indices of all keys that the specs name in {@code args}. */
    public static List<Integer> keys(List<KeySpec> specs, byte[][] args) {
        List<Integer> indices = new ArrayList<>(args.length);
        for (KeySpec spec : specs) {
            spec.collect(args, indices);
        }
        return indices;
    }
}
