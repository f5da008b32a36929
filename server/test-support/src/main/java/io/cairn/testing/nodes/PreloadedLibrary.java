package io.cairn.testing.nodes;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;

/**
 * Compiles the C libraries with which tests replace the file system calls of a server process.
 *
 * <p><i>Thread-safe.</i>
 */
public final class PreloadedLibrary {
    private static final Path COMPILER = Path.of("/usr/bin/cc");

    /** The directory of {@code aio-reads.h}, which the slow disk of the benchmarks uses too. */
    private static final Path HEADERS =
            Path.of(System.getProperty("cairn.root"), "bench/src/main/resources/io/cairn/bench/process");

    private PreloadedLibrary() {}

    /** Compiles the resource {@code name.c} into a directory, unless that has been done, and returns the library. */
    public static Path compile(String name, Path work) throws IOException, InterruptedException {
        assumeTrue(Files.isExecutable(COMPILER), "there is no C compiler for the library " + name);
        Path library = work.resolve(name + ".so");
        if (!Files.exists(library)) {
            Path source = work.resolve(name + ".c");
            try (InputStream text = Objects.requireNonNull(PreloadedLibrary.class.getResourceAsStream(name + ".c"))) {
                Files.copy(text, source);
            }
            Process compiler = new ProcessBuilder(
                            COMPILER.toString(),
                            "-shared",
                            "-fPIC",
                            "-pthread",
                            "-I" + HEADERS,
                            "-o",
                            library.toString(),
                            source.toString(),
                            "-ldl")
                    .redirectErrorStream(true)
                    .start();
            String messages = new String(compiler.getInputStream().readAllBytes(), ISO_8859_1);
            assertEquals(0, compiler.waitFor(), messages);
        }
        return library;
    }
}
