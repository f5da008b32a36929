package io.cairn.server.search.aggregate;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.command.CommandException;
import io.cairn.testing.Seeded;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Evaluates expressions, and fuzzes their parser. */
final class ExpressionParserTest {
    private static final List<String> CASES = """
            1 + 2 * 3 - 4 / 8 # 6.5
            2 ^ 3 ^ 2 % 10 # 2
            -@n * -(1.5e1) # 45
            1 / 0 == inf # 1
            0 / 0 # nan
            1 / 3 # 0.333333333333
            !@n == 4 # 1
            1 || 0 && 0 # 1
            exists(@none) && @none > 1 # 0
            @n <= '3' && @n != $p && @s < "b" # 1
            @null == NULL && !exists(@null) # 1
            upper(@s) # A'B
            lower('A\\'B') == @s # 1
            strlen(@s) + floor(sqrt(@n)) + ceil(log2(7)) + abs(log(exp(-1))) # 8
            startswith(@s, "a") # 1
            "" + abs("") + ("" == 0) # 1
            lower(@n) # null
            substr("stone", 1, 3) # ton
            substr("stone", -3, -1) # on
            substr("stone", 2, 1e99) # one
            contains("aabaabaa", "aabaa") + 10 * contains("ab", "") # 32
            format("%s%% of %s%s", @n, @s, @null) # 3% of a'b(null)
            to_number("1.5") + strlen(to_str(100)) # 4.5
            split(" a b,, c ,") # [a b, c]
            split("a-;-b/c", ";/", "-") # [a, b, c]
            timefmt(1709647629) # 2024-03-05T14:07:09Z
            timefmt(1709647629, "%c|%A %B %j|%r|%D|%u%w %U %V %W|%s %z %Z") # Tue Mar  5 14:07:09 2024|Tuesday March 065|02:07:09 PM|03/05/24|22 09 10 10|1709647629 +0000 GMT
            timefmt(1e99) # null
            parsetime("2024-03-05T14:07:09+00:00", "%FT%T%z") # 1709647629
            parsetime("20240305140709", "%Y%m%d%H%M%S") # 1709647629
            parsetime("5 march 24 2:07 pm", "%d %b %y %I:%M %p") # 1709647620
            parsetime("2024-13-05", "%F") # null
            format("%s %s %s %s", minute(1709647629), hour(1709647629), day(1709647629), month(1709647629)) # 1709647620 1709647200 1709596800 1709251200
            format("%s %s %s %s %s", dayofweek(259200), dayofmonth(259200), dayofyear(259200), monthofyear(0), year(0)) # 0 4 3 0 1970
            day(-1) # null
            """.lines().toList();
    private static final String ALPHABET = "()|&!-+*/%^\"'@$=><\\,. \0\u00ffens019";

    private static String evaluate(String text) {
        Row row = new Row();
        row.put("n", 3.0);
        row.put("s", "a'b");
        row.put("null", null);
        Object value =
                ExpressionParser.parse(text, Map.of("p", "4"), name -> {}).of(row);
        return value == null || value instanceof List ? String.valueOf(value) : Values.text(value);
    }

    @Test
    void evaluatesOperatorsAndFunctions() {
        assertAll(CASES.stream()
                .map(line -> line.split(" # ", -1))
                .map(parts -> () -> assertEquals(parts[1], evaluate(parts[0]), parts[0])));
    }

    @Seeded(runs = 10, longRuns = 1000)
    void evaluatesOrRefusesAnyText(long seed) {
        Random random = new Random(seed);
        int accepted = 0;
        for (int i = 0; i < 5000; i++) {
            StringBuilder text =
                    new StringBuilder(CASES.get(random.nextInt(CASES.size())).split(" # ", -1)[0]);
            for (int edits = 1 + random.nextInt(3); edits > 0; edits--) {
                int from = random.nextInt(text.length() + 1);
                if (random.nextBoolean()) {
                    text.delete(from, from + 1 + random.nextInt(4));
                } else {
                    text.insert(from, ALPHABET.charAt(random.nextInt(ALPHABET.length())));
                }
            }
            try {
                evaluate(text.toString());
                accepted++;
            } catch (CommandException refusal) {
                assertFalse(refusal.reply().isBlank());
            } catch (RuntimeException e) {
                throw new AssertionError(text.toString(), e);
            }
        }
        assertTrue(accepted > 100, "only " + accepted + " expressions were valid");
    }
}
