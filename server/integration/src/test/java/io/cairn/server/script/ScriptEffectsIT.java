package io.cairn.server.script;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.server.differential.Answers;
import io.cairn.server.differential.CommandGenerator;
import io.cairn.server.differential.Families;
import io.cairn.server.differential.Peer;
import io.cairn.server.differential.RemoteSubject;
import io.cairn.testing.Latin1;
import io.cairn.testing.Seeded;
import io.cairn.testing.Tier;
import io.cairn.testing.server.Logged;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Checks that Cairn logs the same effects for a script as a real server propagates, including every MULTI. */
final class ScriptEffectsIT {
    private static final int SCRIPTS = Tier.choose(150, 400);
    /** Commands that do not go by chance or by the clock. */
    private static final Pattern SURE =
            Pattern.compile("(h|l|rp|z|pf).*|s(add|rem|move|diffstore|interstore|unionstore)");

    /** Runs commands whose words stand in ARGV behind their number. */
    private static final String EACH = """
            local i = 1
            while i <= #ARGV do
              local count = tonumber(ARGV[i])
              redis.CALL(unpack(ARGV, i + 1, i + count))
              i = i + count + 1
            end
            return i
            """;

    @Test
    void effectsAreThoseOfARealServer() throws IOException {
        String[] scripts = {
            "return 1",
            "return redis.call('get', 'k')",
            "return redis.call('set', 'k', '1')",
            "redis.call('set', 'k', '1') redis.call('incr', 'k')",
            "redis.call('set', 'k', '1') redis.call('get', 'k')",
            "redis.call('incr', 'k') error('x')",
            "redis.call('incr', 'k') redis.call('incr', 'j') error('x')",
            "redis.call('incr', 'k') redis.call('lpush', 'k', '1')",
            "redis.pcall('lpush', 'k', '1') redis.call('incr', 'k')",
            "redis.call('del', 'nothing')",
            "redis.call('set', 'k', '1.5') redis.call('incrbyfloat', 'k', '1') redis.call('getdel', 'k')",
            "redis.call('set', 'k', 'v', 'ex', '1000') redis.call('expire', 'k', '5000') redis.call('persist', 'k')",
            "redis.call('sadd', 's', 'only') redis.call('spop', 's')",
            "redis.call('set', 'k', 'v') redis.call('expire', 'k', '-1')",
            "redis.call('rpush', 'l', '3', '1', '2') redis.call('sort', 'l', 'store', 'm') redis.call('lmove', 'l', 'm', 'left', 'right')",
            "redis.set_repl(redis.REPL_ALL) redis.call('set', 'k', 'v')",
            "redis.replicate_commands() redis.call('set', 'k', 'v')",
            "redis.call('flushall')",
            "redis.call('set', 'k', 'v') redis.call('flushdb') redis.call('set', 'k', 'v')",
            "redis.call('swapdb', '0', '1') redis.call('set', 'k', 'v')",
            "redis.call('xadd', 's1', '1-1', 'f', 'v') redis.call('xgroup', 'create', 's1', 'g', '0')",
            "redis.call('pfadd', 'h', 'a', 'b') redis.call('pfcount', 'h')",
            "redis.call('ping') redis.call('time') redis.call('dbsize')",
            "local t = {} for i = 1, 50 do redis.call('rpush', 'long', i) end return redis.call('llen', 'long')",
        };
        try (Peer peer = Peer.start("--appendonly", "yes", "--appendfsync", "always");
                RunningServer server = RunningServer.start("--appendfsync", "always");
                RemoteSubject client = new RemoteSubject(server.port())) {
            for (String script : scripts) {
                compare(peer, server, client, Latin1.bytes("EVAL"), Latin1.bytes(script), Latin1.bytes("0"));
                compare(
                        peer,
                        server,
                        client,
                        Latin1.bytes("EVAL"),
                        Latin1.bytes(script),
                        Latin1.bytes("1"),
                        Latin1.bytes("k"));
                compare(peer, server, client, Latin1.bytes("EVAL_RO"), Latin1.bytes(script), Latin1.bytes("0"));
                String library = "#!lua name=l\nredis.register_function('f', function() " + script + " end)";
                compare(
                        peer,
                        server,
                        client,
                        Latin1.bytes("FUNCTION"),
                        Latin1.bytes("LOAD"),
                        Latin1.bytes("REPLACE"),
                        Latin1.bytes(library));
                compare(peer, server, client, Latin1.bytes("FCALL"), Latin1.bytes("f"), Latin1.bytes("0"));
                transaction(peer, server, client, script);
            }
        }
    }

    private static void transaction(Peer peer, RunningServer server, RemoteSubject client, String script)
            throws IOException {
        for (String[] call :
                new String[][] {{"MULTI"}, {"SET", "before", "1"}, {"EVAL", script, "0"}, {"INCR", "before"}}) {
            peer.call(call);
            client.call(call);
        }
        compare(peer, server, client, Latin1.bytes("EXEC"));
    }

    @Seeded(runs = 1, longRuns = 20)
    void effectsOfManyCommandsAreThoseOfARealServer(long seed) throws IOException {
        Random random = new Random(seed);
        List<CommandGenerator> generators = Families.generators();
        try (Peer peer = Peer.start("--appendonly", "yes", "--appendfsync", "always");
                RunningServer server = RunningServer.start("--appendfsync", "always");
                RemoteSubject client = new RemoteSubject(server.port())) {
            for (int i = 0; i < SCRIPTS; i++) {
                List<byte[]> call = new ArrayList<>();
                call.add(Latin1.bytes("EVAL"));
                call.add(Latin1.bytes(EACH.replace("CALL", random.nextInt(4) == 0 ? "call" : "pcall")));
                call.add(Latin1.bytes("0"));
                for (int left = random.nextInt(12); left > 0; left--) {
                    byte[][] args =
                            generators.get(random.nextInt(generators.size())).next(random);
                    if (SURE.matcher(new String(args[0], StandardCharsets.ISO_8859_1).toLowerCase(Locale.ROOT))
                            .matches()) {
                        call.add(Latin1.bytes(Integer.toString(args.length)));
                        call.addAll(List.of(args));
                    }
                }
                compare(peer, server, client, call.toArray(byte[][]::new));
            }
        }
    }

    private static void compare(Peer peer, RunningServer server, RemoteSubject client, byte[]... call)
            throws IOException {
        long theirStart = peer.appended();
        int ourStart = Logged.bytes(server).length;
        Object theirs = peer.call(call);
        Object ours = client.call(call);
        byte[] logged = Logged.bytes(server);
        String what = Answers.text(call);
        assertEquals(theirs, ours, what);
        assertEquals(
                lines(peer.appendedSince(theirStart)),
                lines(Arrays.copyOfRange(logged, ourStart, logged.length)),
                what);
    }

    /**
     * Ignores SELECT and the two clocks. So that every replica can replay them, Cairn logs HINCRBYFLOAT as HSET, and the
     * generators' hexadecimal scores in decimal.
     */
    private static String lines(byte[] stream) {
        List<String> lines = new ArrayList<>();
        for (String line : Logged.lines(stream)) {
            if (!line.startsWith("select ")) {
                String decimal = line.startsWith("z") ? line.replaceAll(" 0x(1p4|10)\\b", " 16") : line;
                lines.add(decimal.replaceAll("\\b\\d{13}\\b", "soon")
                        .replaceAll("(?s)^hsetex (.*) KEEPTTL FIELDS 1 ", "hset $1 "));
            }
        }
        return String.join("\n", lines);
    }
}
