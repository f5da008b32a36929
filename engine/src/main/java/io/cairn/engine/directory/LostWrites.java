package io.cairn.engine.directory;

import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.replay.WalTail;
import io.cairn.engine.resp.RequestEncoder;
import io.cairn.engine.rows.ReadMode;
import io.cairn.platform.files.LocalFiles;
import io.cairn.platform.files.OpenFile;
import io.cairn.wal.TornBytes;
import io.cairn.wal.Wal;
import io.cairn.wal.WalIdentity;
import io.cairn.wal.WalReader;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Saves the writes that a former primary must discard because the new primary never received them.
 *
 * <p>The file holds commands in RESP, including {@code SELECT}, so {@code redis-cli --pipe} can execute them. Its name
 * gives the range of replication offsets and the replication ID: {@code cut-off/FIRST-LAST-ID.resp}. No file is created
 * if there are no writes.
 *
 * <p>If no client can have seen the writes acknowledged, because too few replicas had them, the name starts with
 * {@value #UNCOMMITTED}.
 *
 * <p>If the primary does not report its replication ids, the point of divergence is unknown. The file then holds the
 * most recent writes, some of which the primary may have, and its name starts with {@value #UNVERIFIED}.
 *
 * <p>The name of a file with the bytes of a torn WAL tail starts with {@value #TORN}. Parts of it are not valid RESP.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class LostWrites implements WalTail.Changes, Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(LostWrites.class);
    private static final int BUFFER_BYTES = 256 << 10;
    private static final long UNVERIFIED_MAX_BYTES = 64 << 20;
    private static final String UNVERIFIED = "unverified-";
    private static final String UNCOMMITTED = "uncommitted-";
    private static final String TORN = "torn-";
    private static final String SUFFIX = ".resp";
    private static final Pattern NAME = Pattern.compile(
            "(?:" + UNVERIFIED + "|" + UNCOMMITTED + "|" + TORN + ")?[0-9]+-([0-9]{1,18})-(.+)\\" + SUFFIX);

    private final DataDirectory data;
    private final Path directory;
    private final Path temporary;
    private @Nullable FileOutputStream disk;
    private @Nullable OutputStream out;
    private int selected = -1;
    private long commands;

    private LostWrites(DataDirectory data) {
        this.data = data;
        this.directory = data.cutOffWrites();
        this.temporary = data.temporary("cut-off");
    }

    /** Returns the files of saved writes, in no particular order. */
    public static List<Path> files(DataDirectory data) throws IOException {
        if (!Files.isDirectory(data.cutOffWrites())) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(data.cutOffWrites())) {
            return files.filter(
                            file -> NAME.matcher(file.getFileName().toString()).matches())
                    .toList();
        }
    }

    /** Returns whether one of the {@link #files} may have writes that a client has seen acknowledged. */
    public static boolean needsReview(Path file) {
        return !isTorn(file) && !String.valueOf(file.getFileName()).startsWith(UNCOMMITTED);
    }

    /** Returns whether one of the {@link #files} has the bytes of a torn tail instead of complete commands. */
    public static boolean isTorn(Path file) {
        return String.valueOf(file.getFileName()).startsWith(TORN);
    }

    /** Saves the bytes that recovery truncates. A failure, such as a full disk, does not prevent the start. */
    static TornBytes ofTornTail(DataDirectory data) {
        return (id, position, segment, offset) -> {
            try (LostWrites writes = new LostWrites(data)) {
                long bytes = writes.copy(segment, offset);
                Path file = writes.publish(TORN, id, position, position + bytes);
                LOG.warn("saved the torn WAL tail id={} offset={} bytes={} file={}", id, position, bytes, file);
            } catch (IOException e) {
                LOG.error("failed to save the torn WAL tail id={} offset={}", id, position, e);
            }
        };
    }

    /** Copies a file from an offset to its end, and returns the number of bytes. */
    private long copy(OpenFile from, long offset) throws IOException {
        OutputStream to = open();
        ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);
        long size = from.size();
        for (long at = offset; at < size; at += buffer.limit()) {
            from.readFully(buffer.clear().limit((int) Math.min(BUFFER_BYTES, size - at)), at);
            to.write(buffer.array(), 0, buffer.limit());
        }
        return size - offset;
    }

    /**
     * Saves the part of the WAL that a replica could not apply, before its promotion discards it. The bytes are copied
     * without parsing, because they may be malformed or too large for the heap. A failure does not prevent the
     * promotion.
     */
    public static void keepUnapplied(DataDirectory data, Wal wal, AppliedState state) {
        WalIdentity own = state.identity();
        long applied = state.offset();
        long end = wal.end();
        deleteUnfinished(data.cutOffWrites(), own, end);
        try (LostWrites writes = new LostWrites(data);
                WalReader reader = wal.reader(applied)) {
            OutputStream to = writes.open();
            to.write(RequestEncoder.encode("SELECT", Integer.toString(Math.max(state.streamDb(), 0))));
            ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);
            while (reader.read(buffer.clear()) > 0) {
                to.write(buffer.array(), 0, buffer.position());
            }
            Path file = writes.publish("", own.id(), applied, end);
            LOG.warn(
                    "saved the writes that could not be applied id={} offset={} end={} file={}",
                    own.id(),
                    applied,
                    end,
                    file);
        } catch (IOException | RuntimeException e) {
            LOG.error(
                    "failed to save the writes that could not be applied id={} offset={} end={}",
                    own.id(),
                    applied,
                    end,
                    e);
        }
    }

    /** Saves the writes that the WAL holds after {@code position} and returns a summary of that tail. */
    public static WalTail keep(DataDirectory data, Wal wal, long position, WalIdentity identity, Discarded discarded)
            throws IOException {
        return keep(data, wal, position, identity, discarded == Discarded.UNACKNOWLEDGED ? UNCOMMITTED : "");
    }

    /**
     * Saves the writes that a full resynchronization is about to discard, or logs why that is not possible. A failure
     * does not prevent the resynchronization.
     *
     * @param primary the primary's replication ids
     * @param hasAllIds whether the primary has reported them; otherwise only the id of its snapshot is known
     */
    public static void keepBeforeFullResync(
            DataDirectory data,
            Wal wal,
            Keyspace keyspace,
            WalIdentity primary,
            boolean hasAllIds,
            Discarded discarded) {
        WalIdentity own = keyspace.state().identity();
        long end = wal.end();
        long common = own.commonEnd(primary);
        if (!mayLoseWrites(keyspace, common, end)) {
            return;
        }
        try {
            if (common >= 0) {
                if (common < wal.start()) {
                    warnDiscarded("those up to offset " + wal.start() + " are no longer in the WAL", own, end);
                }
                keep(data, wal, Math.max(common, wal.start()), own, discarded);
            } else if (!hasAllIds) {
                warnDiscarded("grant +info to masteruser so that they can be identified", own, end);
                keep(data, wal, Math.max(end - UNVERIFIED_MAX_BYTES, wal.start()), own, UNVERIFIED);
            } else {
                warnDiscarded("the primary has no replication history in common with this node", own, end);
            }
        } catch (IOException | RuntimeException e) {
            warnDiscarded("saving them failed: " + e, own, end);
        }
    }

    /** Logs that a full resynchronization is about to discard writes of a node without a WAL, if it may. */
    public static void reportBeforeFullResync(Keyspace keyspace, WalIdentity primary) {
        AppliedState state = keyspace.state();
        WalIdentity own = state.identity();
        if (mayLoseWrites(keyspace, own.commonEnd(primary), state.offset())) {
            warnDiscarded("the WAL is disabled, so they cannot be saved", own, state.offset());
        }
    }

    private static boolean mayLoseWrites(Keyspace keyspace, long commonEnd, long end) {
        return commonEnd < end && (commonEnd >= 0 || keyspace.mayHaveKeys(ReadMode.DISK));
    }

    private static void warnDiscarded(String detail, WalIdentity own, long end) {
        LOG.warn(
                "full resync discards local writes that the primary may not have id={} offset={} detail=\"{}\"",
                own.id(),
                end,
                detail);
    }

    private static WalTail keep(DataDirectory data, Wal wal, long position, WalIdentity identity, String prefix)
            throws IOException {
        long end = wal.end();
        deleteUnfinished(data.cutOffWrites(), identity, end);
        try (LostWrites writes = new LostWrites(data)) {
            WalTail tail = WalTail.read(wal, position, writes);
            // A forced promotion gives up committed writes.
            boolean isContradicted = prefix.equals(UNCOMMITTED) && tail.hasCommittedWrites();
            Path file = writes.publish(isContradicted ? "" : prefix, identity.id(), tail.position(), end);
            if (file != null) {
                LOG.warn(
                        "saved {} commands={} id={} offset={} end={} file={}",
                        prefix.equals(UNVERIFIED)
                                ? "the most recent writes"
                                : "the writes that the new primary never received",
                        writes.commands,
                        identity.id(),
                        tail.position(),
                        end,
                        file);
            }
            return tail;
        }
    }

    /**
     * Deletes files whose writes are still in the WAL, because a crash or a change of primary prevented the rollback.
     * Each write is therefore either in the data or in exactly one file, whenever the process exits.
     *
     * @param end the end offset of the WAL
     */
    public static void deleteUnfinished(Path directory, WalIdentity identity, long end) {
        if (!Files.exists(directory)) {
            return;
        }
        try (Stream<Path> files = Files.list(directory)) {
            for (Path file : files.toList()) {
                Matcher name = NAME.matcher(file.getFileName().toString());
                if (name.matches() && !isTorn(file)) {
                    long last = Long.parseLong(name.group(1));
                    if (last <= end && identity.isValid(name.group(2), last)) {
                        LOG.info("deleting the saved writes of a rollback that did not complete file={}", file);
                        Files.delete(file);
                    }
                }
            }
        } catch (IOException e) {
            LOG.warn(
                    "failed to delete the saved writes of a rollback that did not complete reason=\"{}\"",
                    e.toString());
        }
    }

    @Override
    public void unit(List<WalTail.Change> unit) throws IOException {
        OutputStream to = open();
        if (unit.size() > 1) {
            to.write(RequestEncoder.encode("MULTI"));
        }
        for (WalTail.Change change : unit) {
            int db = Math.max(change.db(), 0);
            if (db != selected) {
                to.write(RequestEncoder.encode("SELECT", Integer.toString(db)));
                selected = db;
            }
            RequestEncoder.write(to, change.args());
        }
        if (unit.size() > 1) {
            to.write(RequestEncoder.encode("EXEC"));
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

    /**
     * Durably renames the file into place, and returns its path, or null if nothing was written.
     *
     * @param position the WAL offset after which the writes were logged
     * @param end the end offset of the WAL
     */
    private @Nullable Path publish(String prefix, String id, long position, long end) throws IOException {
        FileOutputStream file = disk;
        OutputStream open = out;
        if (file == null || open == null) {
            return null;
        }
        open.flush();
        file.getChannel().force(true);
        LocalFiles.createDirectories(directory);
        Path named = directory.resolve(prefix + (position + 1) + "-" + end + "-" + id + SUFFIX);
        Files.move(temporary, named, StandardCopyOption.ATOMIC_MOVE);
        LocalFiles.sync(directory);
        LocalFiles.sync(data.root()); // the directory may be new
        return named;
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
