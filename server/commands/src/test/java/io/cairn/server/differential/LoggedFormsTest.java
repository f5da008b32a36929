package io.cairn.server.differential;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.memory.MemoryRowStore;
import io.cairn.server.command.Command;
import io.cairn.server.command.Doubles;
import io.cairn.server.command.Flag;
import io.cairn.testing.Latin1;
import io.cairn.testing.Seeded;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that commands are logged in the forms that they declare and that the replication page documents. */
final class LoggedFormsTest {
    private static final int COMMANDS = 20_000;

    @TempDir
    Path directory;

    @Seeded(runs = 1, longRuns = 20)
    void commandsAreLoggedAsDeclared(long seed) throws IOException {
        Random random = new Random(seed);
        List<CommandGenerator> generators = new ArrayList<>(Families.generators());
        generators.add(new NewerGenerator(true, true));
        generators.add(new Redis88Generator());
        try (Node node = new Node(new MemoryRowStore(), directory, System::currentTimeMillis, random)) {
            for (int i = 0; i < COMMANDS; i++) {
                byte[][] args =
                        generators.get(random.nextInt(generators.size())).next(random);
                long before = node.position();
                Object answer = node.call(args);
                for (byte[][] effect : node.effects(before)) {
                    boolean declared = isFrame(effect) || isDeclared(args, effect);
                    assertTrue(
                            declared,
                            () -> "seed " + seed + ": " + Answers.text(args) + " -> " + answer + " is logged as "
                                    + Answers.text(effect) + ", declared are " + forms(args));
                }
            }
        }
    }

    @Test
    void everyFormBeginsWithACommand() {
        List<String> unknown = new ArrayList<>();
        for (Command command : Families.commands()) {
            for (String form : command.logged()) {
                if (!form.equals(Command.AS_CALLED)
                        && Families.command(form.split(" ")[0].toLowerCase(Locale.ROOT))
                                .isEmpty()) {
                    unknown.add(command.name() + ": " + form);
                }
            }
            if (command.is(Flag.WRITE)
                    && command.handler() != null
                    && command.logged().isEmpty()) {
                unknown.add(command.name() + ": none");
            }
        }
        assertEquals(List.of(), unknown);
    }

    /** In which order members come for which BY finds the same is up to the server that holds the set. */
    @Test
    void sortStoreWithUndefinedOrderIsLoggedAsItsResult() throws IOException {
        try (Node node = new Node(new MemoryRowStore(), directory, System::currentTimeMillis, new Random(1))) {
            call(node, "SADD s b a");
            for (List<String> expected : List.of(List.of("rpush"), List.of("del", "rpush"))) {
                long before = node.position();
                call(node, "SORT s BY nothing:* ALPHA STORE d");
                List<byte[][]> effects = new ArrayList<>(node.effects(before));
                effects.removeIf(effect -> List.of("select", "multi", "exec").contains(word(effect[0])));
                assertEquals(
                        expected,
                        effects.stream().map(effect -> word(effect[0])).toList());
                assertEquals(4, effects.get(effects.size() - 1).length);
            }
        }
    }

    private static void call(Node node, String command) {
        node.call(Stream.of(command.split(" ")).map(Latin1::bytes).toArray(byte[][]::new));
    }

    /** What frames a unit, and keys that had expired and are deleted before. */
    private static boolean isFrame(byte[][] effect) {
        String name = word(effect[0]);
        return List.of("select", "multi", "exec").contains(name) || (name.equals("del") && effect.length == 2);
    }

    private static boolean isDeclared(byte[][] args, byte[][] effect) {
        for (String form : forms(args)) {
            boolean agrees = form.equals(Command.AS_CALLED)
                    ? isAsCalled(args, effect)
                    : form.split(" ")[0].toLowerCase(Locale.ROOT).equals(word(effect[0]));
            if (agrees) {
                return true;
            }
        }
        return false;
    }

    /** The same arguments, except that a hexadecimal number is logged in decimal. */
    private static boolean isAsCalled(byte[][] args, byte[][] effect) {
        return args.length == effect.length
                && IntStream.range(0, args.length)
                        .allMatch(i -> Arrays.equals(args[i], effect[i])
                                || (!Doubles.isDecimal(args[i], 0)
                                        && Doubles.parseOrNan(args[i]) == Doubles.parseOrNan(effect[i])));
    }

    private static List<String> forms(byte[][] args) {
        Command command = Families.command(word(args[0])).orElseThrow();
        if (command.subcommands().isEmpty() || args.length < 2) {
            return command.logged();
        }
        String name = command.name() + "|" + word(args[1]);
        return command.subcommands().stream()
                .filter(sub -> sub.name().equals(name))
                .findAny()
                .orElse(command)
                .logged();
    }

    private static String word(byte[] arg) {
        return new String(arg, StandardCharsets.ISO_8859_1).toLowerCase(Locale.ROOT);
    }
}
