package io.cairn.server.persistence;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;

/**
 * Injects faults into the file access of a server process, with the preloaded library {@code bad-disk.c}:
 *
 * <ul>
 *   <li>{@code fails} and {@code hangs} affect all reads of SST files.
 *   <li>{@code refuses}, {@code unsynced} and {@code unreadable} affect writes, syncs and reads of the first sector.
 *       Their argument is an error number and a part of the path of the affected files.
 *   <li>{@code buffered} refuses direct I/O.
 * </ul>
 *
 * <p><i>Immutable.</i>
 */
public final class BadDisk {
    private static final Path COMPILER = Path.of("/usr/bin/cc");

    private final Path work;
    private final Path library;

    private BadDisk(Path work, Path library) {
        this.work = work;
        this.library = library;
    }

    /** Compiles the library into a directory, which also holds the files of the active faults. */
    public static BadDisk compile(Path work) throws IOException, InterruptedException {
        assumeTrue(Files.isExecutable(COMPILER), "there is no C compiler for the library bad-disk");
        Path source = work.resolve("bad-disk.c");
        Path library = work.resolve("bad-disk.so");
        try (InputStream text = Objects.requireNonNull(BadDisk.class.getResourceAsStream("bad-disk.c"))) {
            Files.copy(text, source);
        }
        Process compiler = new ProcessBuilder(
                        COMPILER.toString(), "-shared", "-fPIC", "-o", library.toString(), source.toString())
                .inheritIO()
                .start();
        assertEquals(0, compiler.waitFor());
        return new BadDisk(work, library);
    }

    /** The environment variables of a process that uses this disk. */
    public Map<String, String> environment() {
        return Map.of("LD_PRELOAD", library.toString(), "BAD_DISK", work.toString());
    }

    /** Activates a fault, and returns the file whose deletion clears it. */
    public Path inject(String fault, String argument) throws IOException {
        return Files.writeString(work.resolve(fault), argument);
    }
}
