package io.cairn.server.replication;

import io.cairn.server.differential.CommandGenerator;
import io.cairn.server.differential.Draw;
import io.cairn.server.differential.Families;
import io.cairn.server.differential.NewerGenerator;
import io.cairn.server.differential.Redis88Generator;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;

/**
 * Random calls of each data command, and the commands that create a value for them to work on.
 *
 * <p><i>Confined to the test's thread.</i>
 */
final class WriteSamples {
    /** The argument that the caller replaces with a result of DUMP. */
    static final String PAYLOAD = "PAYLOAD";

    static final String LIBRARY = "#!lua name=samples\nredis.register_function('run', function(_, args)"
            + " return redis.call(unpack(args)) end)";

    private static final int DRAWS = 40_000;
    private static final Set<String> CONTAINERS = Set.of("xgroup", "function", "himport");

    /** What the generators of the families lack, or rarely make succeed. Each KEY is a random key. */
    private static final String TEMPLATES = """
            blpop KEY KEY 0.001
            brpop KEY KEY 0.001
            blmove KEY KEY left right 0.001
            lmovem KEY KEY left left count 3 obo
            blmovem KEY KEY right left 0.001 exactly 2 bulk
            himport set KEY samples 1 2
            brpoplpush KEY KEY 0.001
            blmpop 0.001 2 KEY KEY right count 2
            bzpopmin KEY KEY 0.001
            bzpopmax KEY KEY 0.001
            bzmpop 0.001 2 KEY KEY max count 2
            sort KEY by weight:* get weight:* store KEY
            sort KEY by weight:*->w1 get weight:*->w2 alpha store KEY
            copy KEY KEY db 1
            move KEY 1
            swapdb 0 1
            flushdb
            flushall
            restore KEY 0 PAYLOAD
            restore KEY 100000 PAYLOAD replace
            restore-asking KEY 0 PAYLOAD
            rename-asking KEY KEY -1
            rename-asking KEY KEY 4000000000000 replace
            xidmprecord KEY producer message 1-1
            xadd KEY * f v
            xack KEY g 1-1
            xackdel KEY g ids 1 1-1
            xdel KEY 1-1
            xdelex KEY ids 1 1-1
            xclaim KEY g c1 0 1-1
            xnack KEY g fail ids 1 1-1
            pfdebug todense KEY
            function load replace LIBRARY
            function delete samples
            function flush
            function restore PAYLOAD replace
            json.set KEY $ {"n":1} nx
            json.set KEY $.other 1 xx
            json.set KEY $.other 1
            json.merge KEY $ {"other":2}
            json.mset KEY $ 1 KEY $.n 2
            json.mset KEY $ 1 KEY $ 2
            json.del KEY $.n
            json.forget KEY $
            json.clear KEY $.array
            json.toggle KEY $.flag
            json.strappend KEY $.text "more"
            json.arrappend KEY $.array 4
            json.arrinsert KEY $.array 1 5
            json.arrpop KEY $.array
            json.arrtrim KEY $.array 1 1
            json.numincrby KEY $.n 2
            json.nummultby KEY $.n 2
            json.numpowby KEY $.n 2
            bf.reserve KEY 0.01 10
            bf.add KEY w2
            bf.madd KEY w1 w2
            bf.insert KEY nocreate items w2
            bf.insert KEY capacity 10 items w2
            bf.loadchunk KEY 1 PAYLOAD
            ft.create other schema w1 tag
            ft.alter samples schema add w2 tag
            ft.aliasadd second samples
            ft.aliasupdate first samples
            ft.aliasdel first
            ft.dropindex samples dd
            """;

    private static final Map<String, String> VALUES = new TreeMap<>(Map.of(
            "string", "set KEY 12",
            "list", "rpush KEY w2 w1 w3",
            "set", "sadd KEY 1 2 w1 w2 w3 w4 w5 w6",
            "sorted-set", "zadd KEY 1 w1 2 w2 3 w3 4 w4 5 w5 6 w6",
            "geo", "geoadd KEY 13.36 38.11 w1 15.08 37.5 w2",
            "hash", "hset KEY w1 1",
            "hyperloglog", "pfadd KEY a b",
            "stream",
                    "xadd KEY 1-1 f v;xadd KEY 2-1 f v;xgroup create KEY g 0;xreadgroup group g c0 count 1 streams KEY >",
            "json", "json.set KEY $ {\"n\":3,\"flag\":true,\"text\":\"a\",\"array\":[1,2,3]}",
            "bf", "bf.add KEY w1"));

    private static final String INDEXED = "ft.create samples schema w1 numeric;ft.aliasadd first samples;hset KEY w1 1";

    private final Random random;
    private final Map<String, List<List<String>>> byCommand = new TreeMap<>();

    WriteSamples(Random random) {
        this.random = random;
        List<CommandGenerator> generators = new ArrayList<>(Families.generators());
        generators.add(new NewerGenerator(true, true));
        generators.add(new Redis88Generator());
        for (int i = 0; i < DRAWS; i++) {
            byte[][] args = generators.get(i % generators.size()).next(random);
            add(Arrays.stream(args).map(WriteSamples::text).toList());
        }
        for (String template : TEMPLATES.lines().toList()) {
            for (int i = 0; i < 100; i++) {
                add(Arrays.stream(template.split(" "))
                        .map(word -> word.equals("KEY") ? key() : word.equals("LIBRARY") ? LIBRARY : word)
                        .toList());
            }
        }
    }

    private static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }

    private void add(List<String> args) {
        String name = args.get(0).toLowerCase(Locale.ROOT);
        if (CONTAINERS.contains(name) && args.size() > 1) {
            name += "|" + args.get(1).toLowerCase(Locale.ROOT);
        }
        byCommand.computeIfAbsent(name, absent -> new ArrayList<>()).add(args);
    }

    String key() {
        return text(Draw.key(random));
    }

    boolean has(String command) {
        return byCommand.containsKey(command);
    }

    List<String> callOf(String command) {
        List<List<String>> calls = byCommand.getOrDefault(command, List.of());
        return calls.get(random.nextInt(calls.size()));
    }

    /** Returns the commands that create a value of a command group's type, or of any type if the group has none. */
    List<List<String>> valueFor(String group, String key) {
        List<String> all = List.copyOf(VALUES.values());
        String commands = VALUES.getOrDefault(
                group.equals("bitmap") ? "string" : group.replace('_', '-'), all.get(random.nextInt(all.size())));
        return Arrays.stream((group.equals("ft") ? INDEXED : commands).split(";"))
                .map(command -> Arrays.stream(command.split(" "))
                        .map(word -> word.equals("KEY") ? key : word)
                        .toList())
                .toList();
    }
}
