package io.cairn.server.command;

import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The keys that a user may read, or for RM may write, if those are not all keys.
 *
 * <p><i>Immutable.</i>
 */
public interface VisibleKeys extends Predicate<byte[]> {
    /** Returns byte strings such that each of the keys begins with one of them. */
    List<byte[]> prefixes();

    /** Whether they include every key that a glob pattern can match. In doubt, the answer is no. */
    boolean includeAll(byte[] pattern);

    /** Returns the longest prefix that all of the keys with a given prefix have in common, or null if there are none. */
    default byte @Nullable [] narrow(byte[] wanted) {
        byte[] common = null;
        for (byte[] prefix : prefixes()) {
            int shared = Math.min(prefix.length, wanted.length);
            if (Arrays.equals(prefix, 0, shared, wanted, 0, shared)) {
                byte[] longer = prefix.length > wanted.length ? prefix : wanted;
                int differs = common == null ? -1 : Arrays.mismatch(common, longer);
                common = differs < 0 ? longer : Arrays.copyOf(longer, differs);
            }
        }
        return common;
    }
}
