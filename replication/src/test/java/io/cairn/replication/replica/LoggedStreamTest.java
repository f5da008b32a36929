package io.cairn.replication.replica;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.cairn.engine.Engine;
import io.cairn.engine.SimpleCommands;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.resp.ProtocolException;
import io.cairn.replication.peer.SideMessage;
import io.cairn.testing.Seeded;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a primary's messages between commands are delivered in order and are not logged. */
class LoggedStreamTest {
    @TempDir
    private Path directory;

    private Engine engine;

    @BeforeEach
    void open() throws IOException {
        engine = Engine.open(EngineOptions.defaults(directory).inMemory(true), new SimpleCommands());
        engine.follow();
    }

    @AfterEach
    void close() throws IOException {
        engine.close();
    }

    private static String set(int valueBytes) {
        return US_ASCII.decode(Handshake.command("SET", "+", "+".repeat(valueBytes)))
                .toString();
    }

    @Seeded(runs = 4, longRuns = 200)
    void deliversEachMessageOnceEverythingBeforeItIsLogged(long seed) {
        Random random = new Random(seed);
        StringBuilder input = new StringBuilder();
        List<String> expected = new ArrayList<>();
        long logged = 0;
        for (int i = 0; i < 200; i++) {
            if (random.nextInt(3) == 0) {
                input.append("+message ").append(i).append("\r\n");
                expected.add("message " + i + " at " + logged);
            } else {
                String command = set(random.nextInt(random.nextInt(40) == 0 ? 1_500_000 : 50));
                input.append(command);
                logged += command.length();
            }
        }
        List<String> delivered = new ArrayList<>();
        LoggedStream stream = new LoggedStream(
                engine.intake(() -> true),
                0,
                Map.of(SideMessage.ANNOUNCEMENT, text -> delivered.add(text + " at " + engine.offset())));
        ByteBuffer bytes = US_ASCII.encode(input.toString());
        while (bytes.hasRemaining()) {
            int length = Math.min(bytes.remaining(), 1 + random.nextInt(random.nextInt(20) == 0 ? 500_000 : 20));
            stream.take(bytes.slice(bytes.position(), length));
            bytes.position(bytes.position() + length);
            if (random.nextBoolean()) {
                stream.settle();
            }
        }
        stream.settle();
        assertEquals(expected, delivered);
        assertEquals(logged, engine.offset());
    }

    @Test
    void ignoresUnknownHintsButRejectsAMessageThatHasSwallowedACommand() {
        LoggedStream stream =
                new LoggedStream(engine.intake(() -> true), 0, Map.of(SideMessage.ANNOUNCEMENT, text -> {}));
        stream.take(US_ASCII.encode("+HINTS AAAA\r\n"));
        assertThrows(ProtocolException.class, () -> stream.take(US_ASCII.encode("+HINTS AAAA" + set(1))));
        assertEquals(0, engine.offset());
    }

    @Test
    void rejectsOldRowsThatHaveSwallowedCommands() {
        LoggedStream stream =
                new LoggedStream(engine.intake(() -> true), 0, Map.of(SideMessage.ANNOUNCEMENT, text -> {}));
        assertThrows(ProtocolException.class, () -> stream.take(US_ASCII.encode("+ROWS\r\n" + set(1).repeat(5000))));
        assertEquals(0, engine.offset());
    }

    @Test
    void rejectsAMessageThatIsUnexpectedOrEndless() {
        LoggedStream plain = new LoggedStream(engine.intake(() -> true), 0, Map.of());
        assertThrows(ProtocolException.class, () -> plain.take(US_ASCII.encode("+message\r\n")));
        LoggedStream stream =
                new LoggedStream(engine.intake(() -> true), 0, Map.of(SideMessage.ANNOUNCEMENT, text -> {}));
        assertThrows(ProtocolException.class, () -> stream.take(US_ASCII.encode("+".repeat(100_000))));
    }
}
