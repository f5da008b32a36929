package io.cairn.server.heap;

import static org.junit.jupiter.api.Assertions.assertFalse;

import io.cairn.engine.keyspace.batch.HeapReservation;
import io.cairn.platform.heap.HeapLimit;
import io.cairn.server.differential.RemoteSubject;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A content whose elements would take three times the {@linkplain #HEAP_MEGABYTES heap}. Commands refer to it with these
 * placeholders:
 *
 * <pre>
 *   {30%}             that share of the number of elements
 *   {fit}, {fit/2}    the number of elements that nearly fill the heap budget of clients, or a part of it
 *   {i}, {even}       a counter; the counter if it is even, and otherwise 1
 *   &lt;30%&gt;, &lt;7&gt;, &lt;i&gt;   the element with such a number
 *   {numbers}, {ids}  12,000 arguments: the first numbers, or the first stream IDs
 *   {neighbours}      1,000 pairs of the score 0 and an element, which ascend between &lt;50%&gt; and the next element
 *   {payload}         a serialized string
 * </pre>
 *
 * <p><i>Immutable.</i>
 */
record LargeDataset(LargeContent content, Shape shape) {
    static final int HEAP_MEGABYTES = Integer.getInteger("cairn.forms.heap", 40);

    /** The length of the elements, and whether they differ only at their end instead of their start. */
    record Shape(String name, int bytes, boolean hasCommonPrefix) {
        static final Shape SHORT = new Shape("short", 16, false);
        static final Shape LONG = new Shape("long", 4096, false);

        /** The common prefix is longer than the part of an element that the key of a row holds. */
        static final Shape PREFIXED = new Shape("prefixed", 4096, true);

        /** Such an element needs a reservation by itself. */
        static final Shape HUGE = new Shape("long", 256 << 10, false);
    }

    private static final long HEAP_BYTES = (long) HEAP_MEGABYTES << 20;
    private static final int ELEMENTS = Integer.getInteger("cairn.forms.elements", 0);
    private static final Pattern NUMBER = Pattern.compile("[{<](\\d+%?|fit(?:/\\d)?|i|even)[}>]");
    private static final int ARGUMENTS = 12_000;
    private static final int NEIGHBOURS = 1000;
    private static final int REPETITIONS = 9_000;
    private static final int PIPELINE = 500;
    private static final String PAYLOAD = "\0\1x\t\0\0\0\0\0\0\0\0\0";

    /** The number of elements. Every percentage of it is even. */
    int size() {
        return ((ELEMENTS > 0 ? ELEMENTS : elementsIn(3 * HEAP_BYTES)) + 199) / 200 * 200;
    }

    private int elementsIn(long bytes) {
        return (int) (bytes / (shape.bytes() + HeapReservation.CHUNK_BYTES));
    }

    /** Elements are numbers, so that SORT accepts them, and their byte order is their numeric order. */
    private String element(long number) {
        String digits = (10_000_000 + number) + ".";
        String zeroes = "0".repeat(shape.bytes() - digits.length());
        return shape.hasCommonPrefix() ? zeroes + digits : digits + zeroes;
    }

    void load(RemoteSubject server) {
        succeed(server, commands(content.first));
        forEachElement(server, content.perElement, content.afterSome);
    }

    /** Sends commands for each element, and further ones after every few hundred elements. */
    void forEachElement(RemoteSubject server, String each, String afterSome) {
        for (int from = 0; from < size(); from += PIPELINE) {
            succeed(server, commands(each, from, Math.min(size(), from + PIPELINE)));
            succeed(server, commands(afterSome));
        }
    }

    private static void succeed(RemoteSubject server, List<String[]> commands) {
        server.pipeline(commands).forEach(reply -> assertFalse(FormReplies.isError(reply), reply::toString));
    }

    List<String[]> commands(CommandForm form) {
        return commands(form.text(), 1, form.is(CommandForm.Mark.REPEATED) ? REPETITIONS : 2);
    }

    List<String[]> commands(String text) {
        return text.isEmpty() ? List.of() : commands(text, 0, 1);
    }

    private List<String[]> commands(String text, int from, int to) {
        List<String[]> templates = Stream.of(text.split(" ; "))
                .map(command -> withArguments(withArguments(command, "{numbers}", ""), "{ids}", "-1"))
                .map(LargeDataset::withNeighbours)
                .map(command -> command.replace("{payload}", PAYLOAD).split(" "))
                .toList();
        List<String[]> commands = new ArrayList<>();
        for (int counter = from; counter < to; counter++) {
            for (String[] template : templates) {
                String[] words = new String[template.length];
                for (int i = 0; i < words.length; i++) {
                    words[i] = expand(template[i], counter);
                }
                commands.add(words);
            }
        }
        return commands;
    }

    private static String withArguments(String command, String placeholder, String suffix) {
        return command.contains(placeholder)
                ? command.replace(
                        placeholder,
                        IntStream.range(0, ARGUMENTS).mapToObj(i -> i + suffix).collect(Collectors.joining(" ")))
                : command;
    }

    private static String withNeighbours(String command) {
        return command.contains("{neighbours}")
                ? command.replace(
                        "{neighbours}",
                        IntStream.range(NEIGHBOURS, 2 * NEIGHBOURS)
                                .mapToObj(i -> "0 <50%>" + i)
                                .collect(Collectors.joining(" ")))
                : command;
    }

    private String expand(String word, int counter) {
        if (word.indexOf('<') < 0 && word.indexOf('{') < 0) {
            return word;
        }
        StringBuilder expanded = new StringBuilder();
        int start = 0;
        for (var match = NUMBER.matcher(word); match.find(); start = match.end()) {
            long number = number(match.group(1), counter);
            expanded.append(word.substring(start, match.start()));
            expanded.append(word.charAt(match.start()) == '<' ? element(number) : Long.toString(number));
        }
        return expanded.append(word, start, word.length()).toString();
    }

    private long number(String name, int counter) {
        if (name.startsWith("fit")) {
            int fit = elementsIn(HeapLimit.CLIENTS.bytes(HEAP_BYTES) * 85 / 100);
            return name.equals("fit") ? fit : fit / Integer.parseInt(name.substring("fit/".length()));
        }
        return switch (name) {
            case "i" -> counter;
            case "even" -> counter % 2 == 0 ? counter : 1;
            default -> name.endsWith("%") ? size() * Long.parseLong(name.replace("%", "")) / 100 : Long.parseLong(name);
        };
    }

    @Override
    public String toString() {
        return content + " " + shape.name();
    }
}
