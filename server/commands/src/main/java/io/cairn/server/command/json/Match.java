package io.cairn.server.command.json;

import io.cairn.engine.types.json.JsonValue;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;

/**
 * A value that a path has selected.
 *
 * <p><i>Immutable.</i>
 *
 * @param path the position of the value and of its ancestors, from the root on
 * @param value the value as it was before the command changed the document
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
record Match(long[] path, JsonValue value) {
    /**
     * Returns each match once, without those that lie within another. They are in reverse document order, in which
     * removing one does not move the rest.
     */
    static List<Match> outermost(List<Match> matches) {
        if (matches.size() < 2) {
            return matches;
        }
        List<Match> sorted = new ArrayList<>(matches);
        sorted.sort((one, other) -> Arrays.compare(one.path, other.path));
        List<Match> kept = new ArrayList<>();
        for (Match match : sorted) {
            if (kept.isEmpty() || !match.isWithin(kept.get(kept.size() - 1))) {
                kept.add(match);
            }
        }
        Collections.reverse(kept);
        return kept;
    }

    private boolean isWithin(Match other) {
        int depth = other.path.length;
        return path.length >= depth && Arrays.equals(path, 0, depth, other.path, 0, depth);
    }
}
