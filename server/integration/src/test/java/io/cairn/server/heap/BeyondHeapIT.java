package io.cairn.server.heap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.cairn.server.command.Command;
import io.cairn.server.command.Flag;
import io.cairn.server.differential.RemoteSubject;
import io.cairn.server.heap.CommandForm.Mark;
import io.cairn.testing.Seeded;
import io.cairn.testing.Tier;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks that no command ends a server whose collections exceed its heap. Each {@link CommandForm} runs alone, in a
 * transaction, on a replica and in crash recovery.
 *
 * <p>The tiers run a seeded sample. {@code -Dcairn.forms=REGEX} instead runs all forms in whose description, such as
 * {@code LIST short LPOP big {90%} [REPLY, FRESH]}, the expression is found, and {@code -Plongtests} runs all.
 *
 * <p>The properties {@code cairn.forms.heap} and {@code cairn.forms.elements} set the heap in MB and the size of the
 * collections. With {@code -Dcairn.forms.reference=cairn}, Cairn is the reference, and thus the replica's primary, for
 * all forms. {@code -Dcairn.forms.data=DIRECTORY} keeps the datasets for later runs, and must be on the file system of
 * the temporary directory.
 */
final class BeyondHeapIT {
    private static final Logger LOG = LoggerFactory.getLogger(BeyondHeapIT.class);
    private static final String SELECTION =
            System.getProperty("cairn.forms", Boolean.getBoolean("cairn.long") ? "." : "");

    /** These need another server, cluster mode, an index or a script, or access no key. They have tests of their own. */
    private static final Pattern EXEMPT =
            Pattern.compile("migrate|cluster.*|trimslots|ft\\..*|eval.*|fcall.*|function\\|.*|lolwut|.*\\|help");

    @RegisterExtension
    final Testbed testbed = new Testbed();

    private final List<AssertionError> failures = new ArrayList<>();

    private interface Check {
        String run() throws IOException;
    }

    @Test
    void everyDataCommandHasAForm() throws IOException {
        List<CommandForm> forms = CommandForm.all();
        try (RunningServer server = RunningServer.start()) {
            List<String> missing = server.commands().stream()
                    .filter(command ->
                            command.handler() != null && (command.is(Flag.WRITE) || command.is(Flag.READONLY)))
                    .map(Command::name)
                    .filter(name ->
                            !EXEMPT.matcher(name).matches() && forms.stream().noneMatch(form -> form.uses(name)))
                    .toList();
            assertEquals(List.of(), missing, "add these commands to command-forms.txt");
        }
    }

    @Seeded(runs = 1, longRuns = 1)
    @Timeout(value = 3, unit = TimeUnit.HOURS)
    void noCommandEndsTheProcess(long seed) throws IOException {
        Map<LargeDataset, List<CommandForm>> plan = SELECTION.isEmpty() ? sample(new Random(seed)) : select(SELECTION);
        assertFalse(plan.isEmpty(), "no form is selected");
        for (Map.Entry<LargeDataset, List<CommandForm>> each : plan.entrySet()) {
            run(each.getKey(), each.getValue());
        }
        if (!failures.isEmpty()) {
            AssertionError all = new AssertionError(String.join(
                    "\n", failures.stream().map(Throwable::getMessage).toList()));
            failures.forEach(all::addSuppressed);
            throw all;
        }
    }

    private static Map<LargeDataset, List<CommandForm>> select(String regex) throws IOException {
        Pattern wanted = Pattern.compile(regex);
        List<CommandForm> forms = CommandForm.all();
        Map<LargeDataset, List<CommandForm>> plan = new LinkedHashMap<>();
        for (LargeContent content : LargeContent.values()) {
            for (int elementBytes : content.elementLengths()) {
                LargeDataset dataset = new LargeDataset(content, elementBytes);
                forms.stream()
                        .filter(form -> form.contents().contains(content))
                        .filter(form -> wanted.matcher(dataset + " " + form).find())
                        .forEach(form -> plan.computeIfAbsent(dataset, first -> new ArrayList<>())
                                .add(form));
            }
        }
        return plan;
    }

    /** Short elements and fresh forms take most of the time, so there are fewer of them. */
    private static Map<LargeDataset, List<CommandForm>> sample(Random random) throws IOException {
        Map<LargeDataset, List<CommandForm>> plan = new LinkedHashMap<>();
        for (String length : Tier.choose(List.of("long"), List.of("long", "short"))) {
            Map<LargeDataset, List<CommandForm>> all = select("^\\w+ " + length);
            for (LargeDataset dataset :
                    draw(List.copyOf(all.keySet()), length.equals("long") ? Tier.choose(2, 6) : 2, random)) {
                List<CommandForm> forms = all.get(dataset);
                List<CommandForm> fresh =
                        draw(forms.stream().filter(form -> form.is(Mark.FRESH)).toList(), Tier.choose(1, 2), random);
                plan.put(
                        dataset,
                        forms.stream()
                                .filter(form -> !form.is(Mark.FRESH) || fresh.contains(form))
                                .toList());
            }
        }
        plan.keySet().retainAll(Tier.rotate(1, List.copyOf(plan.keySet())));
        return plan;
    }

    private static <T> List<T> draw(List<T> all, int count, Random random) {
        List<T> shuffled = new ArrayList<>(all);
        Collections.shuffle(shuffled, random);
        return shuffled.subList(0, Math.min(count, all.size()));
    }

    private void run(LargeDataset dataset, List<CommandForm> forms) throws IOException {
        LOG.info("{} is loading", dataset);
        FormRunner runner;
        try {
            runner = new FormRunner(dataset, new DatasetCopies(testbed, dataset));
        } catch (AssertionError | IOException | UncheckedIOException e) {
            fail(dataset + " cannot be loaded: " + e, e);
            return;
        }
        for (boolean needsCairn : List.of(false, true)) {
            for (CommandForm form : forms) {
                if (!form.is(Mark.FRESH) && form.is(Mark.CAIRN) == needsCairn) {
                    check(dataset + " " + form, runner, () -> runner.run(form));
                }
            }
            check(dataset + " recovery", runner, () -> {
                runner.finish();
                return "complete";
            });
        }
        for (CommandForm form : forms) {
            if (form.is(Mark.FRESH)) {
                check(dataset + " " + form, runner, () -> runner.run(form));
            }
        }
        assertEquals("", runner.discardAll());
    }

    /** Records a failure and continues with new servers, so that one run reports all forms that fail. */
    private void check(String description, FormRunner runner, Check check) throws IOException {
        try {
            LOG.info("{}: {}", description, check.run());
        } catch (AssertionError | IOException | UncheckedIOException e) {
            fail(description + ": " + e.getMessage() + runner.discardAll(), e);
        }
    }

    private void fail(String message, Throwable cause) {
        LOG.error("{}", message);
        failures.add(new AssertionError(message, cause));
    }

    /** This dataset cannot be copied, because a server begins to delete expired fields as soon as it starts. */
    @Test
    @Tag("full")
    void readsAndExpiresAHashWhoseExpiredFieldsExceedTheHeap() throws IOException {
        LargeDataset fields = new LargeDataset(LargeContent.HASH, 1000);
        Node primary = testbed.add(DatasetCopies.SMALL, "--save", "").start();
        Node replica = testbed.add(DatasetCopies.SMALL, "--save", "").startAsReplicaOf(primary);
        Await.awaitInSync(primary::info, replica::info);
        primary.text("DEBUG", "SET-ACTIVE-EXPIRE", "0");
        primary.text("HSET", "big", "stays", "v");
        try (RemoteSubject client = new RemoteSubject(primary.port())) {
            fields.forEachElement(client, "HSETEX big PX 1 FIELDS 1 <i> v", "");
        }
        primary.text("SET", "later", "v", "PX", "1");
        primary.awaitReply("0", "EXISTS", "later");
        assertEquals("[stays, v]", primary.text("HGETALL", "big"));
        assertEquals("[stays, stays]", primary.text("HRANDFIELD", "big", "-2"));
        primary.text("DEBUG", "SET-ACTIVE-EXPIRE", "1");
        Await.await(
                "the deletion of the fields", () -> replica.text("HLEN", "big").equals("1"));
    }

    @Test
    @Tag("full")
    void aFullResyncNamesTheRemedyForAJsonObjectWithTooManyMembers() throws IOException {
        Node primary =
                testbed.add(Program.CAIRN.withOptions("-Xmx1g"), "--save", "").start();
        primary.text("JSON.SET", "big", "$", objectOf(1_300_000));
        Node replica = testbed.add(DatasetCopies.SMALL, "--save", "").startAsReplicaOf(primary);
        Await.awaitText("members does not fit into the heap: raise memory-budget", replica::log);
        assertEquals("down", replica.field("master_link_status"));

        Node other =
                testbed.add(Program.CAIRN.withOptions("-Xmx1g"), "--save", "").start();
        other.text("JSON.SET", "big", "$", objectOf(550_000));
        replica.follow(other);
        Await.awaitInSync(other::info, replica::info);
        assertEquals("[549999]", replica.text("JSON.GET", "big", "$.m549999"));
    }

    private static String objectOf(int members) {
        return IntStream.range(0, members)
                .mapToObj(i -> "\"m" + i + "\":" + i)
                .collect(Collectors.joining(",", "{", "}"));
    }
}
