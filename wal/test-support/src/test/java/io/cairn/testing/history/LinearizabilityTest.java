package io.cairn.testing.history;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.Seeded;
import io.cairn.testing.Tier;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the checker on known histories, and against a search of all orders. */
final class LinearizabilityTest {
    /**
     * A step is a client's letter followed by a request ({@code get}, {@code set value}, {@code cas expected value}), by
     * an outcome, or by both. A dash is the absent value.
     */
    private static RegisterHistory parse(String steps) {
        RegisterHistory history = new RegisterHistory();
        Map<String, RegisterHistory.Call> calls = new HashMap<>();
        for (String step : steps.split("; ", -1)) {
            String[] words = step.split(" ", -1);
            switch (words[1]) {
                case "get" -> calls.put(words[0], history.begin(Request.read("k")));
                case "set" -> calls.put(words[0], history.begin(Request.write("k", value(words[2]))));
                case "cas" -> calls.put(words[0], history.begin(Request.compareAndSet("k", value(words[2]), words[3])));
                default -> {}
            }
            RegisterHistory.Call call = calls.get(words[0]);
            String last = words[words.length - 1];
            if (last.startsWith("=")) {
                call.read(value(last.substring(1)));
            } else if (last.equals("ok") || last.equals("no")) {
                call.stored(last.equals("ok"));
            } else if (last.equals("error")) {
                call.refused();
            }
        }
        return history;
    }

    private static @Nullable String value(String word) {
        return word.equals("-") ? null : word;
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            sequential requests            | true  | a get =-; a set 1 ok; b get =1; b cas 1 2 ok; a cas 1 3 no; a get =2
            a stale read                   | false | a set 1 ok; a set 2 ok; b get =1
            a read that overlaps a write   | true  | a set 1 ok; b get; a set 2 ok; b =1
            a value that nobody wrote      | false | a set 1 ok; b get =2
            a read from the future         | false | b get =1; a set 1 ok
            new and then old during a write| false | a set 1; b get =1; c get =-; a ok
            concurrent writes in any order | true  | a set 1; b set 2; a ok; b ok; c get =1
            writes in both orders          | false | a set 1; b set 2; a ok; b ok; c get =1; c get =2
            two winners of SET NX          | false | a cas - 1; b cas - 2; a ok; b ok
            a stale failure of SET NX      | false | a set 1 ok; a set - ok; b cas - 2 no
            a lost update                  | false | a set 1 ok; a cas 1 2 ok; b cas 1 3 ok
            an unknown write that is lost  | true  | a set 1 ok; b set 2; a get =1
            an unknown write that is late  | true  | b set 2; a set 1 ok; a get =1; a get =2
            an unknown write that is undone| false | a set 1 ok; b set 2; a get =2; a get =1
            an unknown write used twice    | false | b set 2; a get =2; a set 1 ok; a get =2
            an unknown write before it     | false | a get =2; b set 2
            a failure from an unknown write| true  | a set 1 ok; b set 2; a cas 1 3 no
            a chain of unknown requests    | true  | b cas 1 2; c set 1; a get =2
            an impossible unknown compare  | false | b cas 1 2; a get =2
            a refused write that is read   | false | b set 2 error; a get =2
            a read without a reply         | true  | a set 1 ok; b get; a get =1
            """)
    void judgesKnownHistories(String name, boolean isLinearizable, String steps) {
        assertEquals(isLinearizable, parse(steps).violations().isEmpty(), name);
    }

    @Test
    void checksEachKeySeparately() {
        RegisterHistory history = new RegisterHistory();
        history.begin(Request.write("good", "1")).stored(true);
        history.begin(Request.read("bad")).read("1");
        history.begin(Request.read("good")).read("1");
        assertEquals(1, history.violations().size());
        assertTrue(history.violations().get(0).contains("key=bad"));
    }

    @Seeded(runs = 3, longRuns = 100)
    void agreesWithASearchOfAllOrders(long seed) {
        Random random = new Random(seed);
        int linearizable = 0;
        for (int i = 0; i < 2000; i++) {
            RegisterHistory history = arbitrary(random);
            boolean expected = hasOrder(history.operations(), null);
            assertEquals(
                    expected,
                    history.violations().isEmpty(),
                    () -> history.operations().toString());
            linearizable += expected ? 1 : 0;
        }
        assertTrue(linearizable > 100 && linearizable < 1900, "both verdicts occur: " + linearizable);
    }

    /** Returns up to seven overlapping requests with few values and random outcomes. */
    private static RegisterHistory arbitrary(Random random) {
        RegisterHistory history = new RegisterHistory();
        List<Runnable> replies = new ArrayList<>();
        for (int left = 1 + random.nextInt(7); left > 0 || !replies.isEmpty(); ) {
            if (left == 0 || (!replies.isEmpty() && random.nextBoolean())) {
                replies.remove(random.nextInt(replies.size())).run();
                continue;
            }
            left--;
            String any = value("-12".substring(random.nextInt(3)).substring(0, 1));
            Request request = switch (random.nextInt(3)) {
                case 0 -> Request.read("k");
                case 1 -> Request.write("k", any);
                default -> Request.compareAndSet("k", any, random.nextBoolean() ? "1" : "2");
            };
            RegisterHistory.Call call = history.begin(request);
            boolean stores = request.kind() == Request.Kind.WRITE || random.nextBoolean();
            if (random.nextInt(4) > 0) {
                replies.add(request.kind() == Request.Kind.READ ? () -> call.read(any) : () -> call.stored(stores));
            }
        }
        return history;
    }

    /** The definition: some operation that no other one precedes comes first, and the rest can follow it. */
    private static boolean hasOrder(List<Operation> left, @Nullable String value) {
        for (Operation first : left) {
            if (first.isPossibleAt(value) && left.stream().noneMatch(other -> other.answered() < first.sent())) {
                List<Operation> rest = new ArrayList<>(left);
                rest.remove(first);
                if (hasOrder(rest, first.applyTo(value))) {
                    return true;
                }
            }
        }
        return left.stream().noneMatch(Operation::isAnswered);
    }

    /** Any unused write explains a failure. A search of all such choices would not end. */
    @Test
    void countsTheUnknownWritesThatExplainFailedComparisons() {
        String unknown =
                IntStream.range(0, 40).mapToObj(i -> "b set unknown" + i).collect(Collectors.joining("; "));
        String failure = "; a set 1 ok; a cas 1 2 no";
        assertEquals(List.of(), parse(unknown + failure.repeat(40)).violations());
        assertEquals(1, parse(unknown + failure.repeat(41)).violations().size());
    }

    @Test
    void findsOneStaleReadAfterManyUnknownWrites() {
        RegisterHistory history = new RegisterHistory();
        int writes = Tier.choose(300, 1000);
        for (int i = 0; i < writes; i++) {
            if (i % 20 == 0) {
                history.begin(Request.write("k", "unknown" + i));
            }
            history.begin(Request.write("k", "v" + i)).stored(true);
            history.begin(Request.read("k")).read("v" + i);
        }
        assertEquals(List.of(), history.violations());
        history.begin(Request.read("k")).read("v" + (writes - 2));
        assertEquals(1, history.violations().size());
    }
}
