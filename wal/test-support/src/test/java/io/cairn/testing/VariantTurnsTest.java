package io.cairn.testing;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Properties;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class VariantTurnsTest {
    private final Properties original = System.getProperties();

    interface Tests {
        @Variant
        void b();

        @Variant
        void a();

        @Variant
        void c();

        void always();
    }

    @BeforeEach
    void copyProperties() {
        System.setProperties((Properties) original.clone());
    }

    @AfterEach
    void restoreProperties() {
        System.setProperties(original);
    }

    @ParameterizedTest
    @CsvSource({"ci, 0, a", "ci, 1, b", "ci, 2, c", "ci, 16777215, a", "full, 1, abc"})
    void theRotationSelectsOneVariantOutsideTheFullTier(String tier, String rotation, String selected) {
        System.setProperty("cairn.tier", tier);
        System.setProperty("cairn.rotation", rotation);
        assertEquals(selected, String.join("", VariantTurns.selected(Tests.class)));
    }

    /** The hash of the name is 97. */
    @ParameterizedTest
    @CsvSource({"ci, 0, 25", "ci, 1, 36", "ci, 2, 147", "ci, 16777215, 25", "full, 1, 1234567"})
    void theRotationSelectsEveryThirdRowOutsideTheFullTier(String tier, String rotation, String selected) {
        System.setProperty("cairn.tier", tier);
        System.setProperty("cairn.rotation", rotation);
        assertEquals(
                selected,
                IntStream.rangeClosed(1, 7)
                        .filter(row -> ArgumentTurns.hasTurn("a", row, 3))
                        .mapToObj(Integer::toString)
                        .collect(Collectors.joining()));
    }
}
