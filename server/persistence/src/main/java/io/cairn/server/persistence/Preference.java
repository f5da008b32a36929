package io.cairn.server.persistence;

import io.cairn.snapshot.digest.KeyCopies.Copy;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Which file supplies a key, a function library or a search index that differs between dump files.
 *
 * <p><i>Immutable.</i>
 */
public enum Preference {
    /** None: the difference is an error. */
    NONE,
    /** The first file that has it. */
    FIRST,
    /** The last file that has it. */
    LAST;

    /** Returns the copy to use, of at least one. Without a preference it is valid only if no other copy differs. */
    public Copy choose(List<Copy> copies) {
        return copies.get(this == LAST ? copies.size() - 1 : 0);
    }

    /** Returns a copy that differs from the first one, or null if all are equal. */
    public static @Nullable Copy differing(List<Copy> copies) {
        for (Copy copy : copies) {
            if (!copy.matches(copies.get(0))) {
                return copy;
            }
        }
        return null;
    }

    /** Returns the copies that have not expired. The others neither win nor conflict. */
    public static List<Copy> live(List<Copy> copies, long nowMillis) {
        return copies.stream()
                .filter(copy -> !copy.digest().isExpiredAt(nowMillis))
                .toList();
    }
}
