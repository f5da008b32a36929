package io.cairn.engine.replay;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.resp.ProtocolException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

class StreamStateTest {
    private final StreamState stream = new StreamState(-1);

    private ControlCommand advance(String... words) {
        return stream.advance(Arrays.stream(words)
                .map(word -> word.getBytes(StandardCharsets.US_ASCII))
                .toArray(byte[][]::new));
    }

    @Test
    void aTransactionIsOneUnitAndItsSelectOutlastsIt() {
        assertEquals(ControlCommand.MULTI, advance("Multi"));
        assertEquals(ControlCommand.SELECT, advance("select", "3"));
        assertEquals(ControlCommand.NONE, advance());
        assertEquals(ControlCommand.OTHER, advance("SET", "exec", "1"));
        assertTrue(stream.isWithinUnit());
        assertEquals(ControlCommand.EXEC, advance("EXEC"));
        assertFalse(stream.isWithinUnit());
        assertEquals(3, stream.db());
    }

    @Test
    void aMalformedSelectChangesNothing() {
        assertThrows(ProtocolException.class, () -> advance("SELECT"));
        assertThrows(ProtocolException.class, () -> advance("SELECT", "-2"));
        assertThrows(ProtocolException.class, () -> advance("SELECT", "2147483648"));
        assertEquals(-1, stream.db());
    }
}
