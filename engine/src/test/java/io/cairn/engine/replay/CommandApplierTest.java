package io.cairn.engine.replay;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.Encoding;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.resp.ProtocolException;
import io.cairn.engine.rows.memory.MemoryRowStore;
import io.cairn.platform.time.Clock;
import io.cairn.wal.WalIdentity;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ObjIntConsumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class CommandApplierTest {
    private final EngineContext context = new EngineContext(Clock.SYSTEM);
    private final Keyspace keyspace =
            new Keyspace(new MemoryRowStore(), null, AppliedState.empty(WalIdentity.of("a".repeat(40)), 4, 100, -1));
    private final CommittableBatch batch = new CommittableBatch(context, true);
    private final List<Long> acknowledged = new ArrayList<>();
    private final List<String> executed = new ArrayList<>();
    private int inRuns;
    private CommandApplier applier = applier();

    /** Knows SET key value, FLUSHALL, and FAIL key value, which fails after it has set the key. */
    private final class Executor implements CommandExecutor {
        @Override
        public void execute(CommandBatch inBatch, int db, byte[][] args) {
            assertTrue(inBatch.mode().isStreaming());
            executed.add(db + ":" + new String(args[0], US_ASCII));
            if (new String(args[0], US_ASCII).startsWith("NO")) {
                throw new UnexecutableException("unknown");
            }
            if (isExclusive(args)) {
                inBatch.whole().flush(db);
            } else {
                inBatch.set(db, args[1], MetaRow.of(ValueType.STRING, Encoding.RAW, false, MetaRow.NO_EXPIRY, args[2]));
            }
            if (new String(args[0], US_ASCII).equals("FAIL")) {
                throw new UnexecutableException("failed after its write", true);
            }
        }

        @Override
        public byte[] simpleKey(byte[][] args) {
            return args.length == 3 ? args[1] : null;
        }

        @Override
        public long executeInRun(CommandBatch inBatch, int db, byte[][] args, long beganNanos) {
            inRuns++;
            return CommandExecutor.super.executeInRun(inBatch, db, args, beganNanos);
        }

        @Override
        public boolean isExclusive(byte[][] args) {
            return new String(args[0], US_ASCII).equals("FLUSHALL");
        }

        @Override
        public void keys(int db, byte[][] args, ObjIntConsumer<byte[]> each) {
            if (args.length == 3) {
                each.accept(args[1], db);
            }
        }
    }

    private CommandApplier applier() {
        return new CommandApplier(batch, new Executor(), (offset, isSynced) -> acknowledged.add(offset), 100, 0);
    }

    @BeforeEach
    void open() {
        context.keyspace(keyspace);
        applier = applier();
    }

    private static String command(String... words) {
        StringBuilder text = new StringBuilder("*" + words.length + "\r\n");
        for (String word : words) {
            text.append('$').append(word.length()).append("\r\n").append(word).append("\r\n");
        }
        return text.toString();
    }

    private static ByteBuffer buffer(String text) {
        return ByteBuffer.wrap(text.getBytes(US_ASCII));
    }

    @Test
    void appliesCompleteUnitsAndBuffersTheRest() {
        String whole = command("SELECT", "2") + command("SET", "a", "1") + command("PING");
        String half = command("MULTI") + command("SET", "b", "2") + command("SELECT", "3");
        ByteBuffer bytes = buffer(whole + half + "*3\r\n$3\r\nSET\r\n$");
        applier.apply(bytes, 1);
        assertEquals(1, bytes.remaining(), "a line that is not whole");
        assertEquals(100 + whole.length(), keyspace.end());
        assertEquals(2, keyspace.state().streamDb());
        assertEquals(1, keyspace.state().keys(2));
        assertEquals(List.of("2:SET"), executed);

        ByteBuffer rest = buffer("$1\r\nc\r\n$1\r\n3\r\n" + command("EXEC"));
        applier.apply(rest, 1);
        assertEquals(0, rest.remaining());
        assertEquals(List.of("2:SET", "2:SET", "3:SET"), executed);
        assertEquals(3, keyspace.state().streamDb());
    }

    @Test
    void acknowledgesTheOffsetBeforeGetack() {
        String set = command("SET", "a", "1");
        String ask = command("REPLCONF", "GETACK", "*");
        applier.apply(buffer(set + ask + set), 1);
        assertEquals(List.of(100L + set.length()), acknowledged);
        assertEquals(100L + 2L * set.length() + ask.length(), keyspace.end());
    }

    @Test
    void runsExclusiveCommandsInOrderWithTheOthers() {
        String stream = command("SET", "a", "1") + command("FLUSHALL") + command("SET", "b", "1");
        applier.apply(buffer(stream), 1);
        assertEquals(1, keyspace.state().keys(0));
        assertEquals(100 + stream.length(), keyspace.end());
    }

    @Test
    void aBatchThatTheCallerHasOpenedStreamsOnlyDuringTheReplay() {
        batch.exclusively(() -> {
            applier.apply(buffer(command("SET", "a", "1") + command("FLUSHALL") + command("SET", "b", "1")), 1);
            assertFalse(batch.mode().isStreaming());
        });
        assertEquals(List.of("0:SET", "0:FLUSHALL", "0:SET"), executed);
    }

    @Test
    void commitsUnitsThatPrecedeCorruption() {
        String set = command("SET", "a", "1");
        assertThrows(ProtocolException.class, () -> applier.apply(buffer(set + "junk"), 1));
        assertEquals(100 + set.length(), keyspace.end());
        assertEquals(1, keyspace.state().keys(0));
    }

    @Test
    void neverSkipsAFailedCommand() {
        String fine = command("SET", "a", "1");
        String bad = command("MULTI") + command("SET", "b", "1") + command("NOT", "c") + command("EXEC");
        UnitFailedException failed =
                assertThrows(UnitFailedException.class, () -> applier.apply(buffer(fine + bad + fine), 1));
        assertEquals(100 + fine.length(), failed.position());
        assertEquals("NOT", failed.command());
        assertEquals("unknown", failed.getMessage());
        assertEquals(100 + fine.length(), keyspace.end(), "what precedes is committed");
        assertEquals(1, keyspace.state().keys(0), "nothing of the unit is there");
        assertFalse(batch.isOpen());
    }

    private void applyWithLookahead(String stream) throws IOException {
        try (WalCommands reader = CommandLookaheadTest.reader(stream.getBytes(US_ASCII), stream.length())) {
            CommandLookahead commands = applier.lookAhead(reader);
            for (byte[][] args; (args = commands.next(applier.db(), Long.MAX_VALUE)) != null; ) {
                applier.take(args, 100 + commands.position(), 1);
            }
            applier.commit(1);
        }
    }

    @Test
    void aFailureInARunRollsBackOnlyItsCommand() {
        String fine = command("SET", "a", "1") + command("SET", "b", "1") + command("SET", "c", "1");
        UnitFailedException failed = assertThrows(
                UnitFailedException.class, () -> applyWithLookahead(fine + command("FAIL", "d", "1") + fine));
        assertEquals(3, inRuns, "all but the command that opens the batch");
        assertEquals(100 + fine.length(), failed.position());
        assertEquals(100 + fine.length(), keyspace.end());
        assertEquals(3, keyspace.state().keys(0));
    }

    @Test
    void aRunFollowsSelectAndRefusesANonexistentDatabase() {
        String set = command("SET", "a", "1");
        String fine = set + command("SELECT", "3") + set + command("SELECT", "4");
        assertThrows(UnitFailedException.class, () -> applyWithLookahead(fine + set));
        assertEquals(1, inRuns);
        assertEquals(List.of("0:SET", "3:SET"), executed);
        assertEquals(100 + fine.length(), keyspace.end());
    }

    @Test
    void failedUnitRollsBackFlushall() {
        String fine = command("SET", "a", "1");
        String bad = command("MULTI") + command("FLUSHALL") + command("NOT", "c") + command("EXEC");
        assertThrows(UnitFailedException.class, () -> applier.apply(buffer(fine + bad), 1));
        assertEquals(100 + fine.length(), keyspace.end());
        assertEquals(1, keyspace.state().keys(0));
    }

    @Test
    void ignoresReplconfAndPingInTransactions() {
        String unit = command("MULTI") + command("REPLCONF", "GETACK", "*") + command("PING") + command("EXEC");
        applier.apply(buffer(unit), 1);
        assertEquals(100 + unit.length(), keyspace.end());
        assertEquals(List.of(), executed);
    }

    @Test
    void refusesNonexistentDatabases() {
        String fine = command("SELECT", "3") + command("SET", "a", "1");
        String beyond = command("MULTI") + command("SELECT", "99") + command("SET", "b", "1") + command("EXEC");
        UnitFailedException refused =
                assertThrows(UnitFailedException.class, () -> applier.apply(buffer(fine + beyond), 1_000));
        assertTrue(String.valueOf(refused.getMessage()).contains("database 99"), refused.getMessage());
        assertFalse(batch.isOpen());
    }
}
