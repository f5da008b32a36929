package io.cairn.engine.maintenance;

import io.cairn.engine.directory.DataDirectory;
import io.cairn.engine.directory.LostWrites;
import io.cairn.platform.time.Clock;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The retention of replaced data: the generations in {@code replaced/} and the files in {@code cut-off/}.
 *
 * <p>Each is removed when its modification time is older than the retention, or earlier, oldest first, when disk space
 * is needed. An operator may move or delete them at any time, so the directories are listed again for every decision. A
 * failure is logged once and does not affect the caller.
 *
 * <p>The age of a file in {@code cut-off/} counts from the start of the process at the earliest. Earlier releases kept
 * these files without an age limit, and they can be the only copy of acknowledged writes.
 *
 * <p><i>Thread-safe.</i>
 */
public final class ReplacedData {
    private static final Logger LOG = LoggerFactory.getLogger(ReplacedData.class);

    private record Item(Path path, long modifiedMillis, long bytes) {}

    private final DataDirectory data;
    private final Clock clock;
    private final long startedMillis; // monotonic
    private final Set<Path> failing = new HashSet<>(); // guarded by this
    private volatile List<Item> oldestFirst = List.of();
    private volatile long retentionMillis;

    ReplacedData(DataDirectory data, Clock clock) {
        this.data = data;
        this.clock = clock;
        this.startedMillis = clock.monotonicMillis();
    }

    /** Sets the age at which replaced data is removed. The initial value, 0, means no limit. */
    public void retentionMillis(long millis) {
        retentionMillis = millis;
    }

    /** Returns the total size as of the last listing, which is at most about a second old. */
    public long bytes() {
        return oldestFirst.stream().mapToLong(Item::bytes).sum();
    }

    /** Removes what is older than the retention. */
    synchronized void expire() {
        long retention = retentionMillis;
        for (Item item : list()) {
            if (retention > 0 && ageMillis(item) >= retention) {
                remove(item, "retention");
            }
        }
    }

    private long ageMillis(Item item) {
        long age = clock.wallMillis() - item.modifiedMillis();
        return Files.isDirectory(item.path()) ? age : Math.min(age, clock.monotonicMillis() - startedMillis);
    }

    /** Removes the oldest data until {@code bytes} have been freed or nothing is left. */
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
            items.sort(Comparator.comparingLong(Item::modifiedMillis).thenComparing(Item::path));
            oldestFirst = List.copyOf(items);
            failing.remove(data.root());
        } catch (IOException | UncheckedIOException e) {
            failed(data.root(), e);
        }
        return oldestFirst;
    }

    /** Measures a directory only when it is new or has been modified. */
    private Item item(Path path) throws IOException {
        long modifiedMillis = Files.getLastModifiedTime(path).toMillis();
        for (Item known : oldestFirst) {
            if (known.modifiedMillis() == modifiedMillis && known.path().equals(path)) {
                return known;
            }
        }
        try (Stream<Path> files = Files.walk(path)) {
            long bytes = files.filter(Files::isRegularFile)
                    .mapToLong(file -> file.toFile().length())
                    .sum();
            return new Item(path, modifiedMillis, bytes);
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
        oldestFirst = oldestFirst.stream().filter(other -> !other.equals(item)).toList();
        return true;
    }

    private void failed(Path path, Exception cause) {
        if (failing.add(path)) {
            LOG.warn("cannot list or remove replaced data; will retry path={} reason=\"{}\"", path, cause.toString());
        }
    }
}
