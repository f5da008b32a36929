package io.cairn.server.command.streams;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.server.command.CommandScript;
import java.util.List;
import org.junit.jupiter.api.Test;

/** XREVRANGE with COUNT 1 looks up the last generated ID, which need not belong to an entry. */
class NewestEntryTest extends CommandScript {
    private static final List<String> BOUNDS = List.of("-", "1", "2", "(2-1", "3-1", "(3-1", "9", "+");

    @Test
    void isTheFirstEntryOfTheReversedRange() {
        for (String change : List.of(
                "XADD s 1-1 f a",
                "XADD s 2-1 f b",
                "XADD s 3-1 f c",
                "XDEL s 3-1",
                "XSETID s 9-1",
                "XTRIM s MAXLEN 0")) {
            call(change);
            for (String end : BOUNDS) {
                for (String start : BOUNDS) {
                    String range = "XREVRANGE s " + end + " " + start;
                    List<?> all = (List<?>) call(range);
                    assertEquals(all.stream().limit(1).toList(), call(range + " COUNT 1"), range + " after " + change);
                }
            }
        }
    }
}
