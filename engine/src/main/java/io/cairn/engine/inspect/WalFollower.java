package io.cairn.engine.inspect;

import io.cairn.engine.directory.DataDirectory;
import io.cairn.platform.files.Directory;
import io.cairn.platform.files.FsDirectory;
import io.cairn.wal.WalCursor;
import io.cairn.wal.WalIdentity;
import io.cairn.wal.WalOptions;
import io.cairn.wal.WalTruncatedException;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Instant;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads the commands in the WAL of a data directory, which a server may be using. It takes no lock and writes nothing,
 * so the server does not retain the WAL for it.
 *
 * <p>Reading fails at a gap: if retention deletes segments before they are read, or if a full resync or a rollback replaces
 * the WAL by one that does not continue what has been read. The message names the offset at which the WAL goes on.
 *
 * <p>The timestamps of records are not ordered, because the wall clock can step. A time range therefore filters the
 * side file entries of the whole WAL, and only an offset ends the reading.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class WalFollower implements Closeable {
    /**
     * The part of the WAL to read. Offsets refer to the first byte of a command.
     *
     * @param fromOffset the first offset, {@link #START} or {@link #END}
     * @param toOffset the offset at which to stop, exclusive
     * @param fromMillis the earliest time, or 0
     * @param toMillis the latest time
     */
    public record Range(long fromOffset, long toOffset, long fromMillis, long toMillis) {
        /** The oldest retained offset. */
        public static final long START = -1;
        /** The end of the WAL at the time at which it is opened. */
        public static final long END = -2;
    }

    /** Identifies a WAL directory. A replacement has the same path but another file key. */
    private record Location(Path path, @Nullable Object fileKey) {}

    private record OpenWal(
            Location location,
            Directory directory,
            WalCursor.Extent extent,
            WalCursor records,
            LoggedCommand command) {}

    private static final int LOCATE_ATTEMPTS = 3;

    private final DataDirectory data;
    private final Range range;
    private final Consumer<String> notices;
    private OpenWal wal;
    private WalIdentity identity; // as of the last look at the open WAL
    private long from;
    private long readTo; // the end of the last record that was read or skipped
    private boolean hasRead;
    private boolean isInRecord;
    private boolean isFinished;

    private WalFollower(DataDirectory data, Range range, Consumer<String> notices, Location location)
            throws IOException {
        this.data = data;
        this.range = range;
        this.notices = notices;
        this.from = range.fromOffset() == Range.END ? Long.MAX_VALUE : range.fromOffset();
        this.wal = open(location, from);
        this.identity = wal.extent.identity();
        this.readTo = wal.records.end();
    }

    /**
     * Opens the WAL of a data directory.
     *
     * @param notices receives a sentence if the WAL does not reach back to the earliest time
     * @throws IOException with cause and remedy if there is no readable WAL, or it lacks the first offset
     */
    public static WalFollower open(Path root, Range range, Consumer<String> notices) throws IOException {
        ReadableDirectory.requireRoot(root);
        DataDirectory data = DataDirectory.unlocked(root);
        Location location = locate(data);
        if (location == null) {
            throw new IOException("data directory " + root
                    + " has no WAL: either it holds no data yet, or its server runs" + " with wal no");
        }
        ReadableDirectory.requireFiles(location.path, "*");
        WalFollower follower = new WalFollower(data, range, notices, location);
        try {
            follower.checkFirstOffset();
        } catch (IOException e) {
            follower.close();
            throw e;
        }
        if (range.fromMillis() > 0 && range.fromOffset() == Range.START) {
            follower.checkFirstTime();
        }
        return follower;
    }

    private void checkFirstTime() throws IOException {
        long start = wal.extent.start();
        try (WalCursor records = new WalCursor(wal.directory, WalOptions.defaults(), start)) {
            if (start > 0 && records.next() && records.millis() > range.fromMillis()) {
                notices.accept(
                        "the WAL does not reach back that far; it starts at " + Instant.ofEpochMilli(records.millis()));
            }
        } catch (WalTruncatedException e) {
            // Reading reports what retention has just deleted.
        }
    }

    private void checkFirstOffset() throws IOException {
        long start = wal.extent.start();
        if (from >= 0 && from < start) {
            throw gap("offset " + from + " is no longer retained", start);
        } else if (from > wal.extent.lastBase()) {
            long end = end(wal);
            if (range.fromOffset() > end) {
                throw new IOException(
                        "offset " + from + " is beyond the end of the WAL: give one from " + start + " to " + end);
            }
            from = Math.min(from, end);
        }
    }

    private static GapException gap(String cause, long next) {
        return new GapException(cause + "; the WAL continues at offset " + next);
    }

    private static final class GapException extends IOException {
        private static final long serialVersionUID = 1;

        GapException(String message) {
            super(message);
        }
    }

    private static long end(OpenWal wal) throws IOException {
        try (WalCursor records = new WalCursor(wal.directory, WalOptions.defaults(), wal.extent.lastBase())) {
            while (records.next()) {
                // Only the entries are read.
            }
            return records.end();
        }
    }

    private static @Nullable Location locate(DataDirectory data) throws IOException {
        for (int attempt = 1; ; attempt++) {
            try {
                DataDirectory.Current current = data.current();
                if (current == null || current.stage() == DataDirectory.Stage.MAKING) {
                    return null;
                }
                Path path = data.effectiveWal(current.generation());
                return new Location(
                        path,
                        Files.readAttributes(path, BasicFileAttributes.class).fileKey());
            } catch (IOException e) {
                // The server may have switched the generation or renamed the WAL between two of these steps.
                if (attempt == LOCATE_ATTEMPTS && e instanceof NoSuchFileException) {
                    return null;
                } else if (attempt == LOCATE_ATTEMPTS) {
                    throw e;
                }
            }
        }
    }

    private static OpenWal open(Location location, long offset) throws IOException {
        Directory directory = FsDirectory.existing(location.path);
        WalCursor.Extent extent = WalCursor.Extent.of(directory);
        WalCursor records = new WalCursor(directory, WalOptions.defaults(), extent.baseOf(offset));
        return new OpenWal(location, directory, extent, records, new LoggedCommand(records));
    }

    /**
     * Returns the next command in the range, which is valid until the next call. Returns null if there is none yet, or
     * if the range {@linkplain #isFinished is finished}.
     */
    public @Nullable LoggedCommand next() throws IOException {
        while (!isFinished && (isInRecord || nextRecord())) {
            isInRecord = wal.command.next();
            if (isInRecord && wal.command.offset() >= range.toOffset()) {
                isFinished = true;
            } else if (isInRecord && wal.command.offset() >= from) {
                return wal.command;
            }
        }
        return null;
    }

    /** Whether the end of the range has been reached. */
    public boolean isFinished() {
        return isFinished;
    }

    private boolean nextRecord() throws IOException {
        while (true) {
            try {
                if (nextRecordOfOpenWal()) {
                    return true;
                }
                if (isFinished || !switchWal()) {
                    return false;
                }
            } catch (WalTruncatedException e) {
                if (!switchWal()) {
                    if (hasRead || range.fromOffset() != Range.START) {
                        throw gap("retention deleted offset " + e.requested() + " before it was read", e.start());
                    }
                    reopen(wal.location, e.start());
                }
            } catch (GapException e) {
                throw e;
            } catch (IOException e) {
                // The files of a replaced WAL disappear one by one, which looks like corruption.
                if (!switchWal()) {
                    throw e;
                }
            }
        }
    }

    private boolean nextRecordOfOpenWal() throws IOException {
        WalCursor records = wal.records;
        while (records.end() < range.toOffset() && records.next()) {
            hasRead = true;

            if (records.end() > from
                    && records.millis() >= range.fromMillis()
                    && records.millis() <= range.toMillis()) {
                if (!records.verify()) {
                    return false;
                }
                readTo = records.end();
                wal.command.begin(records.start(), records.db());
                return true;
            }
            readTo = records.end();
        }
        isFinished = records.end() >= range.toOffset();
        return false;
    }

    /** Continues in the WAL that has replaced the open one. Returns false if there is none. */
    private boolean switchWal() throws IOException {
        for (Location location = locate(data); location != null; ) {
            try {
                return switchTo(location);
            } catch (IOException e) {
                Location now = locate(data);
                if (location.equals(now)) {
                    throw e;
                }
                location = now; // it was renamed or replaced again meanwhile
            }
        }
        return false;
    }

    private boolean switchTo(Location location) throws IOException {
        WalCursor.Extent extent = WalCursor.Extent.of(FsDirectory.existing(location.path));
        if (location.equals(wal.location)) {
            if (location.equals(locate(data))) {
                identity = extent.identity();
            }
            return false;
        }
        long common = Math.min(readTo, identity.commonEnd(extent.identity()));
        long position = Math.max(extent.start(), common);
        if (position != common || position != readTo) {
            throw gap("a full resync or a rollback replaced the WAL after offset " + readTo, position);
        }
        reopen(location, position);
        identity = extent.identity();
        return true;
    }

    private void reopen(Location location, long position) throws IOException {
        OpenWal next = open(location, position);
        wal.records.close();
        wal = next;
        from = Math.max(from, position);
        readTo = position;
    }

    @Override
    public void close() throws IOException {
        wal.records.close();
    }
}
