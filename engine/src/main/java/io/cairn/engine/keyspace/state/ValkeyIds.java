package io.cairn.engine.keyspace.state;

import io.cairn.platform.files.StateFile;
import io.cairn.wal.WalIdentity;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The replication IDs under which this node has followed a Valkey primary. Valkey gives some JSON commands another
 * effect than Redis and Cairn do, so a replica must know which parts of its WAL came from there, also during recovery.
 *
 * <p>The file has one ID per line, with the newest last.
 *
 * <p><i>Thread-safe.</i>
 */
public final class ValkeyIds {
    /** The name of the file in the data directory. */
    public static final String FILE = "VALKEY-IDS";

    private static final int MAX_IDS = 100;

    private final @Nullable Path file;
    private volatile List<String> ids = List.of();

    /** Creates an empty list that is not persisted. */
    ValkeyIds() {
        this.file = null;
    }

    /** Loads the file if it exists. */
    public ValkeyIds(Path file) throws IOException {
        this.file = file;
        String text = new StateFile(file).read(StandardCharsets.UTF_8);
        ids = text == null ? List.of() : text.lines().toList();
    }

    /** Durably adds an ID. It must be called before the first byte of that stream is logged. */
    public synchronized void add(String id) throws IOException {
        if (ids.contains(id)) {
            return;
        }
        List<String> next = new ArrayList<>(ids.subList(Math.max(0, ids.size() + 1 - MAX_IDS), ids.size()));
        next.add(id);
        if (file != null) {
            new StateFile(file).write(String.join("\n", next) + "\n");
        }
        ids = next;
    }

    /** Returns whether the byte before a position came from Valkey. It was written under the oldest valid ID. */
    public boolean wrote(WalIdentity history, long position) {
        List<String> valid = history.idsAt(position);
        return ids.contains(valid.get(valid.size() - 1));
    }
}
