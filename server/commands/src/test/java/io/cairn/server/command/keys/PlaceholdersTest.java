package io.cairn.server.command.keys;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.entry.StreamId;
import io.cairn.engine.types.spi.ValueCommands;
import io.cairn.server.command.CommandException;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class PlaceholdersTest {
    private static final int MAX_IDS = 100;

    private final Placeholders placeholders = new Placeholders(MAX_IDS);

    private void announce(int count) {
        for (int i = count; i > 0; i--) {
            placeholders.announce(new StreamId(i, 1));
        }
    }

    @Test
    void theSameIdsOfManyGroupsCountOnce() throws IOException {
        for (int group = 0; group < 20; group++) {
            announce(70);
        }
        placeholders.begin();
        assertEquals(70, placeholders.addUpTo(StreamId.LAST, new ValueCommands(new byte[1]), _ -> {}));
    }

    @Test
    void tooManyIdsAreRefused() {
        String reply = assertThrows(CommandException.class, () -> announce(MAX_IDS + 1))
                .reply();
        assertTrue(reply.startsWith("OOM"), reply);
    }
}
