package io.cairn.server.command.geo;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.Seeded;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RedisProcess;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that polygon searches return the same replies as in Valkey. */
final class PolygonIT {
    private static final int PLACES = 3000;
    private static final int SEARCHES = 400;

    private static final String LINES = """
            geoadd k 13.361389 38.115556 Palermo 15.087269 37.502669 Catania 12.758489 38.788135 edge1
            geosearch k bypolygon 4 10 30 20 30 20 50 10 50 withcoord withdist withhash asc
            GEOSEARCH k BYPOLYGON 4 10 30 20 30 20 50 10 50 DESC COUNT 2
            geosearch k bypolygon 4 10 30 20 30 20 50 10 50 count 2 any
            geosearch k bypolygon 4 10 30 20 30 20 50 10 50 km
            geosearch k bypolygon 3 0 0 20 0 20 50 withdist bypolygon 4 10 30 20 30 20 50 10 50
            geosearch k bypolygon 3 1 1 1 1 1 1
            geosearch k bypolygon 2 0 0 20 0 20 50
            geosearch k bypolygon 0 0 0 20 0 20 50
            geosearch k bypolygon -1 0 0 20 0 20 50
            geosearch k bypolygon 4 0 0 20 0 20 50
            geosearch k bypolygon 4 0 0 20 0 20 50 asc asc
            geosearch k bypolygon 3 0 0 20 0 20
            geosearch k bypolygon x 0 0 20 0 20 50
            geosearch k bypolygon 1e1 0 0 20 0 20 50
            geosearch k bypolygon 2147483647 0 0 20 0 20 50
            geosearch k bypolygon 2147483648 0 0 20 0 20 50
            geosearch k bypolygon -2147483648 0 0 20 0 20 50
            geosearch k bypolygon 9223372036854775807 0 0 20 0 20 50
            geosearch k bypolygon 99999999999999999999 0 0 20 0 20 50
            geosearch k bypolygon 3 0 0 20 x 200 50
            geosearch k bypolygon 3 0 0 20 0 200 50
            geosearch k bypolygon 3 0 0 20 0 nan 50
            geosearch k bypolygon 3
            geosearch k asc asc asc asc bypolygon
            geosearch k frommember Palermo bypolygon 3 0 0 20 0 20 50
            geosearch k fromlonlat 1 1 bypolygon 3 0 0 20 0 20 50
            geosearch k byradius 1 km bypolygon 2 0 0 20 0 20 50
            geosearch k bybox 1 1 km bypolygon 2 0 0 20 0 20 50
            geosearch k bypolygon 3 0 0 20 0 20 50 fromlonlat 1 1
            geosearch k bypolygon 3 0 0 20 0 20 50 frommember Palermo
            geosearch k bypolygon 3 0 0 20 0 20 50 byradius 1 km
            geosearch k bypolygon 3 0 0 20 0 20 50 bybox 1 1 km
            geosearch k bypolygon 3 0 0 20 0 20 50 any
            geosearch k bypolygon 3 0 0 20 0 20 50 storedist
            geosearch nokey bypolygon 3 0 0 20 0 20 50
            geosearch nokey bypolygon 2 0 0 20 0 20 50
            georadius k 1 1 1 km bypolygon 3 0 0 20 0 20 50
            geosearchstore d k bypolygon 4 10 30 20 30 20 50 10 50
            zrange d 0 -1 withscores
            geosearchstore distances k bypolygon 4 10 30 20 30 20 50 10 50 storedist
            zrange distances 0 -1
            geosearchstore d k bypolygon 4 10 30 20 30 20 50 10 50 withdist
            geosearchstore d k bypolygon 2 10 30 20 30 20 50
            geosearchstore d k bypolygon 3 -10 -30 -20 -30 -20 -50
            exists d
            set text 1
            geosearch text bypolygon 2 0 0 20 0 20 50
            """;

    @TempDir
    Path directory;

    /** Valkey prints coordinates with 17 decimal places, Redis 8.6 in the shortest form. */
    private static String shortened(String reply) {
        return Pattern.compile("\\$\\d+\r\n(-?\\d+\\.\\d{5,})\r\n")
                .matcher(reply)
                .replaceAll(match -> Double.parseDouble(match.group(1)) + "\r\n");
    }

    private static void assertAlike(List<String> lines, RawClient mine, RawClient theirs) throws IOException {
        List<String> expected = new ArrayList<>();
        List<String> found = new ArrayList<>();
        for (String line : lines) {
            expected.add(line + " -> " + shortened(theirs.call(line.split(" "))));
            found.add(line + " -> " + shortened(mine.call(line.split(" "))));
        }
        assertEquals(String.join("\n", expected), String.join("\n", found));
    }

    @Test
    void answersByteForByteAsValkeyDoes() throws Exception {
        try (RedisProcess valkey = RedisProcess.start(PeerServer.VALKEY_9_1.program(), directory);
                RunningServer ours = RunningServer.inMemory();
                RawClient mine = ours.connect();
                RawClient theirs = new RawClient(valkey.port())) {
            assertAlike(LINES.lines().toList(), mine, theirs);
            for (String member : List.of("Palermo", "Catania", "edge1")) { // the same number in another form
                assertEquals(score(theirs, member), score(mine, member));
            }
            for (String command : List.of("GEOSEARCH", "GEOSEARCHSTORE")) {
                String polygon = polygon(theirs.call("COMMAND", "DOCS", command));
                assertTrue(polygon.contains("BYPOLYGON"), polygon);
                assertEquals(polygon, polygon(mine.call("COMMAND", "DOCS", command)));
            }
        }
    }

    private static double score(RawClient client, String member) throws IOException {
        return Double.parseDouble(client.call("ZSCORE", "distances", member).split("\r\n")[1]);
    }

    /** The documentation of the argument, without the texts to show. */
    private static String polygon(String docs) {
        String[] words = Arrays.stream(docs.split("\r\n"))
                .filter(word -> !word.matches("[*$%~].*"))
                .toArray(String[]::new);
        String all = String.join(" ", words).replaceAll("display_text \\S+ ?", "");
        int start = all.indexOf("name polygon");
        return start < 0 ? all : all.substring(start, all.indexOf("name order", start));
    }

    @Seeded(runs = 1, longRuns = 10)
    void findsTheSamePlacesAsValkey(long seed) throws Exception {
        Random random = new Random(seed);
        try (RedisProcess valkey = RedisProcess.start(PeerServer.VALKEY_9_1.program(), directory);
                RunningServer ours = RunningServer.start();
                RawClient mine = ours.connect();
                RawClient theirs = new RawClient(valkey.port())) {
            List<String> lines = new ArrayList<>();
            for (int i = 0; i < PLACES; i++) {
                lines.add("geoadd places " + (random.nextDouble() * 360 - 180) + " " + (random.nextDouble() * 170 - 85)
                        + " place" + i);
            }
            for (int i = 0; i < SEARCHES; i++) {
                String options = List.of("", " asc", " desc count 20", " count 5 any", " count 30")
                        .get(random.nextInt(5));
                lines.add("geosearch places bypolygon " + vertices(random) + " withdist" + options);
            }
            assertAlike(lines, mine, theirs);
        }
    }

    /** Vertices around a point, in no order, so that sides cross. */
    private static String vertices(Random random) {
        int count = 3 + random.nextInt(6);
        double size = Math.pow(10, random.nextDouble() * 2);
        double longitude = random.nextDouble() * 360 - 180;
        double latitude = random.nextDouble() * 120 - 60;
        StringBuilder vertices = new StringBuilder().append(count);
        for (int i = 0; i < count; i++) {
            double east = longitude + (random.nextDouble() - 0.5) * size;
            double north = latitude + (random.nextDouble() - 0.5) * size;
            vertices.append(' ').append(Math.max(-180, Math.min(180, east)));
            vertices.append(' ').append(Math.max(-75, Math.min(75, north)));
        }
        return vertices.toString();
    }
}
