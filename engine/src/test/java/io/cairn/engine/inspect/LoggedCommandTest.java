package io.cairn.engine.inspect;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.platform.files.FsDirectory;
import io.cairn.testing.Seeded;
import io.cairn.wal.Wal;
import io.cairn.wal.WalCursor;
import io.cairn.wal.WalOptions;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.io.TempDir;

/** Fuzzes the parser with records whose checksums are valid. */
final class LoggedCommandTest {
    private static final String VALID =
            "*2\r\n$6\r\nSELECT\r\n$2\r\n12\r\n\n*3\r\n$3\r\nset\r\n$0\r\n\r\n$4\r\na\r\nb\r\n";
    private static final String SYNTAX = "*$\r\n-019x";
    private static final int MUTATIONS = 300;

    @TempDir
    Path path;

    @Seeded(runs = 3, longRuns = 200)
    void readsARecordOrNamesTheInvalidOffset(long seed) throws IOException {
        Random random = new Random(seed);
        try (Wal wal = Wal.open(FsDirectory.open(path), WalOptions.defaults(), () -> 1, 0, () -> "id")) {
            wal.append(StandardCharsets.US_ASCII.encode(VALID), 0, 1);
            for (int i = 0; i < MUTATIONS; i++) {
                wal.append(mutated(random), 0, 1);
            }
        }
        try (WalCursor records = new WalCursor(FsDirectory.existing(path), WalOptions.defaults(), 0)) {
            LoggedCommand command = new LoggedCommand(records);
            assertTrue(records.next() && records.verify());
            assertEquals(List.of("SELECT", "12", "set", "", "a\r\nb"), arguments(command, records));
            assertEquals(12, command.db());
            int refused = 0;
            for (int i = 0; i < MUTATIONS; i++) {
                assertTrue(records.next() && records.verify());
                try {
                    assertTrue(String.join("", arguments(command, records)).length() < records.end() - records.start());
                } catch (IOException e) {
                    assertTrue(e.getMessage().endsWith("start at offset " + records.end()), e.getMessage());
                    refused++;
                }
            }
            assertTrue(refused > 0);
        }
    }

    private static ByteBuffer mutated(Random random) {
        byte[] bytes = VALID.getBytes(StandardCharsets.US_ASCII);
        for (int left = random.nextInt(4); left > 0; left--) {
            bytes[random.nextInt(bytes.length)] = (byte) SYNTAX.charAt(random.nextInt(SYNTAX.length()));
        }
        return ByteBuffer.wrap(random.nextBoolean() ? bytes : Arrays.copyOf(bytes, 1 + random.nextInt(bytes.length)));
    }

    private static List<String> arguments(LoggedCommand command, WalCursor records) throws IOException {
        List<String> all = new ArrayList<>();
        for (command.begin(records.start(), records.db()); command.next(); ) {
            while (command.nextArgument()) {
                all.add(new String(command.read(Integer.MAX_VALUE), StandardCharsets.US_ASCII));
            }
        }
        return all;
    }
}
