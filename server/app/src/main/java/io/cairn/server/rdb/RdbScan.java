package io.cairn.server.rdb;

import io.cairn.engine.entry.EntrySink;
import io.cairn.server.tool.Console;
import io.cairn.server.tool.ProgressLine;
import io.cairn.server.tool.ToolException;
import io.cairn.snapshot.RdbFile;
import io.cairn.snapshot.rdb.CorruptRdbException;
import io.cairn.snapshot.rdb.RdbEvents;
import io.cairn.snapshot.rdb.RdbException;
import io.cairn.snapshot.rdb.RdbReadOptions;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/** Reads an RDB file into a sink and shows the progress. */
final class RdbScan implements RdbEvents {
    /** Accepts files from servers with any number of databases. */
    private static final RdbReadOptions OPTIONS = RdbReadOptions.DEFAULT.withDatabases(Integer.MAX_VALUE);

    private volatile long position;

    private RdbScan() {}

    static void read(Path file, EntrySink sink, Console console) throws IOException {
        if (Files.isDirectory(file)) {
            throw new ToolException(file + " is a directory", "give an RDB file, such as dump.rdb");
        }
        try {
            new RdbScan().scan(file, sink, console);
        } catch (NoSuchFileException e) {
            throw new ToolException(file + " does not exist", "check the path", e);
        } catch (AccessDeniedException e) {
            throw new ToolException(
                    "permission denied for " + file, "let user " + System.getProperty("user.name") + " read it", e);
        } catch (CorruptRdbException | IllegalArgumentException e) {
            throw new ToolException(file + ": " + e.getMessage(), "copy or save the file again", e);
        } catch (RdbException e) {
            throw new ToolException(file + ": " + e.getMessage(), "see docs/migration.md for what Cairn can read", e);
        } catch (IOException e) {
            throw new ToolException("cannot read " + file + ": " + e.getMessage(), "check the file and its disk", e);
        }
    }

    private void scan(Path file, EntrySink sink, Console console) throws IOException {
        double size = (double) Math.max(1, Files.size(file));
        ProgressLine progress = new ProgressLine(
                console.messages(), () -> ProgressLine.share(Math.min(1, position / size)) + "  reading " + file);
        try (progress) {
            RdbFile.load(file, sink, this, OPTIONS);
        }
    }

    @Override
    public void key(int db, long end) {
        position = end;
    }
}
