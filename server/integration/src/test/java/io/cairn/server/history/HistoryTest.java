package io.cairn.server.history;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Each test shows a history that the search must reject, and the nearest one that it must accept. */
final class HistoryTest {
    private static final int REPLICA = 9;

    @Test
    void keepsTheOrderOfAPipeline() {
        List<Call> others = List.of(
                call(1, "SET s:0 x", "OK", 0, 9), call(1, "GET s:1", "nil", 0, 9), call(2, "SET s:1 y", "OK", 0, 9));
        assertTrue(isLinearizable(others, call(2, "GET s:0", "x", 0, 9)));
        assertFalse(isLinearizable(others, call(2, "GET s:0", "nil", 0, 9)));
    }

    @Test
    void onlyAReplicaMayLag() {
        List<Call> write = List.of(call(1, "SET s:0 x", "OK", 0, 1));
        assertFalse(isLinearizable(write, call(2, "GET s:0", "nil", 2, 3)));
        assertTrue(isLinearizable(write, call(REPLICA, "GET s:0", "nil", 2, 3)));
        assertFalse(isLinearizable(
                List.of(call(Call.ADMIN, "SET s:0 x", "OK", 0, 1)), call(REPLICA, "GET s:0", "nil", 2, 3)));
        assertFalse(isLinearizable(write, call(REPLICA, "GET s:0", "x", 2, 3), call(REPLICA, "GET s:0", "nil", 4, 5)));
    }

    @Test
    void aRefusedWriteHasNoEffect() {
        List<Call> write = List.of(call(1, "SET s:0 x", Call.REFUSED.get(0), 0, 9));
        assertTrue(isLinearizable(write, call(2, "GET s:0", "nil", 0, 9)));
        assertFalse(isLinearizable(write, call(2, "GET s:0", "x", 0, 9)));
        assertFalse(isLinearizable(write, call(2, "GET s:0", Call.REFUSED.get(0), 0, 9)));
    }

    @Test
    void aKeyExpiresOnceAndOnTime() {
        List<Call> write = List.of(call(1, "SET s:0 x PX 10", "OK", 0, 1));
        assertFalse(isLinearizable(write, call(2, "GET s:0", "nil", 2, 9)));
        assertFalse(isLinearizable(write, call(2, "GET s:0", "x", 12, 13)));
        assertTrue(isLinearizable(write, call(2, "GET s:0", "x", 2, 20), call(2, "GET s:0", "nil", 2, 20)));
        assertFalse(isLinearizable(write, call(2, "GET s:0", "nil", 2, 20), call(2, "GET s:0", "x", 2, 20)));
    }

    @Test
    void execAbortsExactlyIfAWatchedKeyWasWritten() {
        Request exec = new Request(Request.Form.MULTI, 0, List.of(Command.of("SET s:0 y")));
        Call succeeded = new Call(1, false, exec, List.of("OK"), 4000, 5000);
        Call aborted = new Call(1, false, exec, Call.ABORTED, 4000, 5000);
        List<Call> watch = List.of(call(1, "WATCH s:0", "OK", 0, 1));
        Call write = call(2, "SET s:0 x", "OK", 2, 3);
        assertTrue(isLinearizable(watch, succeeded));
        assertFalse(isLinearizable(watch, aborted));
        assertFalse(isLinearizable(watch, write, succeeded));
        assertTrue(isLinearizable(watch, write, aborted));
    }

    private static boolean isLinearizable(List<Call> calls, Call... more) {
        return new History(Stream.concat(calls.stream(), Stream.of(more)).toList()).isLinearizable();
    }

    private static Call call(int client, String command, String reply, long sentMillis, long answeredMillis) {
        return new Call(
                client,
                client == REPLICA,
                Request.plain(0, command),
                List.of(reply),
                1000 * sentMillis,
                1000 * answeredMillis);
    }
}
