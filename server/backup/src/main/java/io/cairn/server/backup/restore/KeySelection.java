package io.cairn.server.backup.restore;

import io.cairn.engine.directory.NameRange;
import io.cairn.server.command.Glob;
import io.cairn.server.command.GlobSet;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;

/**
 * The keys of an export: those that match one of the patterns, and those that are listed by name.
 *
 * <p><i>Immutable.</i>
 */
public final class KeySelection {
    private final List<byte[]> patterns;
    private final GlobSet globs;
    private final List<byte[]> names = new ArrayList<>(); // sorted and distinct

    /** Creates a selection, which is empty if both lists are. The arrays must not be modified afterwards. */
    public KeySelection(List<byte[]> patterns, List<byte[]> listed) {
        this.patterns = List.copyOf(patterns);
        this.globs = new GlobSet(patterns);
        for (byte[] name : listed.stream().sorted(Arrays::compareUnsigned).toList()) {
            if (names.isEmpty() || !Arrays.equals(names.get(names.size() - 1), name)) {
                names.add(name);
            }
        }
    }

    /** The patterns. */
    public List<byte[]> patterns() {
        return patterns;
    }

    /** The listed names, each of them once. */
    public List<byte[]> names() {
        return Collections.unmodifiableList(names);
    }

    boolean isEverything() {
        return globs.matchesAll();
    }

    /** The index of a key in {@link #names}, or a negative number. */
    int indexOf(byte[] key) {
        return Collections.binarySearch(names, key, Arrays::compareUnsigned);
    }

    /** As in KEYS, {@code *} also matches the empty name. */
    boolean contains(byte[] key) {
        return globs.matches(key) || indexOf(key) >= 0;
    }

    /** Ranges that have all selected keys. */
    List<NameRange> ranges() {
        List<NameRange> ranges = new ArrayList<>();
        for (byte[] pattern : patterns) {
            byte[] prefix = new Glob(pattern).prefix();
            ranges.add(new NameRange(prefix, !Arrays.equals(prefix, pattern)));
        }
        names.forEach(name -> ranges.add(new NameRange(name, false)));
        return ranges;
    }
}
