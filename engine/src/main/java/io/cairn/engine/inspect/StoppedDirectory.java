package io.cairn.engine.inspect;

import io.cairn.engine.directory.Checkpoint;
import io.cairn.engine.directory.DataDirectory;
import io.cairn.engine.directory.ImageView;
import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.StateRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.JoinedCursor;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.ScanPool;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.rocks.InspectedStore;
import io.cairn.platform.files.FsDirectory;
import io.cairn.wal.ExaminedWal;
import io.cairn.wal.WalOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Reads the keys of a data directory that no server has open, without changing it. It therefore cannot replay the WAL,
 * and sees the keys as of the last flush or image.
 *
 * <p><i>Thread-safe.</i>
 */
public final class StoppedDirectory {
    private StoppedDirectory() {}

    /** Whether a directory has the files of a data directory, as opposed to only dump files, for example. */
    public static boolean isDataDirectory(Path root) {
        return Files.exists(root.resolve("CURRENT")) || Files.exists(root.resolve("LOADING"));
    }

    /** Sends all libraries and keys to a sink, and returns the number of WAL bytes whose writes they lack. */
    public static long drain(Path root, EntrySink sink) throws IOException {
        ReadableDirectory.requireRoot(root);
        try (DataDirectory data = DataDirectory.openReadOnly(root)) {
            if (data == null) {
                throw new IOException("data directory " + root + " is in use by a running process: give the address of"
                        + " its server instead");
            }
            DataDirectory.Current current = data.current();
            data.requireComplete();
            return current == null || current.stage() == DataDirectory.Stage.MAKING
                    ? 0
                    : drain(data, current.generation(), sink);
        } catch (StorageException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    private static long drain(DataDirectory data, String generation, EntrySink sink) throws IOException {
        Path storePath = data.store(generation);
        Path imagePath = data.image(generation);
        try (InspectedStore store = Files.exists(storePath) ? InspectedStore.open(storePath) : null;
                RowView image = Files.exists(imagePath) ? ImageView.open(imagePath) : null) {
            if (store != null) {
                store.completeFlush();
            }
            // A directory has both after a change of the engine. The newer rows are those of the last run.
            RowView rows = offset(image) >= offset(store) ? image : store;
            AppliedState state = state(rows);
            if (rows == null || state == null) {
                throw new IOException(data.generation(generation) + " holds no data files: if its server runs with wal"
                        + " no, give its dump file instead");
            }
            Checkpoint.drain(new CompleteRows(rows), state, sink);
            Path wal = data.effectiveWal(generation);
            return Files.isDirectory(wal)
                    ? Math.max(
                            0,
                            ExaminedWal.ofNeeded(FsDirectory.existing(wal), WalOptions.defaults(), state.offset())
                                            .end()
                                    - state.offset())
                    : 0;
        }
    }

    /** A view whose cursors return complete meta rows, where the stored ones are heads. It does not own the rows. */
    private record CompleteRows(RowView rows) implements RowView {
        @Override
        public byte @Nullable [] get(Family family, byte[] key, ReadMode mode) {
            return rows.get(family, key, mode);
        }

        @Override
        public RowCursor cursor(Family family, byte[] from, byte @Nullable [] to, ReadMode mode) {
            return family == Family.META
                    ? JoinedCursor.over(rows, from, to, mode)
                    : rows.cursor(family, from, to, mode);
        }

        @Override
        public @Nullable ScanPool scanPool() {
            return rows.scanPool();
        }

        @Override
        public void close() {}
    }

    private static @Nullable AppliedState state(@Nullable RowView rows) {
        return rows == null ? null : StateRows.read(rows, AppliedState.MAX_DATABASES);
    }

    private static long offset(@Nullable RowView rows) {
        AppliedState state = state(rows);
        return state == null ? -1 : state.offset();
    }
}
