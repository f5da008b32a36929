package io.cairn.server.stats;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.replay.ControlCommand;
import io.cairn.engine.replay.StreamState;
import io.cairn.engine.resp.RequestDecoder;
import io.cairn.platform.threads.Threads;
import io.cairn.testing.Seeded;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class ReadSamplerTest {
    private final ReadSampler sampler = new ReadSampler();

    @Test
    void leavesOutLongCommandsAndContinues() {
        sampler.begin();
        sampler.add(0, "get", new byte[][] {{'x'}, new byte[ReadSampler.MAX_BYTES]});
        assertTrue(sampler.isOn());
        assertEquals(0, sampler.end().length);
        assertFalse(sampler.isOn());
    }

    @Seeded(runs = 3, longRuns = 100)
    void concurrentThreadsFillEachSampleWithCompleteCommandsInTheirDatabases(long seed) {
        for (int round = 0; round < 3; round++) {
            sampler.begin();
            List<Thread> threads = new ArrayList<>();
            for (int i = 0; i < 3; i++) {
                Random random = new Random(seed + 3L * round + i);
                threads.add(Threads.startDaemon("reader", () -> {
                    while (sampler.isOn()) {
                        int db = random.nextInt(3);
                        sampler.add(db, "hget", new byte[][] {{'x'}, new byte[db], new byte[random.nextInt(500)]});
                    }
                }));
            }
            threads.forEach(Threads::join);
            verify(ByteBuffer.wrap(sampler.end()));
        }
    }

    private static void verify(ByteBuffer sample) {
        assertTrue(sample.remaining() > ReadSampler.MAX_BYTES - 1000);
        RequestDecoder decoder = RequestDecoder.ofStream();
        StreamState state = new StreamState(0);
        while (sample.hasRemaining()) {
            byte[][] args = decoder.next(sample);
            if (state.advance(args) == ControlCommand.OTHER) {
                assertEquals("hget", new String(args[0], StandardCharsets.US_ASCII));
                assertEquals(state.db(), args[1].length);
            }
        }
    }
}
