package io.cairn.testing;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Properties;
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
}
