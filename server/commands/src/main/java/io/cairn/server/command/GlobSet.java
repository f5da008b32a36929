package io.cairn.server.command;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The union of glob patterns. As in KEYS, {@code *} also matches the empty name.
 *
 * <p>The time of a match hardly depends on the number of patterns. Each pattern is filed under the run of its literal
 * bytes that the fewest others share, and is tried only on names that contain that run. The runs are sorted, so a binary
 * search finds those that begin at each position of a name.
 *
 * <p><i>Immutable.</i>
 */
public final class GlobSet {
    /** Up to this number, trying all patterns is faster than the search. */
    private static final int MAX_UNFILED = 8;

    private record Filed(byte[] run, Glob glob) {}

    private final boolean matchesAll;
    private final List<Glob> unfiled = new ArrayList<>();
    private final List<Filed> filed = new ArrayList<>();

    /** Creates a set, which matches nothing if there are no patterns. The arrays must not be modified afterwards. */
    public GlobSet(List<byte[]> patterns) {
        List<Glob> globs = patterns.stream().map(Glob::new).toList();
        matchesAll = globs.stream().anyMatch(Glob::matchesAll);
        if (globs.size() <= MAX_UNFILED) {
            unfiled.addAll(globs);
            return;
        }
        Map<ByteBuffer, Integer> uses = new HashMap<>();
        globs.forEach(glob -> glob.literals().forEach(run -> uses.merge(ByteBuffer.wrap(run), 1, Integer::sum)));
        Comparator<byte[]> rarest = Comparator.<byte[]>comparingInt(run -> uses.getOrDefault(ByteBuffer.wrap(run), 0))
                .thenComparingInt(run -> -run.length);
        for (Glob glob : globs) {
            glob.literals().stream()
                    .min(rarest)
                    .ifPresentOrElse(run -> filed.add(new Filed(run, glob)), () -> unfiled.add(glob));
        }
        filed.sort(Comparator.comparing(Filed::run, Arrays::compare));
    }

    /** Whether one of the patterns is {@code *}. */
    public boolean matchesAll() {
        return matchesAll;
    }

    /** Whether any pattern matches. */
    public boolean matches(byte[] name) {
        if (matchesAll) {
            return true;
        }
        for (int i = 0; i < unfiled.size(); i++) {
            if (unfiled.get(i).matches(name)) {
                return true;
            }
        }
        return !filed.isEmpty() && candidates(name).stream().anyMatch(glob -> glob.matches(name));
    }

    /** The filed patterns whose runs the name contains. */
    Set<Glob> candidates(byte[] name) {
        Set<Glob> found = new HashSet<>();
        for (int start = 0; start < name.length; start++) {
            int from = 0;
            int to = filed.size();
            // The runs in this range begin with the bytes that have been compared, and are longer.
            for (int length = 0; from < to && start + length < name.length; length++) {
                from = firstAtLeast(from, to, length, name[start + length]);
                to = firstAtLeast(from, to, length, name[start + length] + 1);
                while (from < to && filed.get(from).run().length == length + 1) {
                    found.add(filed.get(from++).glob());
                }
            }
        }
        return found;
    }

    /** The first run in a range whose byte at an index is at least the given value. */
    private int firstAtLeast(int from, int to, int index, int value) {
        int low = from;
        for (int high = to; low < high; ) {
            int middle = (low + high) >>> 1;
            if (filed.get(middle).run()[index] < value) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }
}
