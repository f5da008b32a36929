package io.cairn.platform.text;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.charset.Charset;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class TextEncodingTest {
    private static final String TEXT = "gr\u00fc\u00df\r\n";

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
    void theMarkSelectsTheEncoding(Charset charset) {
        String file = "\uFEFF" + TEXT;
        assertEquals(TEXT + TEXT, TextEncoding.decode((file + file).getBytes(charset)));
        assertArrayEquals(TEXT.getBytes(UTF_8), TextEncoding.toUtf8(file.getBytes(charset)));
    }

    @Test
    void aFileWithoutAMarkKeepsItsBytes() {
        assertEquals(TEXT, TextEncoding.decode(TEXT.getBytes(UTF_8)));
        for (byte[] file : new byte[][] {{}, {-1}, {-17, -69}, {'a', -1, -2, 0}}) {
            assertArrayEquals(file, TextEncoding.toUtf8(file));
        }
    }
}
