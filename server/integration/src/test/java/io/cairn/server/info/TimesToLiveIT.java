package io.cairn.server.info;

import static io.cairn.testing.peer.Await.await;

import io.cairn.embedded.EmbeddedCairn;
import io.cairn.testing.server.RawClient;
import java.io.IOException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that INFO reports the average TTL of keys. */
final class TimesToLiveIT {
    private static final long HOUR_MILLIS = 3_600_000;

    @ParameterizedTest
    @ValueSource(strings = {"memory", "rocksdb"})
    void averagesAreOfTheKeysThatExpire(String engine) throws Exception {
        try (EmbeddedCairn server =
                        EmbeddedCairn.builder().directive("engine", engine).start();
                RawClient client = new RawClient(server.port())) {
            long now = System.currentTimeMillis();
            for (int i = 0; i < 10_000; i++) { // more than are looked at in a round
                client.send("SET key" + i + " 1 PXAT " + (now + (i % 2 == 0 ? 100 : 200) * HOUR_MILLIS) + "\r\n");
            }
            for (int i = 0; i < 10_000; i++) {
                client.reply();
            }
            client.call("SET", "stays", "1");
            client.call("SELECT", "3");
            client.call("SET", "other", "1", "PXAT", Long.toString(now + 10 * HOUR_MILLIS));
            await("db0 has its average", () -> isAbout(client, 0, 150));
            await("db3 has its own", () -> isAbout(client, 3, 10));
            client.call("PERSIST", "other");
            await("nothing expires", () -> client.call("INFO", "keyspace").contains("db3:keys=1,expires=0,avg_ttl=0"));
        }
    }

    private static boolean isAbout(RawClient client, int db, long hours) throws IOException {
        Matcher line = Pattern.compile("db" + db + ":.*avg_ttl=(\\d+)").matcher(client.call("INFO", "keyspace"));
        return line.find() && Math.abs(Long.parseLong(line.group(1)) - hours * HOUR_MILLIS) < HOUR_MILLIS;
    }
}
