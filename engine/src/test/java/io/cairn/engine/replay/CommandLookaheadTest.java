package io.cairn.engine.replay;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.cairn.engine.Engine;
import io.cairn.engine.SimpleCommands;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.resp.ProtocolException;
import io.cairn.engine.resp.RequestEncoder;
import io.cairn.engine.resp.RequestTooLargeException;
import io.cairn.testing.Seeded;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Looking ahead changes neither the commands of a log, nor their positions, nor the place of an error. */
class CommandLookaheadTest {
    private static final int MAX_HEAP_BYTES = 5000;

    @Seeded(runs = 1, longRuns = 20)
    void returnsWhatThePlainReaderReturns(long seed, @TempDir Path directory) throws IOException {
        SplittableRandom random = new SplittableRandom(seed);
        SimpleCommands executor = new SimpleCommands();
        try (Engine engine = Engine.open(EngineOptions.defaults(directory), executor)) {
            for (int round = 0; round < 100; round++) {
                byte[] log = log(random);
                int readBytes = 1 + random.nextInt(50_000);
                List<String> expected = new ArrayList<>();
                try (WalCommands plain = reader(log, readBytes)) {
                    for (byte[][] args; (args = plain.next(MAX_HEAP_BYTES)) != null; ) {
                        expected.add(plain.position() + " " + Arrays.deepHashCode(args));
                    }
                } catch (ProtocolException e) {
                    expected.add(e.toString());
                }
                List<String> found = new ArrayList<>();
                try (WalCommands reader = reader(log, readBytes)) {
                    CommandLookahead ahead = new CommandLookahead(reader, engine.context(), executor);
                    ahead.beforeGroup(() -> {
                        if (random.nextInt(8) == 0) {
                            reader.fork().close();
                        }
                    });
                    for (byte[][] args; (args = ahead.next(0, MAX_HEAP_BYTES)) != null; ) {
                        found.add(ahead.position() + " " + Arrays.deepHashCode(args));
                        requireUpcoming(log, ahead);
                    }
                } catch (ProtocolException e) {
                    found.add(e.toString());
                }
                assertEquals(expected, found);
            }
        }
    }

    /** The limit shrinks with each command of a transaction, and is restored after it. */
    @ParameterizedTest
    @CsvSource({"1000, 10000, true", "10000, 1000, false"})
    void largeCommandHasTheLimitOfItsOwnCall(long earlierLimit, long ownLimit, boolean fits, @TempDir Path directory)
            throws IOException {
        ByteArrayOutputStream log = new ByteArrayOutputStream();
        log.writeBytes(RequestEncoder.encode("SET", "small", "v"));
        log.writeBytes(RequestEncoder.encode("SET", "large", "v".repeat(5000)));
        SimpleCommands executor = new SimpleCommands();
        try (Engine engine = Engine.open(EngineOptions.defaults(directory), executor);
                WalCommands reader = reader(log.toByteArray(), 500)) {
            CommandLookahead ahead = new CommandLookahead(reader, engine.context(), executor);
            assertNotNull(ahead.next(0, earlierLimit));
            if (fits) {
                assertNotNull(ahead.next(0, ownLimit));
                assertEquals(log.size(), ahead.position());
            } else {
                assertThrows(RequestTooLargeException.class, () -> ahead.next(0, ownLimit));
            }
        }
    }

    private static void requireUpcoming(byte[] log, CommandLookahead ahead) {
        ByteBuffer upcoming = ahead.upcoming();
        byte[] start = new byte[Math.min(50, upcoming.remaining())];
        upcoming.get(start);
        int from = (int) ahead.position();
        assertArrayEquals(Arrays.copyOfRange(log, from, from + start.length), start);
    }

    /** Returns a log that may have a command that is too large or a corrupt byte, or may be truncated. */
    private static byte[] log(SplittableRandom random) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        for (int i = 0; i < 300; i++) {
            int valueBytes = random.nextInt(1500) == 0 ? MAX_HEAP_BYTES : random.nextInt(40);
            out.writeBytes(
                    switch (random.nextInt(60)) {
                        case 0 -> new byte[] {'\n'};
                        case 1 -> RequestEncoder.encode("SELECT", "1");
                        default -> RequestEncoder.encode("SET", "key" + i, "v".repeat(valueBytes));
                    });
        }
        byte[] log = out.toByteArray();
        if (random.nextBoolean()) {
            log[random.nextInt(log.length)] = (byte) random.nextInt();
        }
        return random.nextInt(4) == 0 ? Arrays.copyOf(log, random.nextInt(log.length)) : log;
    }

    static WalCommands reader(byte[] log, int readBytes) {
        ByteBuffer rest = ByteBuffer.wrap(log);
        return new WalCommands(new CommandInput() {
            @Override
            public long position() {
                return rest.position();
            }

            @Override
            public long available() {
                return rest.remaining();
            }

            @Override
            public int read(ByteBuffer into) {
                int length = Math.min(readBytes, Math.min(rest.remaining(), into.remaining()));
                into.put(log, rest.position(), length);
                rest.position(rest.position() + length);
                return length;
            }

            @Override
            public void close() {}
        });
    }
}
