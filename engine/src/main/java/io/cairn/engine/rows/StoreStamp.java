package io.cairn.engine.rows;

import io.cairn.platform.Platform;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/**
 * Identifies one use of a RocksDB directory, for files that are never synced and are valid only directly after it.
 *
 * <p><i>Immutable.</i>
 */
public final class StoreStamp {
    private StoreStamp() {}

    /** Returns the boot ID with the identity of the file CURRENT, which RocksDB replaces on every open. */
    public static byte[] of(Path directory, String bootId) throws IOException {
        Path current = directory.resolve("CURRENT");
        if (!Files.exists(current) || !Platform.CURRENT.hasInodes()) {
            return new byte[] {0};
        }
        // The inode and ctime differ in every copy, however it is made, and stay the same when the directory is moved.
        Map<String, Object> attributes = Files.readAttributes(current, "unix:ino,ctime");
        String manifest = Files.readString(current, StandardCharsets.ISO_8859_1);
        return (bootId + " " + attributes.get("ino") + " " + attributes.get("ctime") + " " + manifest)
                .getBytes(StandardCharsets.UTF_8);
    }
}
