package io.cairn.replication.simulation;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Random;
import java.util.stream.Stream;

/**
 * Simulates a power loss by removing some of the last unsynced records from the WAL of a data directory. Records before
 * the newest segment are kept, so that no file is missing.
 */
final class LostTail {
    private static final int SLOT_BYTES = 32;

    private LostTail() {}

    /** Cuts records off behind {@code durable}, any number of them. */
    static void cut(Path directory, long durable, Random random) throws IOException {
        Path newest;
        try (Stream<Path> files = Files.walk(directory)) {
            newest = files.filter(file -> file.toString().endsWith(".side"))
                    .sorted()
                    .reduce((one, next) -> next)
                    .orElseThrow();
        }
        try (FileChannel side = FileChannel.open(newest, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            long kept = side.size() / SLOT_BYTES;
            while (kept > 1 && random.nextInt(4) > 0 && startOfRecord(side, kept - 1) >= durable) {
                kept--;
            }
            side.truncate(kept * SLOT_BYTES);
        }
    }

    /** Where the record of a slot begins: at the end of the one before, or at the base that the header tells. */
    private static long startOfRecord(FileChannel side, long slot) throws IOException {
        ByteBuffer position = ByteBuffer.allocate(Long.BYTES);
        side.read(position, slot == 1 ? Long.BYTES : (slot - 1) * SLOT_BYTES);
        return position.flip().getLong();
    }
}
