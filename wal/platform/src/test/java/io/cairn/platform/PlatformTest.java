package io.cairn.platform;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class PlatformTest {
    @Test
    void linuxHasEveryFeature() {
        assertEquals(Platform.LINUX, Platform.CURRENT);
        assertEquals(List.of(), refused("Linux"));
    }

    @Test
    void otherSystemsRefuseFeaturesByName() {
        assertEquals(List.of("first: it needs Linux"), refused("Mac OS X"));
        assertEquals(List.of("first: it needs Linux", "second: it needs Linux or macOS"), refused("Windows 11"));
    }

    @ParameterizedTest
    @EnumSource
    void syncReportsAMissingFileAndKeepsTheContentOfAnother(Platform platform, @TempDir Path directory)
            throws IOException {
        Path file = directory.resolve("file");
        assertThrows(NoSuchFileException.class, () -> platform.sync(file));
        platform.sync(Files.writeString(file, "content"));
        platform.sync(directory);
        assertEquals("content", Files.readString(file));
    }

    private static List<String> refused(String system) {
        List<String> messages = new ArrayList<>();
        try {
            Platform.named(system).requireLinux("first", IOException::new);
        } catch (IOException e) {
            messages.add(e.getMessage());
        }
        try {
            Platform.named(system).requireUnix("second", IOException::new);
        } catch (IOException e) {
            messages.add(e.getMessage());
        }
        return messages.stream()
                .map(message -> message.replaceFirst(" is not available on [^:]+", ""))
                .toList();
    }
}
