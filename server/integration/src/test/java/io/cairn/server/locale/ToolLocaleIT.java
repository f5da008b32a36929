package io.cairn.server.locale;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.cli.Cairn;
import io.cairn.testing.server.JavaCommand;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs a command line tool in Turkish, where the capital of the letter i is not I. */
final class ToolLocaleIT {
    @TempDir
    private Path directory;

    @Test
    void acceptsAChoiceInLowerCase() throws Exception {
        String archive = directory.resolve("missing").toString();
        String data = directory.resolve("data").toString();
        List<String> words = List.of("backup", "restore", "--expired", "shifted", archive, data);
        ProcessBuilder tool = new ProcessBuilder(JavaCommand.of(List.of(), Cairn.class.getName(), words));
        String output = SystemLocale.run(SystemLocale.TURKISH.applyTo(tool), 1);
        assertTrue(output.contains(archive), output);
    }
}
