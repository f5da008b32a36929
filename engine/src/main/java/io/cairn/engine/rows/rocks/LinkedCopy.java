package io.cairn.engine.rows.rocks;

import io.cairn.platform.files.LocalFiles;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.rocksdb.RocksDB;

/**
 * Copies an open database by creating hard links to its SST and blob files.
 *
 * <p><i>Thread-safe.</i>
 */
public final class LinkedCopy {
    private LinkedCopy() {}

    /**
     * Creates an independent database in a new directory from the flushed data of an open one. It writes nothing to
     * that database, so it works even after RocksDB has stopped accepting writes. On failure the directory is removed.
     * RocksDB's own checkpoint is not used, because it blocks while compaction is behind.
     */
    public static void create(RocksDatabase database, Path directory, Path to) {
        database.work("link its files", db -> {
            db.disableFileDeletions();
            try {
                RocksDB.LiveFiles live = db.getLiveFiles(false);
                Files.createDirectories(to);
                for (String file : live.files) {
                    link(directory.resolve(LiveFile.nameOf(file)), live.manifestFileSize, to);
                }
                LocalFiles.sync(to);
            } catch (IOException e) {
                RocksCheckpoint.remove(to);
                throw RocksFailures.of("link its files", e);
            } finally {
                db.enableFileDeletions();
            }
        });
    }

    private static void link(Path file, long manifestBytes, Path to) throws IOException {
        String name = String.valueOf(file.getFileName());
        if (name.endsWith(".sst") || name.endsWith(".blob")) {
            Files.createLink(to.resolve(name), file); // these files are immutable
        } else if (name.startsWith("MANIFEST-")) {
            copy(file, to.resolve(name), manifestBytes);
            Files.writeString(to.resolve("CURRENT"), name + "\n");
            LocalFiles.sync(to.resolve("CURRENT"));
        } else if (!name.equals("CURRENT")) {
            copy(file, to.resolve(name), Files.size(file));
        }
    }

    private static void copy(Path from, Path to, long bytes) throws IOException {
        try (FileChannel in = FileChannel.open(from, StandardOpenOption.READ);
                FileChannel out = FileChannel.open(to, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
            for (long at = 0; at < bytes; ) {
                at += in.transferTo(at, bytes - at, out);
            }
            out.force(true);
        }
    }
}
