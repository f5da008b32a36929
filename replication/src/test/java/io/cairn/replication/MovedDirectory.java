package io.cairn.replication;

import java.io.IOException;
import java.nio.file.Path;

/** Lets a copy of a data directory pass for the original, for tests that copy a directory to simulate a crash. */
public final class MovedDirectory {
    private MovedDirectory() {}

    /** Updates the stamp in the file {@code quorum}, if there is one. */
    public static void markAsOriginal(Path directory) throws IOException {
        QuorumFile file = QuorumFile.read(directory);
        if (file != null) {
            new QuorumFile(file.node(), QuorumFile.newStamp(directory), file.bootId(), file.offset(), file.state())
                    .write(directory);
        }
    }
}
