package io.cairn.server.backup.restore;

import org.jspecify.annotations.Nullable;

/**
 * The result of an export. The names of the components are the members of the JSON output.
 *
 * <p><i>Immutable.</i>
 *
 * @param keys the number of keys exported
 * @param expired the number of selected keys that were skipped because they have expired
 * @param missing the number of listed names that exist in no database
 * @param examined the number of keys that were compared with the selection, without those that the user may not read
 * @param offset the replication offset as of which all keys were read
 * @param position the position from which the change feed continues these keys, or null if the source has no feed
 */
public record Exported(
        long keys,
        long expired,
        long missing,
        long examined,
        long offset,
        @Nullable String position) {
    /** Returns this result with a position. */
    public Exported at(String feedPosition) {
        return new Exported(keys, expired, missing, examined, offset, feedPosition);
    }
}
