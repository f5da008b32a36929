package io.cairn.server.acl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.command.Channels;
import io.cairn.server.command.Command;
import io.cairn.server.command.Flag;
import io.cairn.server.command.KeySpec;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RedisProcess;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks every command with each kind of ACL permission missing in turn: Cairn and a real server must deny the same
 * commands with the same errors. Denied commands are also executed. Permitted ones are not, because they could stop the
 * server or delete its data.
 */
final class PermissionsIT {
    /** A user for each row of the table; every call is about the key k and the channel c. */
    private static final List<String> USERS = List.of(
            "none on nopass ~* &* -@all",
            "all on nopass ~* &* +@all",
            "key on nopass ~k &* +@all",
            "otherkey on nopass ~other &* +@all",
            "read on nopass %R~k &* +@all",
            "write on nopass %W~k &* +@all",
            "channel on nopass ~* resetchannels &c +@all",
            "otherchannel on nopass ~* resetchannels &other +@all",
            "selector on nopass %R~k resetchannels &c +@all (%W~k +@write)");

    private static final List<String> CATEGORIES = List.of(
            "keyspace read write set sortedset list hash string bitmap hyperloglog geo stream pubsub admin fast slow blocking"
                    .concat(" dangerous connection transaction scripting")
                    .split(" "));

    @TempDir
    Path directory;

    /** A call that is long enough and names the key or channel where the declaration has it. */
    static List<String> call(Command command, String key) {
        return call(command).stream().map(word -> word.equals("k") ? key : word).toList();
    }

    private static List<String> call(Command command) {
        List<String> words = new ArrayList<>(List.of(command.name().split("\\|")));
        int least = Math.abs(command.arity());
        while (words.size() < least) {
            words.add(command.channels() == Channels.NONE ? "1" : "c");
        }
        for (KeySpec spec : command.keys()) {
            if (spec.access().contains(KeySpec.Access.NOT_KEY)) {
                continue;
            }
            int at = spec.isKeyword() ? words.size() : spec.begin();
            while (words.size() <= at + (spec.find() == KeySpec.Find.COUNT ? 2 : 0)) {
                words.add("1");
            }
            switch (spec.find()) {
                case RANGE -> words.set(at, "k");
                case COUNT -> words.set(at + 1, "k");
                case KEYWORD, HALF -> {
                    words.set(at, spec.keyword());
                    words.add("k");
                    if (spec.find() == KeySpec.Find.HALF) {
                        words.add("0");
                    }
                }
            }
        }
        if (command.name().equals("migrate")) { // both a key and KEYS
            return List.of("migrate", "127.0.0.1", "1", "k", "0", "10");
        }
        return words;
    }

    private static String[] dryRun(String user, List<String> call) {
        List<String> words = new ArrayList<>(List.of("ACL", "DRYRUN", user));
        words.addAll(call);
        return words.toArray(String[]::new);
    }

    private static boolean isKnown(RawClient server, Command command) throws IOException {
        return !server.call("COMMAND", "INFO", command.name()).matches("(?s)\\*1\r\n(\\*|\\$)-1\r\n");
    }

    private static void make(String user, RawClient... servers) throws IOException {
        for (RawClient server : servers) {
            String[] words = ("ACL SETUSER " + user).split(" ");
            assertEquals("+OK\r\n", server.call(words), user);
        }
    }

    @Test
    void deniesTheSameCommandsAsARealServer() throws IOException {
        // Redis is the reference for a command that both have. They differ in the key permissions of HGETEX.
        Set<String> compared = new TreeSet<>();
        for (PeerServer peer : List.of(PeerServer.REDIS_8_6, PeerServer.VALKEY_9_1)) {
            try (RedisProcess redis = RedisProcess.start(peer.program(), directory);
                    RunningServer ours = RunningServer.inMemory();
                    RawClient mine = ours.connect();
                    RawClient theirs = new RawClient(redis.port())) {
                for (String user : USERS) {
                    make(user, mine, theirs);
                }
                Set<String> differences = new TreeSet<>();
                int calls = 0;
                for (Command command : ours.commands()) {
                    if (!isKnown(theirs, command) || !compared.add(command.name())) {
                        continue;
                    }
                    boolean needsAllKeys = command.is(Flag.WRITES_ALL_KEYS) || command.is(Flag.READS_ALL_KEYS);
                    for (String rules : USERS) {
                        if (needsAllKeys && !rules.contains(" ~* ")) {
                            continue; // Only Cairn refuses these, as ConfinedUserIT shows.
                        }
                        String user = rules.substring(0, rules.indexOf(' '));
                        String[] asked = dryRun(user, call(command));
                        String expected = theirs.call(asked);
                        String found = mine.call(asked);
                        calls++;
                        if (!expected.equals(found)) {
                            differences.add(String.join(" ", asked) + " -> " + expected.strip() + " but " + found);
                        }
                    }
                }
                assertEquals("", String.join("\n", differences), peer.name());
                // Valkey is asked only about the commands that Redis lacks.
                assertTrue(calls > (peer == PeerServer.REDIS_8_6 ? 3000 : 100), calls + " calls");
            }
        }
    }

    /** Each category given, and taken away; and of containers, one subcommand and all but one. */
    @Test
    void rulesMatchTheSameCommands() throws IOException {
        List<String> rules = new ArrayList<>();
        for (String category : CATEGORIES) {
            rules.add("-@all +@" + category);
            rules.add("+@all -@" + category);
        }
        rules.addAll(List.of(
                "-@all +config|get +client|id +acl|whoami +select|0 +memory",
                "+@all -config|get -client|id -acl -select",
                "-@all +@read -get +@admin -config +config|set",
                "+@all -@dangerous +keys -@slow +@connection"));
        try (RedisProcess redis = RedisProcess.start(PeerServer.REDIS_8_6.program(), directory);
                RunningServer ours = RunningServer.inMemory();
                RawClient mine = ours.connect();
                RawClient theirs = new RawClient(redis.port())) {
            List<Command> known = new ArrayList<>();
            for (Command command : ours.commands()) {
                if (isKnown(theirs, command)) {
                    known.add(command);
                }
            }
            Set<String> differences = new TreeSet<>();
            for (String rule : rules) {
                make("u reset ~* &* " + rule, mine, theirs);
                for (Command command : known) {
                    String[] asked = dryRun("u", call(command));
                    String expected = theirs.call(asked);
                    if (!expected.equals(mine.call(asked))) {
                        differences.add(rule + ": " + command.name() + " -> " + expected.strip());
                    }
                }
            }
            assertEquals("", String.join("\n", differences));
        }
    }

    /** Arguments that look like keywords, and the empty key, must not hide a key from the check. */
    @Test
    void everyKeyOfACallNeedsPermission() throws IOException {
        try (RunningServer ours = RunningServer.inMemory();
                RawClient operator = ours.connect()) {
            // The user may use every key that has a name other than "secret".
            make("u on nopass +@all ~[^s]* ~st*", operator);
            for (String line : List.of(
                    "migrate 127.0.0.1 1 '' 0 10",
                    "migrate 127.0.0.1 1 '' 0 10 keys ''",
                    "migrate 127.0.0.1 1 '' 0 10 keys a '' b",
                    "migrate 127.0.0.1 1 '' 0 10 auth keys copy",
                    "migrate 127.0.0.1 1 '' 0 10 auth2 keys keys replace",
                    "migrate 127.0.0.1 1 '' 0 10 auth auth keys secret",
                    "migrate 127.0.0.1 1 '' 0 10 keys secret keys a",
                    "migrate 127.0.0.1 keys '' 0 10",
                    "xread streams secret streams 0 0",
                    "xread streams streams secret 0 0",
                    "xreadgroup count 1 group g streams streams secret >",
                    "georadius a 0 0 1 m store b store secret",
                    "georadius a 0 0 1 m store store storedist secret",
                    "georadiusbymember a store 1 m store ''",
                    "sort a store b store secret",
                    "sort a limit 0 1 store ''",
                    "copy a '' db 1",
                    "msetex 2 a v '' v",
                    "rename-asking a secret 0")) {
                String reply =
                        operator.call(dryRun("u", List.of(line.replace("''", "").split(" ", -1))));
                assertTrue(reply.matches("(?s).* to access the '(secret)?' key.*"), line + " -> " + reply);
            }
            List<String> allowed = List.of("migrate", "127.0.0.1", "1", "", "0", "10", "auth", "secret", "keys", "a");
            assertEquals("+OK\r\n", operator.call(dryRun("u", allowed)));
        }
    }

    /** Who is refused in a dry run is refused in earnest. */
    @Test
    void deniedCommandsAreNotExecuted() throws IOException {
        try (RunningServer ours = RunningServer.inMemory();
                RawClient operator = ours.connect()) {
            for (String rules : USERS) {
                make(rules, operator);
                String user = rules.substring(0, rules.indexOf(' '));
                try (RawClient client = ours.connect()) {
                    client.call("AUTH", user, "any");
                    for (Command command : ours.commands()) {
                        List<String> call = call(command);
                        if (operator.call(dryRun(user, call)).startsWith("$")) {
                            String reply = client.call(call.toArray(String[]::new));
                            assertTrue(reply.contains("NOPERM "), call + " -> " + reply); // EXEC has a code of its own
                        }
                    }
                }
            }
            String stats = operator.call("INFO", "stats");
            for (String figure : List.of("cmd", "key", "channel")) {
                assertFalse(stats.contains("acl_access_denied_" + figure + ":0"), stats);
            }
        }
    }
}
