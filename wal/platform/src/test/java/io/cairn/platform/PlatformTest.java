package io.cairn.platform;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.cairn.platform.Platform.Feature;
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
        assertEquals(List.of("daemonize", "a trial cluster"), refused("Mac OS X"));
        assertEquals(
                List.of("daemonize", "a trial cluster", "archive-command", "unixsocketperm", "min-replicas-to-ack"),
                refused("Windows 11"));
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
        List<String> names = new ArrayList<>();
        for (Feature feature : Feature.values()) {
            try {
                Platform.named(system).require(feature, IOException::new);
            } catch (IOException e) {
                names.add(String.valueOf(e.getMessage()).replaceFirst(" is not available on .*", ""));
            }
        }
        return names;
    }
}
