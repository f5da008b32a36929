package io.cairn.checks.tidy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.InstalledProgram;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Runs shellcheck on all shell scripts. {@code bin/cairn-test} installs it, and {@code .shellcheckrc} configures it. */
class ShellcheckTest {
    private static final Path ROOT = TidyTest.root();
    private static final List<String> DIRECTORIES = List.of("bin", "packaging", ".ci");

    /** A shebang, or the directive that names the shell of a sourced file. */
    private static final Pattern SHELL_SCRIPT = Pattern.compile("(?m)\\A#!.*\\b(ba|da)?sh\\b|^# shellcheck shell=");

    @Test
    void allShellScriptsPass() throws IOException, InterruptedException {
        List<String> scripts = scripts();
        assertTrue(
                scripts.containsAll(List.of("bin/cairn-server", "bin/.launch", "packaging/debian/postinst", ".ci/run")),
                "scripts are missing from " + scripts);

        List<String> command = new ArrayList<>(List.of(InstalledProgram.require("shellcheck"), "-x", "--format=gcc"));
        command.addAll(scripts);
        Process process = new ProcessBuilder(command)
                .directory(ROOT.toFile())
                .redirectErrorStream(true)
                .start();
        String findings = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, process.waitFor(), findings);
    }

    private static List<String> scripts() throws IOException {
        List<String> scripts = new ArrayList<>();
        for (String directory : DIRECTORIES) {
            try (Stream<Path> files = Files.walk(ROOT.resolve(directory))) {
                for (Path file : files.filter(Files::isRegularFile).sorted().toList()) {
                    String text = Files.readString(file, StandardCharsets.ISO_8859_1);
                    if (SHELL_SCRIPT.matcher(text).find()) {
                        scripts.add(ROOT.relativize(file).toString());
                    }
                }
            }
        }
        return scripts;
    }
}
