package io.cairn.server.backup.archive;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * A period in which a node may have lacked writes of its primary. A replica stamps a record with its time of arrival, so
 * the WAL does not show what the data was at a time within such a period.
 *
 * <pre>
 *   outage = 'outage ' from ' ' to LF
 * </pre>
 *
 * <p><i>Immutable.</i>
 *
 * @param fromMillis when the node last had all writes, in Unix milliseconds
 * @param toMillis when it had them again, or when the file was written if it had not yet
 */
public record Outage(long fromMillis, long toMillis) {
    /** Whether a time is after its start and before its end. */
    public boolean contains(long millis) {
        return fromMillis < millis && millis < toMillis;
    }

    String text() {
        return "outage " + fromMillis + " " + toMillis + "\n";
    }

    static List<Outage> read(Lines lines) throws IOException {
        List<Outage> outages = new ArrayList<>();
        for (String line : lines.all("outage")) {
            if (!line.matches("-?[0-9]{1,18} -?[0-9]{1,18}")) {
                throw lines.invalid("outage");
            }
            String[] times = line.split(" ", 2);
            outages.add(new Outage(Long.parseLong(times[0]), Long.parseLong(times[1])));
        }
        return List.copyOf(outages);
    }
}
