package io.cairn.server.acl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.command.Command;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.Reply;
import io.cairn.server.config.ConfigException;
import io.cairn.server.config.ConfigFile;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directive;
import io.cairn.server.config.Directives;
import io.cairn.testing.Seeded;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** After any changes, CONFIG REWRITE and ACL SAVE write files that read back as the same directives and users. */
class SavedSettingsTest {
    private static final CommandTable TABLE = new CommandTable(List.of(
            Command.of("get", 2, call -> Reply.OK).build(),
            Command.of("select", 2, call -> Reply.OK).build()));

    /** Fragments of names, patterns and values, as byte strings. */
    private static final List<String> FRAGMENTS = List.of(
            "a",
            "*",
            "*",
            "(",
            ")",
            ")",
            "\"",
            "'",
            "\\",
            "\\x41",
            "#",
            " ",
            " #",
            "\n",
            "\r",
            "\t",
            "\0",
            "\u001C",
            "|",
            "~",
            "%",
            "\u00FF",
            "\u00C2\u00A0",
            "\u00E2\u0080\u009C",
            "\u00C3\u00A9");

    private static final List<String> VALUES = List.of(
            "",
            "yes",
            "no",
            "0",
            "1",
            "-1",
            "77",
            "3gb",
            "10%",
            "0.5",
            "1 2",
            "1 2 3",
            "900 1 60 5",
            "KEA",
            "pubsub 1mb 2 3");
    private static final List<String> FLAGS = List.of(
            "on",
            "off",
            "nopass",
            "resetpass",
            "reset",
            "allkeys",
            "resetkeys",
            "allchannels",
            "resetchannels",
            "+@all",
            "-@all",
            "+get",
            "-get",
            "-select",
            "skip-sanitize-payload",
            "clearselectors",
            "%R~*",
            "%W~*");
    private static final List<String> PREFIXES = List.of("~", "%R~", "%W~", "%RW~", "&", "+select|", ">");

    @TempDir
    Path directory = Path.of("");

    private Random random = new Random(0);

    /** The configuration and the users of a server. */
    private record Node(Configuration configuration, Users users) implements AutoCloseable {
        static Node start(Path file) {
            Configuration configuration = new Configuration();
            ConfigFile.load(configuration, file.toString());
            Users users = new Users(configuration, () -> TABLE);
            users.begin();
            return new Node(configuration, users);
        }

        void save() {
            if (users.haveFile()) {
                users.save();
            }
            ConfigFile.rewrite(configuration);
        }

        Map<String, String> state() {
            Map<String, String> state = new TreeMap<>();
            for (String name : configuration.names()) {
                state.put(name, configuration.text(Objects.requireNonNull(configuration.find(name))));
            }
            state.put("save", configuration.savePoints().toString());
            users.all().forEach(account -> state.put("user " + account.name(), String.valueOf(account.user())));
            return state;
        }

        @Override
        public void close() {
            users.close();
        }
    }

    @Seeded(runs = 40)
    void savedFilesReadBackTheSame(long seed) throws IOException {
        random = new Random(seed);
        Configuration defaults = new Configuration();
        List<Directive> mutable = new TreeSet<>(defaults.names())
                .stream()
                        .map(name -> Objects.requireNonNull(defaults.find(name)))
                        .filter(Directive::mutable)
                        .toList();
        List<Directive> directives =
                new ArrayList<>(List.of(Directives.REQUIREPASS, Directives.SAVE, Directives.PUBSUB_DEFAULT));
        for (int i = 0; i < 30; i++) {
            directives.add(pick(mutable));
        }
        directives.remove(Directives.REQUIREPASS_HASHES); // only the server sets it
        List<String> names = List.of("default", "al", text(), text());
        boolean hasAclFile = random.nextBoolean();

        // Another server writes the included file, so that it sets the same directives and users.
        Path included = Files.writeString(directory.resolve("included.conf"), "");
        try (Node other = Node.start(included)) {
            change(other, directives, hasAclFile ? List.of() : names);
            other.save();
        }
        Path aclFile = Files.writeString(directory.resolve("users.acl"), "");
        Path file = Files.writeString(directory.resolve("cairn.conf"), hasAclFile ? "aclfile " + aclFile + "\n" : "");
        int includingRound = random.nextInt(2);
        for (int round = 0; round < 4; round++) {
            if (round == includingRound) {
                List<String> lines = new ArrayList<>(Files.readAllLines(file));
                lines.add(random.nextInt(lines.size() + 1), "include included.conf");
                Files.write(file, lines);
            }
            try (Node node = Node.start(file)) {
                change(node, directives, names);
                node.save();
                assertRestartsAs(node, file);
                int lines = Files.readAllLines(file).size();
                node.save();
                assertRestartsAs(node, file);
                assertTrue(Files.readAllLines(file).size() <= lines, "the file grows");
            }
        }
    }

    private static void assertRestartsAs(Node node, Path file) throws IOException {
        try (Node restarted = Node.start(file)) {
            Map<String, String> before = node.state();
            Map<String, String> after = restarted.state();
            after.entrySet().removeIf(entry -> before.remove(entry.getKey(), entry.getValue()));
            assertEquals(before, after, Files.readString(file));
        }
    }

    private void change(Node node, List<Directive> directives, List<String> names) {
        for (int i = 0; i < 150; i++) {
            try {
                if (names.isEmpty() || random.nextInt(3) > 0) {
                    Directive directive = pick(directives);
                    node.configuration.set(List.of(new Configuration.Change(directive.name(), value(directive))));
                } else if (random.nextInt(12) == 0) {
                    node.users.define(UserDraft.text(pick(names)), null);
                } else {
                    String rule = random.nextInt(4) == 0 ? "(" + rule() + " " + rule() + ")" : rule();
                    node.users.change(bytes(pick(names)), List.of(bytes(rule)));
                }
            } catch (ConfigException | AclException e) {
                assertTrue(e.getMessage() != null, "an invalid change is refused with a reason");
            }
        }
    }

    private String value(Directive directive) {
        return switch (random.nextInt(4)) {
            case 0 -> directive.defaultValue();
            case 1 -> directive.choices().isEmpty() ? UserDraft.text(text()) : pick(directive.choices());
            default -> pick(VALUES);
        };
    }

    private String rule() {
        return random.nextBoolean() ? pick(FLAGS) : pick(PREFIXES) + text();
    }

    private String text() {
        StringBuilder text = new StringBuilder();
        for (int left = random.nextInt(4); left > 0; left--) {
            text.append(pick(FRAGMENTS));
        }
        return text.toString();
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }

    @Test
    void defaultsAndDeletionsOverrideAnIncludedFile() throws IOException {
        Files.writeString(directory.resolve("common.conf"), "protected-mode no\nsave 9 9\nuser old on nopass +@all\n");
        Path file = Files.writeString(directory.resolve("cairn.conf"), "protected-mode yes\ninclude common.conf\n");
        try (Node node = Node.start(file)) {
            node.configuration.set(List.of(new Configuration.Change("protected-mode", "yes")));
            node.users.delete("old");
            node.users.change(bytes("al"), List.of(bytes("(+get ~report(2026))")));
            node.save();
            assertRestartsAs(node, file);
        }
        assertEquals(
                List.of(
                        "include common.conf",
                        "# Generated by CONFIG REWRITE",
                        "protected-mode yes",
                        "save \"\"",
                        "save 9 9",
                        "user al off sanitize-payload resetchannels -@all \"(~report(2026) resetchannels -@all +get)\"",
                        "user old reset"),
                Files.readAllLines(file));
    }

    @Test
    void valueThatWouldNotReadBackLeavesTheFileUnchanged() throws IOException {
        Path file = Files.writeString(directory.resolve("cairn.conf"), "timeout 1\n");
        try (Node node = Node.start(file)) {
            node.configuration.note(Directives.REPLICAOF, "no host 6379");
            assertEquals(
                    "Rewriting config file: a restart would not read the current value of replicaof",
                    assertThrows(ConfigException.class, node::save).getMessage());
        }
        assertEquals("timeout 1\n", Files.readString(file));
    }
}
