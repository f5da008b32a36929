package io.cairn.engine.rows;

import java.util.Collection;
import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The files of a row store or a WAL that are known to be corrupt. Whatever finds a checksum failure reports it here,
 * because the error itself reaches only one client or one background task.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Corruption {
    /** Stands for the file of an error that names none, as RocksDB's errors about blob files do. */
    public static final String UNKNOWN_FILE = "unknown";

    private static final Logger LOG = LoggerFactory.getLogger(Corruption.class);
    private static final Pattern DATA_FILE = Pattern.compile("\\b[0-9]{6,}\\.(sst|blob)\\b");

    private volatile SortedMap<String, String> problems = Collections.emptySortedMap();

    /** Records an error of RocksDB under the file that its message names. */
    public void report(String message) {
        Matcher named = DATA_FILE.matcher(message);
        report(named.find() ? named.group() : UNKNOWN_FILE, message);
    }

    /** Records a corrupt file, and logs it unless it is already known. */
    public synchronized void report(String file, String message) {
        if (!problems.containsKey(file)) {
            String problem = message.replace(CorruptStoreException.ADVICE, "")
                    .replaceAll("[\\s\\p{Cntrl}]+", " ")
                    .strip();
            LOG.error("file is corrupt file={} detail=\"{}\"", file, problem);
            SortedMap<String, String> more = new TreeMap<>(problems);
            more.put(file, problem);
            problems = Collections.unmodifiableSortedMap(more);
        }
    }

    /** Forgets files that have been deleted, or have since passed a verification. */
    public synchronized void forget(Collection<String> files) {
        SortedMap<String, String> fewer = new TreeMap<>(problems);
        for (String file : files) {
            if (fewer.remove(file) != null) {
                LOG.info("file is no longer reported as corrupt file={}", file);
            }
        }
        problems = Collections.unmodifiableSortedMap(fewer);
    }

    /** Returns the problem of each corrupt file, ordered by file name. */
    public Map<String, String> files() {
        return problems;
    }
}
