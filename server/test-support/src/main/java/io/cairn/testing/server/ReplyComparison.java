package io.cairn.testing.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;

/** Sends the same commands to two servers and checks that their replies are identical. */
public final class ReplyComparison {
    private ReplyComparison() {}

    /** As {@link #answer(RawClient, RawClient, String, UnaryOperator)}, with nothing that may differ. */
    public static void answer(RawClient theirs, RawClient mine, String lines) throws IOException {
        answer(theirs, mine, lines, reply -> reply);
    }

    /** Sends the words of each line; {@code masked} replaces in a reply what may differ. */
    public static void answer(RawClient theirs, RawClient mine, String lines, UnaryOperator<String> masked)
            throws IOException {
        List<String> expected = new ArrayList<>();
        List<String> found = new ArrayList<>();
        for (String line : lines.lines().filter(line -> !line.isBlank()).toList()) {
            String[] words = line.strip().split(" ");
            String real = masked.apply(theirs.call(words));
            String ours = masked.apply(mine.call(words));
            if (!real.equals(ours)) {
                expected.add(line + " -> " + real);
                found.add(line + " -> " + ours);
            }
        }
        assertEquals(String.join("\n", expected), String.join("\n", found));
    }
}
