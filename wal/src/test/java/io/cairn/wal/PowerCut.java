package io.cairn.wal;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntUnaryOperator;

/**
 * Turns the WAL of a killed process into one after a power loss: some of the last records are lost, and the machine has
 * rebooted.
 *
 * <p><i>Immutable.</i>
 */
public final class PowerCut {
    private PowerCut() {}

    /**
     * Cuts the log off at the end of a record.
     *
     * @param durable what lies before this position was synced
     * @param choice one of so many possible ends
     * @return the end
     */
    public static long of(Path log, long durable, IntUnaryOperator choice) throws IOException {
        return of(FsDirectory.open(log), durable, choice);
    }

    static long of(Directory directory, long durable, IntUnaryOperator choice) throws IOException {
        LogState state = LogState.read(directory);
        if (state == null) {
            throw new IOException(directory + " holds no log");
        }
        long base =
                directory.list().stream().mapToLong(SideFormat::baseOf).max().orElseThrow();
        List<Long> ends = new ArrayList<>();
        ends.add(base);
        try (SideReader records = SideReader.sequential(directory, base)) {
            for (long i = 0; records.slot(i) && records.isEntry(); i++) {
                ends.add(records.end());
            }
        }
        int first = 0;
        while (first < ends.size() - 1 && ends.get(first) < Math.max(durable, state.durable())) {
            first++;
        }
        int last = first + choice.applyAsInt(ends.size() - first);
        // A kill in the middle of a roll leaves the side file of the newest segment without its segment file.
        if (directory.list().contains(SideFormat.logName(base))) {
            truncate(directory, SideFormat.logName(base), ends.get(last) - base);
        }
        truncate(directory, SideFormat.sideName(base), (last + 1L) * SideFormat.SLOT);
        new LogState(state.status(), state.policy(), state.start(), state.durable(), state.identity(), "another boot")
                .write(directory);
        return ends.get(last);
    }

    private static void truncate(Directory directory, String name, long size) throws IOException {
        try (LogFile file = directory.openWrite(name)) {
            file.truncate(size);
        }
    }
}
