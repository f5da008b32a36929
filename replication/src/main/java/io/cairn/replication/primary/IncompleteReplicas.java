package io.cairn.replication.primary;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.cairn.platform.files.StateFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The replicas that were sent one of the {@link UnsupportedCommands} since their last full resync. They continue with a partial
 * resync after a disconnect or a restart of either node, so the list is kept in a file.
 *
 * <pre>
 *   INCOMPLETE-REPLICAS := 'cairn-incomplete-replicas 1' LF ( address ' ' command LF )*      the newest last
 * </pre>
 *
 * <p>The file is written in the background. A failure to read or write it is only logged.
 *
 * <p><i>Thread-safe.</i>
 */
final class IncompleteReplicas {
    private static final Logger LOG = LoggerFactory.getLogger(IncompleteReplicas.class);
    private static final String HEADER = "cairn-incomplete-replicas 1\n";
    private static final Pattern ENTRY = Pattern.compile("^(\\S+:[0-9]+) (\\S+)$", Pattern.MULTILINE);
    private static final int MAX_REPLICAS = 1024;

    private final StateFile file;
    private final Executor threads;
    private final Object writing = new Object(); // taken before this
    private final Map<String, String> commands = new LinkedHashMap<>(); // by address; guarded by this

    /** @param threads runs each blocking task on its own thread */
    IncompleteReplicas(Path directory, Executor threads) {
        this.file = new StateFile(directory.resolve("INCOMPLETE-REPLICAS"));
        this.threads = threads;
        try {
            String text = Objects.requireNonNullElse(file.read(ISO_8859_1), HEADER);
            if (!text.startsWith(HEADER)) {
                throw new IOException("it is corrupt or too new");
            }
            for (Matcher entry = ENTRY.matcher(text); entry.find(); ) {
                commands.put(entry.group(1), entry.group(2));
            }
        } catch (IOException e) {
            LOG.warn("cannot read the list of incomplete replicas file={} reason=\"{}\"", file, e.toString());
        }
    }

    /** Returns the first command that the replica at an address has skipped, or null. */
    synchronized @Nullable String lackedCommand(String address) {
        return commands.get(printable(address));
    }

    /** Records that command, or with null that the replica is complete. It does not block. */
    synchronized void set(String address, @Nullable String command) {
        String key = printable(address);
        String before = command == null ? commands.remove(key) : commands.put(key, command);
        if (commands.size() > MAX_REPLICAS) {
            commands.remove(commands.keySet().iterator().next());
        }
        if (!Objects.equals(before, command)) {
            threads.execute(this::write);
        }
    }

    private static String printable(String address) {
        return address.replaceAll("[^!-~]", "?");
    }

    private synchronized String text() {
        StringBuilder text = new StringBuilder(HEADER);
        commands.forEach((address, command) -> text.append(address + " " + command + "\n"));
        return text.toString();
    }

    private void write() {
        synchronized (writing) {
            try {
                file.write(text());
            } catch (IOException e) {
                LOG.warn("cannot write the list of incomplete replicas file={} reason=\"{}\"", file, e.toString());
            }
        }
    }
}
