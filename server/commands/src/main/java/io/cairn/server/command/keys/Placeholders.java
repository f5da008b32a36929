package io.cairn.server.command.keys;

import io.cairn.engine.entry.StreamId;
import io.cairn.engine.entry.StreamPart;
import io.cairn.engine.types.spi.ValueCommands;
import io.cairn.platform.heap.HeapLimit;
import io.cairn.server.command.CommandException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Stands in for the deleted entries of one stream that are still pending, or to which a producer's message ID refers. No
 * command creates such a reference to a missing entry, so a placeholder is added in its place, and deleted at the end.
 *
 * <p>XSETID may have lowered the stream's last ID below such an ID. The copy then gets its last ID only at the end too.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class Placeholders {
    static final StreamId FIRST = new StreamId(0, 1);

    private static final int ID_BYTES = 40;
    private static final int IDS_PER_COMMAND = 64;

    private final long maxIds;
    private final List<StreamId> announced = new ArrayList<>();
    private final List<StreamId> added = new ArrayList<>();
    private int next; // The first announced ID that has not been passed.
    private StreamId passed = StreamId.ZERO;

    /** Uses half of the clients' heap, because the writer also holds the pending entries of one group. */
    Placeholders() {
        this(HeapLimit.CLIENTS.bytes() / 2 / ID_BYTES);
    }

    Placeholders(long maxIds) {
        this.maxIds = maxIds;
    }

    /** Each group announces its own IDs, so duplicates are removed before the limit applies. */
    void announce(StreamId id) {
        if (announced.size() >= maxIds) {
            List<StreamId> distinct = announced.stream().sorted().distinct().toList();
            if (distinct.size() > maxIds / 4 * 3) {
                throw new CommandException("OOM the deleted entries that are still pending in a stream do not fit into"
                        + " the heap: remove them with XAUTOCLAIM, or enlarge the heap");
            }
            announced.clear();
            announced.addAll(distinct);
        }
        announced.add(id);
    }

    /** Ends the announcements. */
    void begin() {
        announced.sort(null);
    }

    /** Adds the placeholders that precede an entry. */
    void addBefore(StreamId entry, ValueCommands commands, ValueCommands.Output output) throws IOException {
        addUpTo(entry.previous(), commands, output);
        passed = entry;
    }

    /** Adds the placeholders up to an ID, and returns how many the stream has in all. */
    int addUpTo(StreamId last, ValueCommands commands, ValueCommands.Output output) throws IOException {
        for (; next < announced.size() && !announced.get(next).isAfter(last); next++) {
            if (announced.get(next).isAfter(passed)) {
                passed = announced.get(next);
                added.add(passed);
                output.command(commands.entry(passed, ValueCommands.PLACEHOLDER));
            }
        }
        return added.size();
    }

    /** Returns the ID of the last entry or placeholder, or the stream's last ID if that is higher. */
    StreamId top(StreamPart.State state) {
        return passed.isAfter(state.lastId()) ? passed : state.lastId();
    }

    /** Deletes the placeholders, and restores the stream's state. */
    void delete(StreamPart.State state, ValueCommands commands, ValueCommands.Output output) throws IOException {
        if (added.isEmpty()) {
            return;
        }
        // Unlike XDEL, trimming leaves the highest deleted ID alone, which XSETID cannot reset to zero.
        boolean isEmpty = state.length() == 0;
        output.command(isEmpty ? commands.of("XTRIM", "MAXLEN", 0) : commands.of("XTRIM", "MINID", state.firstId()));
        List<StreamId> inside = added.stream()
                .filter(id -> !isEmpty && id.isAfter(state.firstId()))
                .toList();
        for (int from = 0; from < inside.size(); from += IDS_PER_COMMAND) {
            output.command(commands.of("XDEL", inside.subList(from, Math.min(inside.size(), from + IDS_PER_COMMAND))));
        }
        if (!inside.isEmpty() && inside.getLast().isAfter(state.lastId())) {
            // XSETID refuses a last ID below the highest deleted one, so that is lowered first, as far as possible.
            StreamId deleted = state.maxDeletedId().isZero() ? FIRST : state.maxDeletedId();
            output.command(commands.of("XSETID", top(state), "MAXDELETEDID", deleted));
        }
        output.command(commands.state(state));
    }
}
