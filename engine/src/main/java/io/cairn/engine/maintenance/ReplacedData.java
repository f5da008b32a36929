package io.cairn.engine.maintenance;

import io.cairn.engine.directory.DataDirectory;
import io.cairn.engine.directory.LostWrites;
import io.cairn.engine.directory.ReplacedNote;
import io.cairn.platform.time.Clock;
import io.cairn.platform.time.RetentionClock;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The retention of replaced data: the generations in {@code replaced/} and the files in {@code cut-off/}.
 *
 * <p>Each is removed when its modification time is older than the retention on the {@link RetentionClock}, unless it needs a review.
 * When disk space is needed, or there are more than {@value #MAX_COPIES} copies beside the newest, the least valuable data
 * goes first: what needs no review, oldest first, then the copy with the fewest keys, and last the files that need a review.
 * A later copy therefore never displaces a fuller one that needs a review.
 *
 * <p>An operator may move or delete them at any time, so the directories are listed again for every decision. A failure
 * is logged once and does not affect the caller.
 *
 * <p>The age of a file in {@code cut-off/} counts from the start of the process at the earliest. Earlier releases kept
 * these files without an age limit, and they can be the only copy of acknowledged writes.
 *
 * <p>A copy in {@code replaced/TIME-GENERATION/} needs no review if a cluster replica has left a working shard, if a
 * migration has given slots to Valkey, or if the node's quorum vouches for the primary. The copy that a cluster primary keeps before it deletes the keys of lost
 * slots is named {@code replaced/TIME-gen-000000/}. With {@code replica-protect-data no}, nothing needs a review.
 *
 * <p><i>Thread-safe.</i>
 */
public final class ReplacedData {
    private static final Logger LOG = LoggerFactory.getLogger(ReplacedData.class);

    private static final int MAX_COPIES = 3;

    /** @param note null for a file, and for a copy that no full resync has made */
    private record Item(
            Path path,
            long modifiedMillis,
            long bytes,
            boolean isFile,
            @Nullable ReplacedNote note) {
        boolean needsReview() {
            return isFile ? LostWrites.needsReview(path) : note != null && note.needsReview();
        }

        long value() {
            return !needsReview() ? -1 : note == null ? Long.MAX_VALUE : note.keys();
        }
    }

    private final DataDirectory data;
    private final Clock clock;
    private final RetentionClock retentionClock;
    private final long startedMillis; // monotonic
    private final Set<Path> failing = new HashSet<>(); // guarded by this
    private volatile List<Item> leastValuableFirst = List.of();
    private volatile long retentionMillis;
    private volatile boolean isCache;

    ReplacedData(DataDirectory data, Clock clock) {
        this.data = data;
        this.clock = clock;
        this.retentionClock = new RetentionClock(clock);
        this.startedMillis = clock.monotonicMillis();
    }

    /** Sets the age at which replaced data is removed. The initial value, 0, means no limit. */
    public void retentionMillis(long millis) {
        retentionMillis = millis;
    }

    /** Declares that the data is a cache, of which nothing needs a review. */
    public void isCache(boolean dataIsCache) {
        isCache = dataIsCache;
    }

    /** Returns the number of files in {@code cut-off/} that may have acknowledged writes, as of the last listing. */
    public long filesToReview() {
        return leastValuableFirst.stream()
                .filter(item -> item.isFile() && needsReview(item))
                .count();
    }

    /** Returns that number for the copies in {@code replaced/}. */
    public long copiesToReview() {
        return leastValuableFirst.stream()
                .filter(item -> !item.isFile() && needsReview(item))
                .count();
    }

    private boolean needsReview(Item item) {
        return !isCache && item.needsReview();
    }

    /** Lists the directories again, after something has been added. */
    public synchronized void refresh() {
        list();
    }

    /** Returns the total size as of the last listing, which is at most about a second old. */
    public long bytes() {
        return leastValuableFirst.stream().mapToLong(Item::bytes).sum();
    }

    /** Removes what is older than the retention, and the copies beyond their limit. */
    synchronized void expire() {
        long retention = retentionMillis;
        long nowMillis = retentionClock.millis(retention);
        for (Item item : list()) {
            if (retention > 0 && ageMillis(item, nowMillis) >= retention && !needsReview(item)) {
                remove(item, "retention");
            }
        }
        List<Item> copies =
                leastValuableFirst.stream().filter(item -> item.note() != null).toList();
        Path newest =
                copies.stream().map(Item::path).max(Comparator.naturalOrder()).orElse(null);
        copies.stream()
                .filter(item -> !item.path().equals(newest))
                .limit(Math.max(0, copies.size() - 1 - MAX_COPIES))
                .forEach(item -> remove(item, "too_many"));
    }

    private long ageMillis(Item item, long nowMillis) {
        long age = nowMillis - item.modifiedMillis();
        return item.isFile() ? Math.min(age, clock.monotonicMillis() - startedMillis) : age;
    }

    /** Removes the least valuable data until {@code bytes} have been freed or nothing is left. */
    public void free(long bytes) {
        if (bytes <= 0) {
            return;
        }
        synchronized (this) {
            long missing = bytes;
            for (Item item : list()) {
                if (missing > 0 && remove(item, "disk_space")) {
                    missing -= item.bytes();
                }
            }
        }
    }

    private List<Item> list() {
        try {
            List<Item> items = new ArrayList<>();
            for (Path path : Stream.concat(data.replaced().stream(), LostWrites.files(data).stream())
                    .toList()) {
                try {
                    items.add(item(path));
                } catch (NoSuchFileException e) {
                    LOG.debug("replaced data was removed while it was being listed path={}", path);
                }
            }
            items.sort(Comparator.comparingLong(Item::value)
                    .thenComparingLong(Item::modifiedMillis)
                    .thenComparing(Item::path));
            leastValuableFirst = List.copyOf(items);
            failing.remove(data.root());
        } catch (IOException | UncheckedIOException e) {
            failed(data.root(), e);
        }
        return leastValuableFirst;
    }

    /** Measures a directory only when it is new or has been modified. */
    private Item item(Path path) throws IOException {
        long modifiedMillis = Files.getLastModifiedTime(path).toMillis();
        for (Item known : leastValuableFirst) {
            if (known.modifiedMillis() == modifiedMillis && known.path().equals(path)) {
                return known;
            }
        }
        try (Stream<Path> files = Files.walk(path)) {
            long bytes = files.filter(Files::isRegularFile)
                    .mapToLong(file -> file.toFile().length())
                    .sum();
            boolean isFile = !Files.isDirectory(path);
            return new Item(path, modifiedMillis, bytes, isFile, isFile ? null : ReplacedNote.of(path));
        }
    }

    private boolean remove(Item item, String reason) {
        try {
            if (!Files.isDirectory(item.path())) {
                Files.deleteIfExists(item.path());
            } else if (!data.deleteReplaced(item.path())) {
                throw new IOException("a server is running on it");
            }
        } catch (IOException | UncheckedIOException e) {
            failed(item.path(), e);
            return false;
        }
        LOG.warn("removed replaced data path={} bytes={} reason={}", item.path(), item.bytes(), reason);
        failing.remove(item.path());
        leastValuableFirst =
                leastValuableFirst.stream().filter(other -> !other.equals(item)).toList();
        return true;
    }

    private void failed(Path path, Exception cause) {
        if (failing.add(path)) {
            LOG.warn("cannot list or remove replaced data; will retry path={} reason=\"{}\"", path, cause.toString());
        }
    }
}
