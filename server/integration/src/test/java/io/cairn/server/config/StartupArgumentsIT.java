package io.cairn.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RedisProcess;
import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compares how Cairn and a real server interpret the same command lines. */
class StartupArgumentsIT {
    private static final List<String> COMPARED =
            List.of("save", "timeout", "maxmemory", "maxmemory-samples", "loglevel");

    @TempDir
    Path directory = Path.of("");

    @BeforeEach
    void writeFiles() throws IOException {
        Files.createDirectory(directory.resolve("sub"));
        write("main.conf", "save 900 1\ntimeout 1000\n");
        write("more.conf", "timeout 2000\nmaxmemory 22mb\nsave 60 6\n");
        write("last.conf", "timeout 3000\n");
        write("nested.conf", "include " + directory + "/more.conf\nmaxmemory-samples 7\n");
        write("sub/here.conf", "maxmemory 33mb\n");
    }

    private void write(String name, String text) throws IOException {
        Files.writeString(directory.resolve(name), text);
    }

    private void compare(String... line) throws IOException {
        String[] options = new String[line.length];
        for (int i = 0; i < line.length; i++) {
            options[i] = line[i].replace("DIR", directory.toString());
        }
        Configuration ours = new Configuration();
        ConfigFile.load(ours, options);
        List<String> found = new ArrayList<>();
        List<String> expected = new ArrayList<>();
        try (RedisProcess peer = RedisProcess.startAsItIs(PeerServer.REDIS_8_6.program(), directory, options);
                RespClient client = peer.client()) {
            for (String name : COMPARED) {
                found.add(name + " " + ours.shown(Objects.requireNonNull(ours.find(name))));
                Object value = client.list("CONFIG", "GET", name).get(1);
                expected.add(name + " " + new String((byte[]) value, StandardCharsets.ISO_8859_1));
            }
        }
        assertEquals(expected, found, String.join(" ", line));
    }

    @Test
    void savePointsFromAllSourcesAccumulate() throws IOException {
        compare("DIR/main.conf", "--save", "300 10");
        compare("DIR/main.conf", "--save", "300", "10", "30", "100");
        compare("DIR/main.conf", "--save", "", "--save 5 5");
        compare("DIR/main.conf", "--save");
        compare("DIR/main.conf", "--save", "--timeout", "9000");
    }

    @Test
    void lastValueWins() throws IOException {
        compare("--include", "DIR/more.conf", "--timeout", "7000");
        compare("--timeout", "7000", "--include", "DIR/more.conf", "--include", "DIR/last.conf");
        compare("DIR/main.conf", "--include DIR/nested.conf", "--loglevel", "verbose");
        compare("--include", "DIR/*.conf");
        compare("--include", "DIR/none*.conf");
        compare("--dir", "DIR/sub", "--include", "here.conf");
    }
}
