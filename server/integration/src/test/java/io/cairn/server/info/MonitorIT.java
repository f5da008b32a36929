package io.cairn.server.info;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.types.WouldBlockStore;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RedisProcess;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compares the output of MONITOR with that of a real server. */
final class MonitorIT {
    private static final Pattern TIME = Pattern.compile("^\\+\\d+\\.\\d{6} ");
    private static final Pattern ADDRESS = Pattern.compile("127\\.0\\.0\\.1:\\d+]");
    private static final String END = "\"ECHO\" \"end\"\r\n";
    private static final String SCRIPT =
            "redis.call('set', KEYS[1], ARGV[1]) redis.pcall('lpush', KEYS[1], '1') return redis.call('get', KEYS[1])";

    private static final String[][] COMMANDS = {
        {"PING"},
        {"SET", "a", "x\0\u00ff\n\r\t\u0007\b\"\\ \u00e9\u007f"},
        {"get", "a"},
        {"LPUSH", "a", "1"},
        {"unknown", "a"},
        {"GET"},
        {"MULTI"},
        {"SET", "b", "1"},
        {"LPUSH", "b", "1"},
        {"EXEC"},
        {"MULTI"},
        {"SET", "b", "2"},
        {"DISCARD"},
        {"EXEC"},
        {"EVAL", SCRIPT, "1", "k", "7"},
        {"EVALSHA", "ffff", "0"},
        {"EVAL", "this is no script", "0"},
        {"MULTI"},
        {"EVAL", "return redis.call('get', 'b')", "0"},
        {"EXEC"},
        {"EVAL", "return redis.call('monitor')", "0"},
        {"MULTI"},
        {"MONITOR"},
        {"EXEC"},
        {"AUTH", "secret"},
        {"AUTH", "default", "secret"},
        {"HELLO", "3", "AUTH", "default", "secret"},
        {"HELLO", "2"},
        {"MIGRATE", "127.0.0.1", "1", "nokey", "0", "10", "AUTH", "secret"},
        {"CONFIG", "SET", "requirepass", ""},
        {"SELECT", "3"},
        {"INCR", "n"},
        {"SELECT", "0"},
        {"CLIENT", "ID"},
        {"SLOWLOG", "LEN"},
        {"SUBSCRIBE", "channel"},
        {"UNSUBSCRIBE", "channel"},
        {"PUBLISH", "channel", "message"},
        {"SCRIPT", "LOAD", "return 1"},
        {"KEYS", "none"},
        {"BLPOP", "nolist", "0.01"},
        {"ECHO", "end"},
    };

    @TempDir
    private Path directory;

    private static List<String> monitored(int port) throws IOException {
        try (RawClient monitor = new RawClient(port);
                RawClient wire = new RawClient(port)) {
            assertEquals("+OK\r\n", monitor.call("MONITOR"));
            for (String[] command : COMMANDS) {
                wire.call(command);
            }
            List<String> lines = linesTo(monitor, END);
            assertEquals("+RESET\r\n", monitor.call("RESET"));
            wire.call("PING");
            assertEquals("+PONG\r\n", monitor.call("PING"), "it does not listen any more");
            return lines;
        }
    }

    private static List<String> linesTo(RawClient monitor, String end) throws IOException {
        List<String> lines = new ArrayList<>();
        do {
            String line = monitor.reply();
            assertTrue(TIME.matcher(line).find(), line);
            lines.add(ADDRESS.matcher(TIME.matcher(line).replaceFirst("")).replaceFirst("client]"));
        } while (!lines.get(lines.size() - 1).endsWith(end));
        return lines;
    }

    @Test
    void showsWhatRedisShows() throws IOException {
        try (RedisProcess redis = RedisProcess.start(PeerServer.REDIS_8_6.program(), directory);
                RunningServer server = RunningServer.inMemory()) {
            assertEquals(String.join("", monitored(redis.port())), String.join("", monitored(server.port())));
        }
    }

    /** Commands that need the disk are abandoned and begun again elsewhere: nobody is to see them twice. */
    @Test
    void showsARetriedCommandOnce() throws IOException {
        try (RunningServer server = RunningServer.start();
                RawClient monitor = server.connect();
                RawClient wire = server.connect()) {
            WouldBlockStore.install(server.context(), new Random(1), 3);
            assertEquals("+OK\r\n", monitor.call("MONITOR"));
            StringBuilder expected = new StringBuilder();
            for (int i = 0; i < 200; i++) {
                String key = "k" + i;
                String script = "redis.call('incr', KEYS[1]) return redis.call('get', 'other')";
                wire.send(RawClient.request("GET", key) + RawClient.request("EVAL", script, "1", key));
                expected.append("[0 client] \"GET\" \"" + key + "\"\r\n");
                expected.append("[0 client] \"EVAL\" \"" + script + "\" \"1\" \"" + key + "\"\r\n");
                expected.append("[0 lua] \"incr\" \"" + key + "\"\r\n[0 lua] \"get\" \"other\"\r\n");
            }
            wire.send(RawClient.request("ECHO", "end"));
            expected.append("[0 client] ").append(END);
            assertEquals(expected.toString(), String.join("", linesTo(monitor, END)));
        }
    }
}
