package io.cairn.wal;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The replication id of a WAL, and the former ids of the histories that it continues.
 *
 * <p>Every byte is valid under {@code id}. The bytes up to a former id's end are also valid under that id, because both
 * histories share them. On a replica that has not yet received all bytes, such an end may be greater than the end of
 * its WAL. In Redis terms, the newest former id is the secondary replication id, and its end is
 * {@code second_repl_offset} minus one.
 *
 * <p><i>Immutable.</i>
 *
 * @param id replication id
 * @param formers ids of the histories that this one continues, newest first; their ends are non-increasing
 */
public record WalIdentity(String id, List<Former> formers) {
    static final int MAX_ID_BYTES = 64;

    /**
     * A previous replication id.
     *
     * @param id replication id
     * @param end last position that is valid under this id
     */
    public record Former(String id, long end) {
        /** Checks that the id is short printable ASCII. */
        public Former {
            check(id);
            if (end < 0) {
                throw new IllegalArgumentException("end " + end + " of " + id + " is negative");
            }
        }
    }

    /** Checks that the ids are short printable ASCII and that the ends are non-increasing. */
    public WalIdentity {
        check(id);
        formers = List.copyOf(formers);
        long next = Long.MAX_VALUE;
        for (Former former : formers) {
            if (former.end() > next) {
                throw new IllegalArgumentException(
                        "former id " + former.id() + " ends at " + former.end() + ", but the next id ends at " + next);
            }
            next = former.end();
        }
    }

    /** The identity of a new history without former ids. */
    public static WalIdentity of(String id) {
        return new WalIdentity(id, List.of());
    }

    /** The identity of a history {@code nextId} that continues this one after {@code end}. */
    public WalIdentity continuedAs(String nextId, long end) {
        List<Former> all = new ArrayList<>(formers.size() + 1);
        all.add(new Former(id, end));
        for (Former former : formers) {
            all.add(new Former(former.id(), Math.min(former.end(), end)));
        }
        all.removeIf(former -> former.id().equals(nextId)); // happens when a replica returns to its former primary
        return new WalIdentity(nextId, all);
    }

    /**
     * The identity of a WAL that ends at {@code end} and continues with a primary's stream. The primary's former ids
     * keep their ends, because they also cover the bytes still to be received. Ids that the primary does not know are
     * capped at {@code end}, because it is unknown how far they would have matched.
     */
    public WalIdentity followedBy(WalIdentity primary, long end) {
        List<Former> all = new ArrayList<>(primary.formers());
        for (Former former : continuedAs(primary.id(), end).formers()) {
            if (primary.endOf(former.id()) < 0) {
                all.add(former);
            }
        }
        all.sort(Comparator.comparingLong(Former::end).reversed());
        return new WalIdentity(primary.id(), all);
    }

    /** The identity of a WAL that was truncated at {@code end}. Further bytes must be appended under a new id. */
    public WalIdentity cutAt(long end) {
        return new WalIdentity(
                id,
                formers.stream()
                        .map(former -> new Former(former.id(), Math.min(former.end(), end)))
                        .toList());
    }

    /** Returns a copy without the former ids that end before {@code start}. */
    public WalIdentity reachingTo(long start) {
        return new WalIdentity(
                id, formers.stream().filter(former -> former.end() >= start).toList());
    }

    /**
     * The last position up to which the ids prove this history and another to be identical, or -1 if they share no id.
     */
    public long commonEnd(WalIdentity other) {
        long common = Math.min(endOf(id), other.endOf(id));
        for (Former former : formers) {
            common = Math.max(common, Math.min(former.end(), other.endOf(former.id())));
        }
        return common;
    }

    /** Whether the bytes up to {@code position} are identical to those of the history {@code otherId}. */
    public boolean isValid(String otherId, long position) {
        return position <= endOf(otherId);
    }

    /**
     * The last position that is valid under an id: {@link Long#MAX_VALUE} for the current id, -1 for an unknown one.
     */
    public long endOf(String otherId) {
        if (otherId.equalsIgnoreCase(id)) {
            return Long.MAX_VALUE;
        }
        for (Former former : formers) {
            if (otherId.equalsIgnoreCase(former.id())) {
                return former.end();
            }
        }
        return -1;
    }

    /** All ids under which the bytes up to {@code position} are valid, starting with the current id. */
    public List<String> idsAt(long position) {
        List<String> ids = new ArrayList<>(List.of(id));
        for (Former former : formers) {
            if (position <= former.end()) {
                ids.add(former.id());
            }
        }
        return ids;
    }

    /** The newest former id, or null if there is none. */
    public @Nullable String previousId() {
        return formers.isEmpty() ? null : formers.get(0).id();
    }

    /** The last position that is valid under {@link #previousId()}, or -1 if there is no former id. */
    public long previousEnd() {
        return formers.isEmpty() ? -1 : formers.get(0).end();
    }

    private static void check(String id) {
        if (id.isEmpty() || id.length() > MAX_ID_BYTES) {
            throw new IllegalArgumentException("An id must have 1 to " + MAX_ID_BYTES + " characters: '" + id + "'");
        }
        for (int i = 0; i < id.length(); i++) {
            if (id.charAt(i) <= ' ' || id.charAt(i) > '~') {
                throw new IllegalArgumentException("An id must be printable ASCII: '" + id + "'");
            }
        }
    }
}
