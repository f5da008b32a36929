package io.cairn.server.heap.paths;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.Tier;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Testbed;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs the {@link HeapAudit} on each {@link WayIn} and each {@link WayOut} of each {@link SampleValue}. CI runs one value in
 * each direction, and a part of the ways. The properties {@code cairn.values}, {@code cairn.in} and {@code cairn.out}
 * select others by regular expressions.
 */
@Timeout(value = 20, unit = TimeUnit.MINUTES)
final class ReservationsIT {
    /** A client may write an element of a quarter of the heap that the server itself leaves. */
    private static final int SIZE = Integer.getInteger("cairn.size", 22 << 20);

    @RegisterExtension
    final Testbed testbed = new Testbed();

    static List<SampleValue> values() {
        return select("cairn.values", 1, SampleValue.values());
    }

    /** Returns the constants that a property selects, or else those of the tier. */
    @SafeVarargs
    @SuppressWarnings("varargs") // The array is only read.
    static <T> List<T> select(String property, int forCi, T... all) {
        String wanted = System.getProperty(property);
        return wanted == null
                ? Tier.rotate(forCi, List.of(all))
                : Stream.of(all).filter(each -> each.toString().matches(wanted)).toList();
    }

    @ParameterizedTest
    @MethodSource("values")
    void reservationsCoverTheWaysIn(SampleValue value) throws IOException {
        try (Trial trial = new Trial(testbed, HeapAudit.PROGRAM, value, SIZE)) {
            for (WayIn way : select("cairn.in", 2, WayIn.values())) {
                if (way.takes(value)) {
                    trial.step(way);
                    Node node = trial.add();
                    if (way.write(trial, node)) {
                        trial.step("SAVE after " + way);
                        trial.assertHasKeys(node);
                    }
                    trial.discard(node);
                }
            }
        }
    }

    @ParameterizedTest
    @MethodSource("values")
    void reservationsCoverTheWaysOut(SampleValue value) throws IOException {
        try (Trial trial = new Trial(testbed, HeapAudit.PROGRAM, value, SIZE)) {
            Node node = trial.add();
            assertTrue(WayIn.CLIENT.write(trial, node), "the server has refused the keys");
            for (WayOut way : select("cairn.out", 3, WayOut.values())) {
                trial.step(way);
                way.read(trial, node);
            }
            trial.discard(node);
        }
    }
}
