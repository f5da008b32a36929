package io.cairn.engine;

import io.cairn.engine.keyspace.Keyspace;
import io.cairn.engine.replay.LogTail;
import io.cairn.wal.LogIdentity;
import io.cairn.wal.Wal;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A file with the writes that a former primary has to give up, since the new one never had them.
 *
 * <p>It holds commands as clients send them, {@code SELECT} included, so that {@code redis-cli --pipe} can run them. Its name says
 * which bytes of which history they were: {@code cut-off/FIRST-LAST-ID.resp}, with replication offsets. Of these files the newest
 * {@value #FILES_MOST} are kept. Without a write there is no file.
 *
 * <p>If the primary does not report its replication ids, the point of divergence is unknown. The file then holds the most recent writes,
 * some of which the primary may have, and its name starts with {@value #UNVERIFIED}.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class LostWrites implements LogTail.Changes, Closeable {
    static final int FILES_MOST = 20;

    private static final Logger LOG = LoggerFactory.getLogger(LostWrites.class);
    private static final int BUFFER_BYTES = 256 << 10;
    private static final long UNVERIFIED_MAX_BYTES = 64 << 20;
    private static final String UNVERIFIED = "unverified-";
    private static final String SUFFIX = ".resp";
    private static final Pattern NAME = Pattern.compile("(?:" + UNVERIFIED + ")?[0-9]+-([0-9]{1,18})-(.+)\\" + SUFFIX);

    private final Path directory;
    private final Path temporary;
    private @Nullable FileOutputStream disk;
    private @Nullable OutputStream out;
    private int selected = -1;
    private long commands;

    /** @param temporary where the file is written before it gets its name, in the same file system */
    LostWrites(Path directory, Path temporary) {
        this.directory = directory;
        this.temporary = temporary;
    }

    /** Keeps the writes that a log holds behind a position, and tells what else stands there. */
    static LogTail keep(DataDirectory data, Wal wal, long position, LogIdentity identity) throws IOException {
        return keep(data, wal, position, identity, "");
    }

    /**
     * Saves the writes that a full resynchronization is about to discard, or logs why that is not possible. A failure does not prevent the
     * resynchronization.
     *
     * @param own replication ids of {@code keyspace}
     * @param primary the primary's replication ids, or null if it did not report them
     * @param snapshotId the primary's current replication id, which comes with every snapshot
     */
    static void keepBeforeFullResync(
            DataDirectory data, Keyspace keyspace, LogIdentity own, @Nullable LogIdentity primary, String snapshotId) {
        long end = keyspace.end();
        long common = own.commonEnd(primary == null ? LogIdentity.of(snapshotId) : primary);
        if (common >= end || common < 0 && keyspace.state().allKeys() == 0) {
            return;
        }
        Wal wal = keyspace.wal();
        try {
            if (wal == null) {
                warnDiscarded("the WAL is disabled, so they cannot be saved", own, end);
            } else if (common >= 0) {
                if (common < wal.start()) {
                    warnDiscarded("those up to offset " + wal.start() + " are no longer in the WAL", own, end);
                }
                keep(data, wal, Math.max(common, wal.start()), own, "");
            } else if (primary == null) {
                warnDiscarded("grant +info to masteruser so that they can be identified", own, end);
                keep(data, wal, Math.max(end - UNVERIFIED_MAX_BYTES, wal.start()), own, UNVERIFIED);
            } else {
                warnDiscarded("the primary has no replication history in common with this node", own, end);
            }
        } catch (IOException | RuntimeException e) {
            warnDiscarded("saving them failed: " + e, own, end);
        }
    }

    private static void warnDiscarded(String detail, LogIdentity own, long end) {
        LOG.warn(
                "full resync discards local writes that the primary may not have id={} offset={} detail=\"{}\"",
                own.id(),
                end,
                detail);
    }

    private static LogTail keep(DataDirectory data, Wal wal, long position, LogIdentity identity, String prefix)
            throws IOException {
        long end = wal.end();
        deleteUnfinished(data.cutOffWrites(), identity, end);
        try (LostWrites writes = new LostWrites(data.cutOffWrites(), data.temporary("cut-off"))) {
            LogTail tail = LogTail.read(wal, position, writes);
            writes.keep(prefix, identity.id(), tail.position(), end);
            return tail;
        }
    }

    /**
     * Deletes files of writes that the log has still: they were not given up in the end, since a crash came before, or the primary changed. So
     * each write is in the data or in one file, whenever the process ends.
     *
     * @param end where the log ends
     */
    static void deleteUnfinished(Path directory, LogIdentity identity, long end) {
        if (!Files.exists(directory)) {
            return;
        }
        try (Stream<Path> files = Files.list(directory)) {
            for (Path file : files.toList()) {
                Matcher name = NAME.matcher(file.getFileName().toString());
                if (name.matches()) {
                    long last = Long.parseLong(name.group(1));
                    if (last <= end && identity.isValid(name.group(2), last)) {
                        LOG.info("writes were not given up, their file is deleted file={}", file);
                        Files.delete(file);
                    }
                }
            }
        } catch (IOException e) {
            LOG.warn("files of writes that were not given up could not be deleted reason=\"{}\"", e.toString());
        }
    }

    @Override
    public void unit(List<LogTail.Change> unit) throws IOException {
        OutputStream to = open();
        if (unit.size() > 1) {
            write(to, "MULTI");
        }
        for (LogTail.Change change : unit) {
            int db = Math.max(change.db(), 0);
            if (db != selected) {
                write(to, "SELECT", Integer.toString(db));
                selected = db;
            }
            write(to, change.args());
        }
        if (unit.size() > 1) {
            write(to, "EXEC");
        }
        commands += unit.size();
    }

    private OutputStream open() throws IOException {
        OutputStream open = out;
        if (open == null) {
            FileOutputStream file = new FileOutputStream(temporary.toFile());
            disk = file;
            open = new BufferedOutputStream(file, BUFFER_BYTES);
            out = open;
        }
        return open;
    }

    private static void write(OutputStream to, String... words) throws IOException {
        byte[][] args = new byte[words.length][];
        for (int i = 0; i < words.length; i++) {
            args[i] = words[i].getBytes(StandardCharsets.US_ASCII);
        }
        write(to, args);
    }

    private static void write(OutputStream to, byte[][] args) throws IOException {
        line(to, '*', args.length);
        for (byte[] arg : args) {
            line(to, '$', arg.length);
            to.write(arg);
            to.write('\r');
            to.write('\n');
        }
    }

    private static void line(OutputStream to, char kind, int number) throws IOException {
        to.write((kind + Integer.toString(number) + "\r\n").getBytes(StandardCharsets.US_ASCII));
    }

    /**
     * Gives the file its name, durably, if there was anything to write.
     *
     * @param position after which the writes stood in the log
     * @param end where the log ended
     */
    private void keep(String prefix, String id, long position, long end) throws IOException {
        FileOutputStream file = disk;
        OutputStream open = out;
        if (file == null || open == null) {
            return;
        }
        open.flush();
        file.getChannel().force(true);
        Files.createDirectories(directory);
        Path named = directory.resolve(prefix + (position + 1) + "-" + end + "-" + id + SUFFIX);
        Files.move(temporary, named, StandardCopyOption.ATOMIC_MOVE);
        DataDirectory.syncDirectory(directory);
        LOG.warn(
                "{} are kept in a file, commands={} id={} offset={} end={} file={}",
                prefix.isEmpty() ? "writes that the new primary never had" : "the most recent writes",
                commands,
                id,
                position,
                end,
                named);
        deleteOldest();
    }

    private void deleteOldest() throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            List<Path> newestFirst = files.filter(file -> file.toString().endsWith(SUFFIX))
                    .sorted(Comparator.comparingLong(
                                    (Path file) -> file.toFile().lastModified())
                            .reversed())
                    .toList();
            for (Path old : newestFirst.subList(Math.min(FILES_MOST, newestFirst.size()), newestFirst.size())) {
                Files.deleteIfExists(old);
            }
        }
    }

    @Override
    public void close() throws IOException {
        OutputStream open = out;
        if (open != null) {
            open.close();
            Files.deleteIfExists(temporary);
        }
    }
}
