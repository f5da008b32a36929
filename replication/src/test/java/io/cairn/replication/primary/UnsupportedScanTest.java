package io.cairn.replication.primary;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.snapshot.rdb.RdbDialect;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class UnsupportedScanTest {
    private static String encode(String... args) {
        StringBuilder text = new StringBuilder("*" + args.length + "\r\n");
        for (String arg : args) {
            text.append("$" + arg.length() + "\r\n" + arg + "\r\n");
        }
        return text.toString();
    }

    private static String payload(int version) {
        return "v".repeat(100) + (char) version + "\0checksum";
    }

    @ParameterizedTest
    @CsvSource({
        "COMMON, hpexpireat k 1 FIELDS 1 f, HPEXPIREAT",
        "VALKEY_9, HPEXPIREAT k 1 FIELDS 1 f,",
        "VALKEY_9_1, XIDMPRECORD k p i 1-0, XIDMPRECORD",
        "REDIS_8, XIDMPRECORD k p i 1-0,",
        "VALKEY_9, XADD k NOMKSTREAM IDMP p i MAXLEN = 5 1-0 f v, XADD",
        "VALKEY_9, XADD IDMP 1-0 ACKED IDMP,",
        "VALKEY_9, XTRIM k MINID = 5-0 LIMIT 3 ACKED, XTRIM",
        "VALKEY_9, XTRIM ACKED MAXLEN = 5,",
        "VALKEY_9, RESTORE k 0 REDIS_PAYLOAD REPLACE, RESTORE",
        "VALKEY_9, RESTORE k 0 VALKEY_PAYLOAD,",
        "REDIS_8, RESTORE k 0 VALKEY_PAYLOAD, RESTORE",
        "COMMON, RESTORE k 0 COMMON_PAYLOAD,"
    })
    void findsACommandHoweverTheStreamIsDivided(RdbDialect dialect, String command, String expected) {
        String call = command.replace("REDIS_PAYLOAD", payload(12))
                .replace("VALKEY_PAYLOAD", payload(80))
                .replace("COMMON_PAYLOAD", payload(9));
        String harmless =
                encode("MULTI") + encode("SET", "", encode("XNACK", "k").repeat(20)) + encode("SET", "XNACK", "v");
        byte[] stream = (harmless + encode(call.split(" ")) + encode("EXEC")).getBytes(ISO_8859_1);
        for (int step : List.of(1, 7, 50, stream.length)) {
            UnsupportedScan scan = new UnsupportedScan(new UnsupportedCommands(dialect));
            for (int at = 0; at < stream.length; at += step) {
                scan.scan(ByteBuffer.wrap(stream, at, Math.min(step, stream.length - at)));
            }
            assertEquals(expected, scan.found(), "in parts of " + step);
        }
    }
}
