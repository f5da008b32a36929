package io.cairn.server.rdb;

import io.cairn.engine.entry.EntrySink;
import io.cairn.server.persistence.DumpPaths;
import io.cairn.server.persistence.DumpReader;
import io.cairn.server.tool.Console;
import io.cairn.server.tool.ProgressLine;
import io.cairn.server.tool.ToolException;
import io.cairn.snapshot.rdb.CorruptRdbException;
import io.cairn.snapshot.rdb.RdbEvents;
import io.cairn.snapshot.rdb.RdbException;
import io.cairn.snapshot.rdb.RdbReadOptions;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;

/** Reads RDB files into a sink and shows the progress. */
final class RdbScan {
    /** Accepts files from servers with any number of databases. */
    static final RdbReadOptions OPTIONS = RdbReadOptions.DEFAULT.withDatabases(Integer.MAX_VALUE);

    private RdbScan() {}

    /** Expands directories and patterns, and checks the header of each file. */
    static List<Path> files(List<Path> arguments, Console console) throws IOException {
        List<Path> files = DumpPaths.expand(arguments, console::say);
        for (Path file : files) {
            if (Files.isDirectory(file)) {
                throw new ToolException(
                        file + " is a directory of append-only files", "give an RDB file, such as dump.rdb");
            }
            if (Files.exists(file) && !Files.isRegularFile(file)) {
                continue; // a pipe can be read only once
            }
            try {
                new DumpReader(file).checkHeader();
            } catch (IOException e) {
                throw explained(file, e);
            }
        }
        return files;
    }

    static void read(Path file, EntrySink sink, Console console) throws IOException {
        RdbEvents events = new RdbEvents() {
            @Override
            public void unsupportedModuleData(String type, long bytes) {
                console.say("ignoring unreadable auxiliary data of the module " + type + " in " + file);
            }
        };
        read(file, sink, events, OPTIONS, console);
    }

    static void read(Path file, EntrySink sink, RdbEvents events, RdbReadOptions options, Console console)
            throws IOException {
        long ignoredBytes;
        try {
            DumpReader reader = new DumpReader(file);
            ProgressLine progress = new ProgressLine(
                    console.messages(), () -> ProgressLine.share(reader.share()) + "  reading " + file);
            try (progress) {
                ignoredBytes = reader.read(sink, events, options, 0, -1).ignoredBytes();
            }
        } catch (IOException | IllegalArgumentException e) {
            throw explained(file, e);
        }
        if (ignoredBytes > 0) {
            console.say("ignoring " + ignoredBytes + " bytes after the RDB data in " + file);
        }
    }

    private static ToolException explained(Path file, Exception e) {
        if (e instanceof NoSuchFileException) {
            return new ToolException(file + " does not exist", "check the path", e);
        }
        if (e instanceof AccessDeniedException) {
            return new ToolException(
                    "permission denied for " + file, "let user " + System.getProperty("user.name") + " read it", e);
        }
        boolean isUnsupported = e instanceof RdbException && !(e instanceof CorruptRdbException);
        return new ToolException(
                file + ": " + e.getMessage(),
                isUnsupported
                        ? "see docs/start/migration.md for what Cairn can read"
                        : "check the file, or copy or save it again",
                e);
    }
}
