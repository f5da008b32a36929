package io.cairn.engine.maintenance;

import io.cairn.engine.directory.DataDirectory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file {@code SCRUB}, with which a scrub resumes and corruption stays reported after a restart.
 *
 * <pre>
 *   file    := "cairn 1 " generation ' ' started ' ' completed ' ' position '\n' corrupt*
 *   corrupt := file name ' ' problem '\n'
 * </pre>
 *
 * <p><i>Immutable.</i>
 *
 * @param generation the generation whose files are meant
 * @param startedMillis the Unix time at which the last scrub started, or 0
 * @param completedMillis the Unix time at which the last complete scrub ended, or 0
 * @param position the last file that the scrub in progress has verified, {@link #START} or {@link #IDLE}
 * @param corrupt the problem of each corrupt file
 */
record ScrubState(
        String generation, long startedMillis, long completedMillis, String position, Map<String, String> corrupt) {
    static final String IDLE = "idle";
    static final String START = "start";

    private static final Logger LOG = LoggerFactory.getLogger(ScrubState.class);
    private static final String FILE = "SCRUB";
    private static final Pattern FORMAT =
            Pattern.compile("cairn 1 (\\S+) ([0-9]{1,18}) ([0-9]{1,18}) (\\S+)\n(.*)", Pattern.DOTALL);

    static ScrubState initial(String generation) {
        return new ScrubState(generation, 0, 0, IDLE, Map.of());
    }

    /** Returns the stored state, or null if there is none. An unreadable one only makes the scrub start over. */
    static @Nullable ScrubState read(DataDirectory data) throws IOException {
        String content = data.file(FILE).read(StandardCharsets.UTF_8);
        if (content == null) {
            return null;
        }
        Matcher text = FORMAT.matcher(content);
        if (!text.matches()) {
            LOG.warn("ignoring a malformed file; the scrub starts over file={}", FILE);
            return null;
        }
        Map<String, String> corrupt = new TreeMap<>();
        text.group(5)
                .lines()
                .map(line -> line.split(" ", 2))
                .filter(words -> words.length == 2)
                .forEach(words -> corrupt.put(words[0], words[1]));
        return new ScrubState(
                text.group(1), Long.parseLong(text.group(2)), Long.parseLong(text.group(3)), text.group(4), corrupt);
    }

    void write(DataDirectory data) throws IOException {
        StringBuilder text = new StringBuilder("cairn 1 ");
        text.append(generation + " " + startedMillis + " " + completedMillis + " " + position + "\n");
        corrupt.forEach((file, problem) -> text.append(file + " " + problem + "\n"));
        data.file(FILE).write(text.toString());
    }

    boolean isInProgress() {
        return !position.equals(IDLE);
    }

    ScrubState started(long nowMillis) {
        return new ScrubState(generation, nowMillis, completedMillis, START, corrupt);
    }

    ScrubState at(String file) {
        return new ScrubState(generation, startedMillis, completedMillis, file, corrupt);
    }

    ScrubState completed(long nowMillis) {
        return new ScrubState(generation, startedMillis, nowMillis, IDLE, corrupt);
    }

    ScrubState with(Map<String, String> corruptFiles) {
        return new ScrubState(generation, startedMillis, completedMillis, position, corruptFiles);
    }
}
