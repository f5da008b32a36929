package io.cairn.server.heap;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A line of {@code command-forms.txt}: one or more commands, and what is expected of them.
 *
 * <p><i>Immutable.</i>
 *
 * @param text the commands, separated by semicolons, with the placeholders of {@link LargeDataset}
 */
record CommandForm(Set<LargeContent> contents, Set<Mark> marks, String text) {
    /** The first three are the limits that the manual documents. A form without any of them must succeed everywhere. */
    enum Mark {
        /** The reply, or the result of BITOP, must fit into the heap. A primary may refuse the form, but a replica must apply it. */
        REPLY,
        /** The working set must fit into the heap. A primary may refuse the form, and a replica may stop at it. */
        WORK,
        /** Like {@link #WORK}, for a form that is logged as an argument or a command for each element. */
        LOG,
        /** The form needs an unchanged dataset, and leaves it unfit for other forms. */
        FRESH,
        /** The reply depends on chance, the clock or the implementation, so only its type is compared. */
        VARIES,
        /** The correct reply is an error. */
        FAILS,
        /** Redis cannot run the form, so the reference is Cairn with a large heap. */
        CAIRN,
        /** The form is sent many times, with a counter for {@code {i}}. The reference gets one transaction. */
        REPEATED,
        /** The form is slow or removes many elements, so a script's loop runs it only twice, like one with a limit. */
        BULK,
        /** The form runs only in a script's loop, and that runs it many times, whatever its other marks. */
        LOOP
    }

    static List<CommandForm> all() throws IOException {
        List<CommandForm> forms = new ArrayList<>();
        Set<LargeContent> contents = Set.of();
        try (InputStream in = Objects.requireNonNull(CommandForm.class.getResourceAsStream("command-forms.txt"))) {
            for (String line : new String(in.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .toList()) {
                if (line.startsWith("[")) {
                    contents = constants(line, LargeContent::valueOf);
                } else if (!line.isEmpty() && !line.startsWith("#")) {
                    String[] columns = line.split("\\| ", 2);
                    forms.add(new CommandForm(contents, constants(columns[0], Mark::valueOf), columns[1]));
                }
            }
        }
        return forms;
    }

    private static <T> Set<T> constants(String words, Function<String, T> byName) {
        return Stream.of(words.toUpperCase(Locale.ROOT).split("\\W+"))
                .filter(word -> !word.isEmpty())
                .map(byName)
                .collect(Collectors.toUnmodifiableSet());
    }

    boolean is(Mark mark) {
        return marks.contains(mark);
    }

    boolean mayBeRefused() {
        return is(Mark.REPLY) || mayStopReplica();
    }

    boolean mayStopReplica() {
        return is(Mark.WORK) || is(Mark.LOG);
    }

    /** Returns whether a script can call the commands. Lua cannot pass 12,000 arguments. */
    boolean fitsScript() {
        return !text.contains("{numbers}") && !text.contains("{ids}");
    }

    /** Returns whether a script's loop can afford to run the form thousands of times. */
    boolean isCheap() {
        return is(Mark.LOOP) || !(mayBeRefused() || is(Mark.FRESH) || is(Mark.BULK));
    }

    /** Returns whether the form has a command, which is named as in the command table. */
    boolean uses(String command) {
        return (" ; " + text + " ")
                .contains(" ; " + command.toUpperCase(Locale.ROOT).replace('|', ' ') + " ");
    }

    @Override
    public String toString() {
        return text + " " + marks.stream().sorted().toList();
    }
}
