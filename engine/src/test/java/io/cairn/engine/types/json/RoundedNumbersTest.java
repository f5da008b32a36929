package io.cairn.engine.types.json;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RoundedNumbersTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "0.12345678901234567890123",
                "[1,18446744073709551617]",
                "{\"a\\\\\":-9223372036854775809}",
                "9007199254740993.0",
                "1e-400",
                "1e999"
            })
    void findsANumberWhoseValueChanges(String text) {
        assertTrue(RoundedNumbers.occurIn(text.getBytes(UTF_8)));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "[0.1,-0,1.50,1E+2,true,false]",
                "18446744073709551615",
                "100000000000000000000000",
                "0.10000000000000001",
                "0.30000000000000004",
                "\"\\\"0.12345678901234567890123\""
            })
    void acceptsOtherSpellingsAndStrings(String text) {
        assertFalse(RoundedNumbers.occurIn(text.getBytes(UTF_8)));
    }
}
