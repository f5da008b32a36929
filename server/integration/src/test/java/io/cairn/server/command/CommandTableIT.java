package io.cairn.server.command;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.server.differential.Peer;
import io.cairn.server.differential.RemoteSubject;
import io.cairn.testing.Seeded;
import io.cairn.testing.Tier;
import io.cairn.testing.peer.PeerProgram;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RedisProcess;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that COMMAND describes each command as a real server does. */
final class CommandTableIT {
    /** Commands with options of Valkey or Cairn that change the structure of their arguments. */
    private static final Set<String> WIDENED =
            Set.of("bitcount", "cluster|replicate", "hotkeys|start", "hsetex", "scan");

    /** Commands to which Valkey 8 or 9 only added arguments; these are left out of the comparison with Redis. */
    private static final Set<String> EXTENDED = Set.of(
            "bgsave",
            "client|kill",
            "client|list",
            "cluster|setslot",
            "geosearch",
            "geosearchstore",
            "shutdown",
            "zscan");

    /** Commands that Redis 8.8 added or extended. */
    private static final Set<String> OF_REDIS_8_8 =
            Set.of("increx", "xnack", "zinter", "zinterstore", "zunion", "zunionstore");

    /** The commands that Redis 8.10 added, which is newer than all peers. */
    private static final String OF_REDIS_8_10 = "b?lmovem|sunioncard|sdiffcard|himport.*";

    /** What newer servers document and this one does not have. */
    private static final Set<String> MISSING = Set.of();

    @TempDir
    private Path directory;

    /** Commands that Redis 8.6 does not have are described as by Valkey, or else as by Redis 8.8. */
    @Test
    void describesCommandsAsRealServersDo() throws IOException {
        Map<String, String> theirs = described(PeerServer.REDIS_8_8);
        theirs.putAll(described(PeerServer.VALKEY_9_1));
        theirs.putAll(described(PeerServer.REDIS_8_6));
        // Redis 8.6.3 added the flag denyoom to these, and the pinned peer is 8.6.2.
        Map<String, String> newest = describedByRedis88();
        List.of("psubscribe", "ssubscribe", "subscribe").forEach(name -> theirs.put(name, newest.get(name)));
        Map<String, String> mine = ours();
        mine.keySet().removeIf(name -> !Modules.of(name).isEmpty()); // the peers lack these modules
        mine.keySet().removeIf(name -> name.matches(OF_REDIS_8_10));
        mine.remove("rename-asking"); // Cairn nodes send it each other
        mine.keySet()
                .removeIf(name -> name.equals("backup")
                        || name.matches("group(\\|.*)?")
                        || name.startsWith("changes")
                        || name.equals("quorum")
                        || name.equals("compact")
                        || name.equals("spacesample")
                        || name.equals("export")
                        || name.equals("repair")
                        || name.equals("rm")
                        || name.equals("saverole")
                        || name.equals("scrub")
                        || name.startsWith("replcheck")); // only in Cairn
        mine.remove("cluster|syncslots"); // takes the connection over: neither in transactions nor from scripts
        mine.keySet().removeAll(Set.of("cluster|replicate", "script|debug")); // take the further arguments of Valkey
        mine.keySet().removeAll(Set.of("cluster|shards", "cluster|slots")); // not available while loading
        assertAlike(mine, theirs);
    }

    private static Map<String, String> ours() throws IOException {
        try (RunningServer server = RunningServer.inMemory();
                RemoteSubject client = new RemoteSubject(server.port())) {
            return describe(items(client.call("COMMAND")), new TreeMap<>());
        }
    }

    private static Map<String, String> described(PeerServer server) throws IOException {
        try (Peer peer = Peer.start(server)) {
            return describe(items(peer.call("COMMAND")), new TreeMap<>());
        }
    }

    private Map<String, String> describedByRedis88() throws IOException {
        try (RedisProcess redis = RedisProcess.start(new PeerProgram("redis-8.8").path(), directory);
                RemoteSubject client = new RemoteSubject(redis.port())) {
            return describe(items(client.call("COMMAND")), new TreeMap<>());
        }
    }

    private static void assertAlike(Map<String, String> mine, Map<String, String> theirs) {
        List<String> expected = new ArrayList<>();
        List<String> found = new ArrayList<>();
        mine.forEach((name, description) -> {
            String real = Objects.requireNonNullElse(theirs.get(name), "not in Redis");
            if (!real.equals(description)) {
                expected.add(name + " " + real);
                found.add(name + " " + description);
            }
        });
        assertEquals(String.join("\n", expected), String.join("\n", found));
    }

    private static List<?> items(Object reply) {
        return (List<?>) reply;
    }

    private static Map<String, String> describe(List<?> commands, Map<String, String> into) {
        for (Object command : commands) {
            List<?> fields = items(command);
            into.put(
                    String.valueOf(fields.get(0)).substring(1),
                    "arity=" + fields.get(1)
                            + " flags=" + sorted(fields.get(2))
                            + " range=" + fields.subList(3, 6)
                            + " categories=" + sorted(fields.get(6))
                            + " tips=" + fields.get(7)
                            + " keys=" + specs(items(fields.get(8))));
            describe(items(fields.get(9)), into);
        }
        return into;
    }

    private static Set<String> sorted(Object names) {
        TreeSet<String> sorted = new TreeSet<>();
        items(names).forEach(name -> sorted.add(String.valueOf(name)));
        return sorted;
    }

    /** Specs without notes, which are prose, and with their flags in order. */
    private static List<String> specs(List<?> specs) {
        List<String> texts = new ArrayList<>();
        for (Object spec : specs) {
            TreeMap<String, String> fields = new TreeMap<>();
            List<?> pairs = items(spec);
            for (int i = 0; i < pairs.size(); i += 2) {
                String name = String.valueOf(pairs.get(i));
                Object value = pairs.get(i + 1);
                if (!name.equals("$notes")) {
                    fields.put(name, name.equals("$flags") ? sorted(value).toString() : value.toString());
                }
            }
            // What a real server calls unknown is not declared here: such a command runs alone instead (SORT BY,
            // STORE).
            if (!fields.getOrDefault("$find_keys", "").contains("$unknown")) {
                texts.add(fields.toString());
            }
        }
        return texts;
    }

    @Test
    void documentsArgumentsAsRealServersDo() throws IOException {
        Map<String, String> mine = new TreeMap<>();
        try (RunningServer server = RunningServer.inMemory();
                RemoteSubject client = new RemoteSubject(server.port())) {
            documented(items(client.call("COMMAND", "DOCS")), mine);
        }
        Map<String, String> theirs = new TreeMap<>();
        documented(docs(PeerServer.REDIS_8_6), theirs);
        Map<String, String> newer = new TreeMap<>();
        documented(docs(PeerServer.REDIS_8_8), newer);
        newer.keySet().retainAll(OF_REDIS_8_8);
        theirs.putAll(newer);
        mine.keySet().removeAll(WIDENED);
        List<String> expected = new ArrayList<>();
        List<String> found = new ArrayList<>();
        mine.forEach((name, arguments) -> {
            String real = theirs.getOrDefault(name, arguments); // Valkey's DELIFEQ
            if (!real.equals(arguments)) {
                expected.add(name + " " + real);
                found.add(name + " " + arguments);
            }
        });
        assertEquals(String.join("\n", expected), String.join("\n", found));
    }

    /** Commands, subcommands, and the words that stand as they are among their arguments; vector sets and arrays are not supported. */
    @Test
    void hasWhatNewerServersDocument() throws IOException {
        Map<String, Set<String>> mine = new TreeMap<>();
        try (RunningServer server = RunningServer.inMemory();
                RemoteSubject client = new RemoteSubject(server.port())) {
            words(items(client.call("COMMAND", "DOCS")), mine);
        }
        Set<String> missing = new TreeSet<>();
        for (PeerServer peer : PeerServer.values()) {
            Map<String, Set<String>> theirs = new TreeMap<>();
            words(docs(peer), theirs);
            theirs.forEach((name, words) -> {
                if (!mine.containsKey(name)) {
                    missing.add(name);
                } else {
                    words.stream()
                            .filter(word -> !mine.get(name).contains(word))
                            .forEach(word -> missing.add(name + " " + word));
                }
            });
        }
        missing.removeIf(name -> name.matches("V[A-Z]+|ar[a-z]+"));
        assertEquals(new TreeSet<>(MISSING), missing);
    }

    private static void words(List<?> docs, Map<String, Set<String>> into) {
        for (int i = 0; i < docs.size(); i += 2) {
            Map<String, Object> fields = fields(docs.get(i + 1));
            Set<String> words = new TreeSet<>();
            words(fields, words);
            into.put(String.valueOf(docs.get(i)).substring(1), words);
            words(items(fields.getOrDefault("$subcommands", List.of())), into);
        }
    }

    private static void words(Map<String, Object> of, Set<String> into) {
        for (Object argument : items(of.getOrDefault("$arguments", List.of()))) {
            Map<String, Object> fields = fields(argument);
            if (fields.containsKey("$token")) {
                into.add(String.valueOf(fields.get("$token")).toUpperCase(Locale.ROOT));
            }
            words(fields, into);
        }
    }

    /** Of calls that follow the documentation, and of some that break off. */
    @Seeded(runs = 1, longRuns = 20)
    void findsKeysAsARealServerDoes(long seed) throws IOException {
        Random random = new Random(seed);
        try (RunningServer server = RunningServer.inMemory();
                RemoteSubject client = new RemoteSubject(server.port());
                RedisProcess process = RedisProcess.start(PeerServer.REDIS_8_6.program(), directory);
                RemoteSubject peer = new RemoteSubject(process.port())) {
            Map<String, String> known = new TreeMap<>();
            describe(items(client.call("COMMAND")), known);
            Map<String, List<?>> arguments = new TreeMap<>();
            arguments(items(peer.call("COMMAND", "DOCS")), arguments);
            arguments.keySet().retainAll(known.keySet());
            for (int i = 0; i < Tier.choose(1000, 3000); i++) {
                String name = new ArrayList<>(arguments.keySet()).get(random.nextInt(arguments.size()));
                List<String> call = new ArrayList<>(List.of(name.split("\\|")));
                arguments.get(name).forEach(argument -> draw(random, fields(argument), call));
                if (random.nextInt(8) == 0) {
                    call.subList(1 + random.nextInt(call.size()), call.size()).clear();
                }
                for (String question : List.of("GETKEYS", "GETKEYSANDFLAGS")) {
                    String[] words = Stream.concat(Stream.of("COMMAND", question), call.stream())
                            .toArray(String[]::new);
                    assertEquals(keys(peer.call(words)), keys(client.call(words)), String.join(" ", words));
                }
            }
        }
    }

    /** Keys with their flags in order. */
    private static Object keys(Object reply) {
        return reply instanceof List<?> items
                ? items.stream()
                        .map(item -> item instanceof List<?> key ? key.get(0) + " " + sorted(key.get(1)) : item)
                        .toList()
                : reply;
    }

    private static void arguments(List<?> docs, Map<String, List<?>> into) {
        for (int i = 0; i < docs.size(); i += 2) {
            Map<String, Object> fields = fields(docs.get(i + 1));
            into.put(String.valueOf(docs.get(i)).substring(1), items(fields.getOrDefault("$arguments", List.of())));
            arguments(items(fields.getOrDefault("$subcommands", List.of())), into);
        }
    }

    /** Adds an argument to a call as its documentation allows. */
    private static void draw(Random random, Map<String, Object> argument, List<String> call) {
        String flags = argument.getOrDefault("$flags", "").toString();
        if (flags.contains("optional") && random.nextBoolean()) {
            return;
        }
        int times = flags.contains("multiple") ? 1 + random.nextInt(3) : 1;
        for (int i = 0; i < times; i++) {
            if (argument.containsKey("$token") && (i == 0 || flags.contains("multiple_token"))) {
                call.add(argument.get("$token").toString().substring(1));
            }
            List<?> inner = items(argument.getOrDefault("$arguments", List.of()));
            switch (argument.get("$type").toString()) {
                case "$pure-token" -> {}
                case "$oneof" -> draw(random, fields(inner.get(random.nextInt(inner.size()))), call);
                case "$block" -> inner.forEach(one -> draw(random, fields(one), call));
                case "$integer" -> call.add(Integer.toString(random.nextInt(4)));
                default -> call.add(List.of("a", "b", "store", "count", "get").get(random.nextInt(5)));
            }
        }
    }

    private List<?> docs(PeerServer peer) throws IOException {
        try (RedisProcess process = RedisProcess.start(peer.program(), directory);
                RemoteSubject client = new RemoteSubject(process.port())) {
            return items(client.call("COMMAND", "DOCS"));
        }
    }

    /** Names of commands and their arguments. */
    private static void documented(List<?> docs, Map<String, String> into) {
        for (int i = 0; i < docs.size(); i += 2) {
            Map<String, Object> fields = fields(docs.get(i + 1));
            String name = String.valueOf(docs.get(i)).substring(1);
            Object arguments = fields.getOrDefault("$arguments", List.of());
            into.put(name, argumentTexts(arguments, EXTENDED.contains(name)).toString());
            documented(items(fields.getOrDefault("$subcommands", List.of())), into);
        }
    }

    private static List<String> argumentTexts(Object arguments, boolean isExtended) {
        List<String> texts = new ArrayList<>();
        for (Object argument : items(arguments)) {
            Map<String, Object> fields = fields(argument);
            String since = String.valueOf(fields.get("$since"));
            if (since.equals("$8.10.0") || (isExtended && since.matches("\\$[89]\\..*"))) {
                continue;
            }
            fields.remove("$display_text"); // optional, and not sent here
            fields.remove("$summary");
            fields.computeIfPresent("$flags", (name, flags) -> sorted(flags));
            fields.computeIfPresent("$arguments", (name, inner) -> argumentTexts(inner, isExtended));
            texts.add(fields.toString());
        }
        return texts;
    }

    private static Map<String, Object> fields(Object pairs) {
        Map<String, Object> fields = new TreeMap<>();
        for (int i = 0; i < items(pairs).size(); i += 2) {
            fields.put(String.valueOf(items(pairs).get(i)), items(pairs).get(i + 1));
        }
        return fields;
    }
}
