package io.cairn.wal;

import io.cairn.platform.files.Directory;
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
public record ExaminedWal(WalIdentity identity, long start, long end, int version) {
    /**
     * Runs the checks of recovery on all segments without modifying any file.
     *
     * @param neededFrom position from which all data must be present
     * @throws CorruptWalException if the WAL is corrupt in a way that a crash cannot explain, or the directory holds no
     *     WAL
     * @throws WalTooNewException if a later release wrote it
     */
    public static ExaminedWal of(Directory directory, WalOptions options, long neededFrom) throws IOException {
        WalState state = state(directory);
        return of(
                directory,
                state,
                Recovery.examine(directory, state, options.bootId().get(), neededFrom));
    }

    /** Like {@link #of}, but skips the corrupt segments before {@code neededFrom}, as {@link Wal#open} does. */
    public static ExaminedWal ofNeeded(Directory directory, WalOptions options, long neededFrom) throws IOException {
        WalState state = state(directory);
        return of(
                directory,
                state,
                Recovery.examineNeeded(directory, state, options.bootId().get(), neededFrom));
    }

    private static WalState state(Directory directory) throws IOException {
        WalState state = WalState.read(directory);
        if (state == null) {
            throw new CorruptWalException(WalState.FILE, -1, "identity file is missing");
        }
        return state;
    }

    private static ExaminedWal of(Directory directory, WalState state, Recovery recovery) throws IOException {
        return new ExaminedWal(state.identity(), recovery.start(), recovery.end(), WalState.version(directory));
    }
}
