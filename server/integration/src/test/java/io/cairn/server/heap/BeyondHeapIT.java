package io.cairn.server.heap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.cairn.server.command.Command;
import io.cairn.server.command.Flag;
import io.cairn.server.differential.RemoteSubject;
import io.cairn.server.heap.CommandForm.Mark;
import io.cairn.server.heap.LargeDataset.Shape;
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
 * Checks that no command ends a server whose collections exceed its heap. Each {@link CommandForm} runs in each
 * {@link FormPass}.
 *
 * <p>The tiers run a seeded sample. {@code -Dcairn.forms=REGEX} instead runs all forms in whose description, such as
 * {@code LIST short DIRECT LPOP big {90%} [REPLY, FRESH]}, the expression is found, and {@code -Plongtests} runs all.
 *
 * <p>The properties {@code cairn.forms.heap} and {@code cairn.forms.elements} set the heap in MB and the size of the
 * collections. {@code -Dcairn.forms.data=DIRECTORY} keeps the datasets for later runs, and must be on the file system of
 * the temporary directory.
 */
final class BeyondHeapIT {
    private static final Logger LOG = LoggerFactory.getLogger(BeyondHeapIT.class);
    private static final String SELECTION =
            System.getProperty("cairn.forms", Boolean.getBoolean("cairn.long") ? "." : "");

    private static final int CI_FORMS_MAX = 10;

    /** These need another server, cluster mode, an index or a script, or access no key. They have tests of their own. */
    private static final Pattern EXEMPT =
            Pattern.compile("migrate|cluster.*|trimslots|ft\\..*|eval.*|fcall.*|function\\|.*|lolwut|.*\\|help");

    @RegisterExtension
    final Testbed testbed = new Testbed();

    private final List<AssertionError> failures = new ArrayList<>();

    private record Series(LargeDataset dataset, FormPass pass) {
        @Override
        public String toString() {
            return dataset + " " + pass;
        }
    }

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
    @Timeout(value = 8, unit = TimeUnit.HOURS)
    void noCommandEndsTheProcess(long seed) throws IOException {
        Map<Series, List<CommandForm>> plan = SELECTION.isEmpty() ? sample(new Random(seed)) : select(SELECTION);
        assertFalse(plan.isEmpty(), "no form is selected");
        for (Map.Entry<Series, List<CommandForm>> each : plan.entrySet()) {
            run(each.getKey(), each.getValue());
        }
        if (!failures.isEmpty()) {
            AssertionError all = new AssertionError(String.join(
                    "\n", failures.stream().map(Throwable::getMessage).toList()));
            failures.forEach(all::addSuppressed);
            throw all;
        }
    }

    private static Map<Series, List<CommandForm>> select(String regex) throws IOException {
        Pattern wanted = Pattern.compile(regex);
        List<CommandForm> forms = CommandForm.all();
        Map<Series, List<CommandForm>> plan = new LinkedHashMap<>();
        for (LargeContent content : LargeContent.values()) {
            for (Shape shape : content.shapes()) {
                for (FormPass pass : FormPass.values()) {
                    Series series = new Series(new LargeDataset(content, shape), pass);
                    forms.stream()
                            .filter(form -> form.contents().contains(content) && pass.includes(form))
                            .filter(form -> wanted.matcher(series + " " + form).find())
                            .forEach(form -> plan.computeIfAbsent(series, first -> new ArrayList<>())
                                    .add(form));
                }
            }
        }
        return plan;
    }

    /** Short elements, loops and fresh forms take most of the time, so there are fewer of them. CI runs a part of one series. */
    private static Map<Series, List<CommandForm>> sample(Random random) throws IOException {
        Map<Series, List<CommandForm>> plan = new LinkedHashMap<>();
        addSample(plan, "long DIRECT", Tier.choose(2, 6), random);
        addSample(plan, "short DIRECT", Tier.choose(0, 2), random);
        addSample(plan, "prefixed DIRECT", Tier.choose(1, 2), random);
        for (FormPass pass : List.of(FormPass.LOOP, FormPass.REPLICA, FormPass.REPLICA_LOOP)) {
            addSample(plan, "(long|prefixed) " + pass, Tier.choose(1, 2), random);
        }
        plan.keySet().retainAll(Tier.rotate(1, List.copyOf(plan.keySet())));
        return plan;
    }

    private static void addSample(Map<Series, List<CommandForm>> plan, String kind, int count, Random random)
            throws IOException {
        Map<Series, List<CommandForm>> all = select("^\\w+ " + kind + " ");
        for (Series series : draw(List.copyOf(all.keySet()), count, random)) {
            List<CommandForm> forms = all.get(series);
            Map<Boolean, List<CommandForm>> byFresh =
                    forms.stream().collect(Collectors.partitioningBy(form -> form.is(Mark.FRESH)));
            List<CommandForm> drawn = new ArrayList<>(draw(byFresh.get(true), Tier.choose(1, 2), random));
            List<CommandForm> others =
                    draw(byFresh.get(false), series.pass().isLoop() ? Tier.choose(2, 8) : forms.size(), random);
            drawn.addAll(Tier.rotate(Math.min(CI_FORMS_MAX, others.size()), others));
            plan.put(series, forms.stream().filter(drawn::contains).toList());
        }
    }

    private static <T> List<T> draw(List<T> all, int count, Random random) {
        List<T> shuffled = new ArrayList<>(all);
        Collections.shuffle(shuffled, random);
        return shuffled.subList(0, Math.min(count, all.size()));
    }

    private void run(Series series, List<CommandForm> forms) throws IOException {
        LOG.info("{} is loading", series);
        FormRunner runner;
        try {
            runner = new FormRunner(series.dataset(), new DatasetCopies(testbed, series.dataset()), series.pass());
        } catch (AssertionError | IOException | UncheckedIOException e) {
            fail(series + " cannot be loaded: " + e, e);
            return;
        }
        for (boolean needsCairn : List.of(false, true)) {
            for (CommandForm form : forms) {
                if (!form.is(Mark.FRESH) && form.is(Mark.CAIRN) == needsCairn) {
                    check(series + " " + form, runner, () -> runner.run(form));
                }
            }
            check(series + " recovery", runner, () -> {
                runner.finish();
                return "complete";
            });
        }
        for (CommandForm form : forms) {
            if (form.is(Mark.FRESH)) {
                check(series + " " + form, runner, () -> runner.run(form));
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
        LargeDataset fields = new LargeDataset(LargeContent.HASH, new Shape("medium", 1000, false));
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
