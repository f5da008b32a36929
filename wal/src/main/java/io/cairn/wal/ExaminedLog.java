package io.cairn.wal;

import java.io.IOException;

/**
 * The result of inspecting a WAL read-only, without opening it.
 *
 * <p><i>Immutable.</i>
 *
 * @param identity the replication ids
 * @param start oldest retained position
 * @param end position after the last valid record
 * @param version format version of the identity file; version 1 holds only one former id
 */
public record ExaminedLog(LogIdentity identity, long start, long end, int version) {
    /**
     * Runs the checks of recovery on all segments without modifying any file.
     *
     * @param neededFrom position from which all data must be present
     * @throws CorruptLogException if the WAL is corrupt in a way that a crash cannot explain, or the directory holds no
     *     WAL
     * @throws LogTooNewException if a later release wrote it
     */
    public static ExaminedLog of(Directory directory, WalOptions options, long neededFrom) throws IOException {
        LogState state = state(directory);
        return of(
                directory,
                state,
                Recovery.examine(directory, state, options.bootId().get(), neededFrom));
    }

    /** Like {@link #of}, but skips the corrupt segments before {@code neededFrom}, as {@link Wal#open} does. */
    public static ExaminedLog ofNeeded(Directory directory, WalOptions options, long neededFrom) throws IOException {
        LogState state = state(directory);
        return of(
                directory,
                state,
                Recovery.examineNeeded(directory, state, options.bootId().get(), neededFrom));
    }

    private static LogState state(Directory directory) throws IOException {
        LogState state = LogState.read(directory);
        if (state == null) {
            throw new CorruptLogException(LogState.FILE, -1, "identity file is missing");
        }
        return state;
    }

    private static ExaminedLog of(Directory directory, LogState state, Recovery recovery) throws IOException {
        return new ExaminedLog(state.identity(), recovery.start(), recovery.end(), LogState.version(directory));
    }
}
