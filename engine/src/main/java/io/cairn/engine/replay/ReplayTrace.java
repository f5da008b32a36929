package io.cairn.engine.replay;

import io.cairn.engine.keyspace.Mechanism;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells tests what the replays of this process have done. It appends lines to files that they name, which also works for
 * a tool, and for a process that is killed a moment later.
 *
 * <p><i>Thread-safe.</i>
 */
final class ReplayTrace {
    /** An environment variable, so that every process that a test starts inherits it. */
    private static final String FALLBACKS_VARIABLE = "CAIRN_TEST_FALLBACKS";

    private static final Logger LOG = LoggerFactory.getLogger(ReplayTrace.class);
    private static final Set<Set<Mechanism>> WRITTEN = ConcurrentHashMap.newKeySet();

    private ReplayTrace() {}

    /** Records the mechanisms of a unit, unless the same ones have met before. They must be {@linkplain Mechanism#ARE_TRACED traced}. */
    static void met(Set<Mechanism> mechanisms) {
        if (!WRITTEN.contains(mechanisms) && WRITTEN.add(EnumSet.copyOf(mechanisms))) {
            append(
                    System.getProperty(Mechanism.TRACE_PROPERTY),
                    mechanisms.stream().map(Mechanism::name).collect(Collectors.joining(" ")));
        }
    }

    /** Records that a replay has succeeded only without its optimizations. */
    static void fellBack(String description) {
        String file = System.getenv(FALLBACKS_VARIABLE);
        if (file != null) {
            append(file, description);
        }
    }

    private static void append(String file, String line) {
        try (FileOutputStream out = new FileOutputStream(file, true)) {
            out.write((line + "\n").getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            LOG.warn("cannot write the trace of a test file={}", file, e);
        }
    }
}
