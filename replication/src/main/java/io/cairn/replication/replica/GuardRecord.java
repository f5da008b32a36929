package io.cairn.replication.replica;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.cairn.platform.files.StateFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The decision of the {@link DataSetGuard} that must survive a restart. It exists until a sync completes or the node is
 * promoted.
 *
 * <pre>
 *   RESYNC-GUARD := 'cairn-resync-guard 1' LF decision LF crc LF      the CRC32C of all before it, in hexadecimal
 *   decision     := 'accepted ' id                  the data set or replication ID of a chosen primary
 *                 | 'refused ' id ( ' ' id )?       the replication ID and the run ID of a primary that was empty
 * </pre>
 *
 * <p>A file that cannot be read refuses every primary. A failure to write it is only logged, because the decision holds
 * until the process exits, and a full resync keeps the data that it replaces.
 *
 * <p><i>Immutable.</i>
 */
record GuardRecord(boolean isRefusal, List<String> ids) {
    static final GuardRecord NONE = new GuardRecord(false, List.of());

    private static final Logger LOG = LoggerFactory.getLogger(GuardRecord.class);
    private static final String HEADER = "cairn-resync-guard 1\n";
    private static final Pattern CONTENT = Pattern.compile(HEADER + "(accepted|refused) ([ -~]+)\n");

    static GuardRecord read(Path directory) {
        StateFile file = file(directory);
        try {
            String text = file.read(ISO_8859_1);
            if (text == null) {
                return NONE;
            }
            Matcher content = CONTENT.matcher(String.valueOf(StateFile.verified(text)));
            if (content.matches()) {
                return new GuardRecord(
                        content.group(1).equals("refused"),
                        List.of(content.group(2).split(" ")));
            }
            LOG.warn("the record of a refused primary is corrupt or too new, and applies to any primary file={}", file);
        } catch (IOException e) {
            LOG.warn("the record of a refused primary is unreadable, and applies to any primary file={}", file, e);
        }
        return new GuardRecord(true, List.of());
    }

    void write(Path directory) {
        StateFile file = file(directory);
        try {
            if (ids.isEmpty()) {
                file.delete();
            } else {
                String decision = (isRefusal ? "refused " : "accepted ") + String.join(" ", ids);
                file.write(StateFile.withChecksum(HEADER + decision + "\n"));
            }
        } catch (IOException e) {
            LOG.warn("cannot record the decision about the primary file={}", file, e);
        }
    }

    private static StateFile file(Path directory) {
        return new StateFile(directory.resolve("RESYNC-GUARD"));
    }
}
