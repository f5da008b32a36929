package io.cairn.server.locale;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.cairn.testing.InstalledProgram;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;

/**
 * A locale of the C library for child processes. It need not be installed: the first test that uses it compiles it for
 * all test JVMs of the build.
 *
 * @param name the value of {@code LANG}, with its encoding
 * @param language the language of messages; {@code LANGUAGE} is set if it is not that of {@code name}
 */
record SystemLocale(String name, String language) {
    static final SystemLocale GERMAN = new SystemLocale("de_DE.UTF-8", "de");
    static final SystemLocale TURKISH = new SystemLocale("tr_TR.UTF-8", "tr");
    static final SystemLocale GERMAN_MESSAGES = new SystemLocale("tr_TR.UTF-8", "de");

    /** Its messages have bytes that are continuation bytes in UTF-8, so JNI truncates them. */
    static final SystemLocale POLISH_LATIN_2 = new SystemLocale("pl_PL.ISO-8859-2", "pl");

    private static final Path COMPILED = Path.of(System.getProperty("java.io.tmpdir"), "locales");

    /** Gives a process this locale. The test is skipped if its definition or its translations are missing. */
    ProcessBuilder applyTo(ProcessBuilder builder) throws IOException, InterruptedException {
        assumeTrue(
                Files.exists(Path.of("/usr/share/i18n/locales/de_DE"))
                        && Files.exists(Path.of("/usr/share/locale", language, "LC_MESSAGES/libc.mo")),
                "the packages locales and libc-l10n are not installed");
        compile();
        ProcessBuilder cat =
                new ProcessBuilder("cat", COMPILED.resolve("missing").toString());
        setVariables(cat.environment());
        String message = run(cat, 1);
        assertTrue(message.contains("missing"), message);
        assertFalse(message.contains("No such file"), this + " does not translate messages: " + message);
        setVariables(builder.environment());
        return builder;
    }

    private void setVariables(Map<String, String> environment) {
        environment.keySet().removeIf(variable -> variable.startsWith("LC_") || variable.equals("LANGUAGE"));
        environment.put("LOCPATH", COMPILED.toString());
        environment.put("LANG", name);
        if (!name.startsWith(language)) {
            environment.put("LANGUAGE", language);
        }
    }

    private void compile() throws IOException, InterruptedException {
        Path lockFile = Files.createDirectories(COMPILED).resolve(name + ".lock");
        try (FileChannel lock = FileChannel.open(lockFile, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            lock.lock(); // Closing the channel releases it.
            if (!Files.exists(COMPILED.resolve(name))) {
                String[] parts = name.split("\\.", 2);
                Path unfinished = COMPILED.resolve(name + ".tmp");
                String localedef = InstalledProgram.require("localedef");
                run(new ProcessBuilder(List.of(localedef, "-i", parts[0], "-f", parts[1], unfinished.toString())), 0);
                Files.move(unfinished, COMPILED.resolve(name));
            }
        }
    }

    /** Runs a process, checks its exit status, and returns its output with one character for each byte. */
    static String run(ProcessBuilder builder, int status) throws IOException, InterruptedException {
        Process process = builder.redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), ISO_8859_1);
        assertEquals(status, process.waitFor(), output);
        return output;
    }

    @Override
    public String toString() {
        return "LANG=" + name + (name.startsWith(language) ? "" : " LANGUAGE=" + language);
    }
}
