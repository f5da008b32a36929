package io.cairn.engine.directory;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.cairn.platform.files.StateFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The permanent ID of the data set that a generation holds, like the system identifier of PostgreSQL. Replicas,
 * snapshots, backups, repairs and salvaged copies inherit it. Replication IDs cannot serve, because they are deleted
 * with their WAL.
 *
 * <p>The ID is the replication ID under which the data set began. It is unknown for data that no primary has given one
 * yet, and if its file is corrupt. Only two different known IDs show that two data sets are unrelated.
 *
 * <pre>
 *   data-set := 'cairn-data-set 1' LF id LF crc LF      the CRC32C of all before it, in hexadecimal
 * </pre>
 *
 * <p><i>Thread-safe.</i>
 */
public final class DataSetId {
    private static final Logger LOG = LoggerFactory.getLogger(DataSetId.class);
    private static final String FILE = "data-set";
    private static final String HEADER = "cairn-data-set 1\n";
    private static final Pattern ID = Pattern.compile("[!-~]{1,64}");
    private static final Pattern CONTENT = Pattern.compile(HEADER + "(" + ID + ")\n");

    private final StateFile file;
    private volatile @Nullable String id;

    /** Reads the ID of the generation in a directory. */
    public DataSetId(Path generation) {
        this.file = new StateFile(generation.resolve(FILE));
        this.id = read(file);
    }

    private static @Nullable String read(StateFile file) {
        try {
            String text = file.read(ISO_8859_1);
            if (text == null) {
                return null;
            }
            Matcher content = CONTENT.matcher(String.valueOf(StateFile.verified(text)));
            if (content.matches()) {
                return content.group(1);
            }
            LOG.warn("the data set ID is corrupt or too new, and counts as unknown file={}", file);
        } catch (IOException e) {
            LOG.warn("the data set ID is unreadable, and counts as unknown file={}", file, e);
        }
        return null;
    }

    /** Returns a text from another node or from a file if it has the form of an ID, and otherwise null. */
    public static @Nullable String parse(@Nullable String text) {
        return text != null && ID.matcher(text).matches() ? text : null;
    }

    /** Returns whether both IDs are known and differ. */
    public static boolean areUnrelated(@Nullable String one, @Nullable String other) {
        return one != null && other != null && !one.equals(other);
    }

    /** Returns the ID, or null if it is unknown. */
    public @Nullable String get() {
        return id;
    }

    /** Durably replaces the ID. Null makes it unknown. */
    public synchronized void set(@Nullable String next) throws IOException {
        if (next == null) {
            file.delete();
        } else if (!next.equals(id)) {
            file.write(StateFile.withChecksum(HEADER + next + "\n"));
        }
        id = next;
    }
}
