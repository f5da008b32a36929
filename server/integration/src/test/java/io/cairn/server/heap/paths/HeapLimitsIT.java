package io.cairn.server.heap.paths;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.RotatedArguments;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Searches for the largest {@link SampleValue} that each {@link WayIn} accepts, on servers that the launcher has started with
 * {@code memory-budget 512mb}. Sizes that end a server lie between those that it accepts and those that it refuses, so a
 * bisection meets them. The largest accepted value must then leave by each {@link WayOut}.
 *
 * <p>The full tier pairs each value with one way, and {@code -Plongtests} runs all pairs. The properties of
 * {@link ReservationsIT} select others, and {@code -Dcairn.launcher=FILE} names the {@code cairn-server} of another build.
 */
@Timeout(value = 30, unit = TimeUnit.MINUTES)
final class HeapLimitsIT {
    private static final Logger LOG = LoggerFactory.getLogger(HeapLimitsIT.class);

    /** No element of this size fits into the heap. */
    private static final int MAX_SIZE = 128 << 20;

    /** The band of sizes with which one SADD has ended a replica was twice as wide. */
    private static final int RESOLUTION = 2 << 20;

    private static final Program LAUNCHED = new Program(
            Program.Kind.PEER,
            List.of(
                    "env",
                    "CAIRN_NO_BUILD=1",
                    System.getProperty(
                            "cairn.launcher",
                            Path.of(System.getProperty("cairn.root"), "bin", "cairn-server")
                                    .toString())),
            List.of("--memory-budget", "512mb", "--min-free-disk-bytes", "0"));

    @RegisterExtension
    final Testbed testbed = new Testbed();

    static Stream<Arguments> pairs() {
        List<WayIn> ways = ReservationsIT.select("cairn.in", 1, WayIn.values());
        boolean isEachPair = Boolean.getBoolean("cairn.long") || System.getProperty("cairn.in") != null;
        return ReservationsIT.values().stream()
                .flatMap(value -> (isEachPair ? ways.stream() : Stream.of(ways.get(value.ordinal() % ways.size())))
                        .filter(way -> way.takes(value))
                        .map(way -> Arguments.of(value, way)));
    }

    @Test
    void theLargestStreamEntryOfAClientIsSavedAndReachesBlockedReaders() throws IOException {
        try (Trial trial = new Trial(testbed, LAUNCHED, SampleValue.STREAM_ENTRY, 22 << 20)) {
            Node node = trial.add();
            assertTrue(WayIn.CLIENT.write(trial, node));
            WayOut.SAVE.read(trial, node);
            WayOut.BLOCKED_READERS.read(trial, node);
        }
    }

    @ParameterizedTest
    @CsvSource({"SET_MEMBERS, REPLICATION_STREAM", "HASH_VALUE, RDB_FILE", "LIST_ITEM, AOF_FILE"})
    @RotatedArguments(oneIn = 3)
    void aValueJustBeyondTheLimitIsRefused(SampleValue value, WayIn way) throws IOException {
        try (Trial trial = new Trial(testbed, LAUNCHED, value, (value.hasManyElements() ? 60 : 40) << 20)) {
            assertFalse(way.write(trial, trial.add()));
        }
    }

    @Tag("full")
    @ParameterizedTest
    @MethodSource("pairs")
    void noSizeEndsTheServerAndTheLargestLeavesAgain(SampleValue value, WayIn way) throws IOException {
        int accepted = 0;
        int refused = value.hasManyElements() ? 2 * MAX_SIZE : MAX_SIZE;
        while (refused - accepted > RESOLUTION) {
            int size = accepted + (refused - accepted) / 2;

            try (Trial trial = new Trial(testbed, LAUNCHED, value, size)) {
                trial.step(way);
                if (way.write(trial, trial.add())) {
                    accepted = size;
                } else {
                    refused = size;
                }
            }
        }
        LOG.info("the limit of {} by {} is {} MB", value, way, accepted >> 20);
        assertTrue(accepted > 0, "the server has refused every size");
        try (Trial trial = new Trial(testbed, LAUNCHED, value, accepted)) {
            Node node = trial.add();
            assertTrue(way.write(trial, node), "the server has accepted this size before");
            for (WayOut out : ReservationsIT.select("cairn.out", 1, WayOut.values())) {
                if (out != WayOut.BLOCKED_READERS) { // A client may be unable to write this size.
                    trial.step(out);
                    out.read(trial, node);
                }
            }
        }
    }
}
