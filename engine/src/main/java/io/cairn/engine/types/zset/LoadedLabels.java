package io.cairn.engine.types.zset;

import io.cairn.engine.rows.StorageException;
import io.cairn.engine.types.element.LongMemberKey;
import io.cairn.platform.heap.HeapLimit;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Assigns {@link ScoreLabels labels} to the long members of a sorted set during a bulk load, when its rows cannot be
 * read.
 *
 * <p>Any number of members can be loaded in ascending or descending order, which is how servers write them. Any other
 * order works only while the members to compare with fit in a cache of 64 MiB, and is rejected after that.
 *
 * <p><i>Confined to the loading thread.</i>
 */
final class LoadedLabels {
    private static final long REMEMBERED_BYTES_MAX = HeapLimit.LONG_MEMBERS.bytes();

    /** The members of one group and their labels. If {@code trimmed}, only the first and last are guaranteed. */
    private static final class Group {
        final TreeMap<byte[], Long> labels = new TreeMap<>(Arrays::compareUnsigned);
        boolean trimmed;

        // An end whose member has been dropped as well.
        boolean isClosedBelow;
        boolean isClosedAbove;

        /** Drops all members but the first and last, or but the latest if two are too large. Returns the remaining bytes. */
        long trim(byte[] latest, long maxBytes) {
            if (labels.size() > 2) {
                trimmed = true;
                labels.subMap(labels.firstKey(), false, labels.lastKey(), false).clear();
            }
            if (labels.size() == 2 && bytes() > maxBytes && labels.containsKey(latest)) {
                boolean isAscending = Arrays.equals(latest, labels.lastKey());
                labels.remove(isAscending ? labels.firstKey() : labels.lastKey());
                isClosedBelow |= isAscending;
                isClosedAbove |= !isAscending;
            }
            return bytes();
        }

        private long bytes() {
            return labels.keySet().stream().mapToLong(member -> member.length).sum();
        }
    }

    private final long version;
    private final long rememberedBytesMax;
    private final Map<ByteBuffer, Group> groups = new HashMap<>();
    private final Set<Long> forgotten = new HashSet<>(); // digests only, since there may be one group per member
    private long rememberedBytes;

    LoadedLabels(long version) {
        this(version, REMEMBERED_BYTES_MAX);
    }

    LoadedLabels(long version, long rememberedBytesMax) {
        this.version = version;
        this.rememberedBytesMax = rememberedBytesMax;
    }

    /** Returns the SCORES key of a long member. A repeated member gets the same key. */
    byte[] key(double score, byte[] member) {
        byte[] first = ScoreRows.key(version, score, member, ScoreLabels.FIRST);
        ByteBuffer head = ByteBuffer.wrap(first, 0, first.length - Long.BYTES);
        Group group = groups.get(head);
        if (group == null) {
            if (!forgotten.isEmpty() && forgotten.contains(digest(head))) {
                throw disorder();
            }
            group = new Group();
            groups.put(head, group);
        }
        Long known = group.labels.get(member);
        long label = known == null ? place(group, member) : known;
        if (rememberedBytes > rememberedBytesMax) {
            forgetAllBut(head, group, member);
        }
        return ScoreRows.key(version, score, member, label);
    }

    private long place(Group group, byte[] member) {
        Map.Entry<byte[], Long> below = group.labels.lowerEntry(member);
        Map.Entry<byte[], Long> above = group.labels.higherEntry(member);
        boolean lacksNeighbour =
                below == null ? group.isClosedBelow : above == null ? group.isClosedAbove : group.trimmed;
        long label = lacksNeighbour
                ? ScoreLabels.BELOW_ALL
                : ScoreLabels.between(
                        below == null ? ScoreLabels.BELOW_ALL : below.getValue(),
                        above == null ? ScoreLabels.ABOVE_ALL : above.getValue());
        if (label == ScoreLabels.BELOW_ALL) {
            throw disorder();
        }
        group.labels.put(member, label);
        rememberedBytes += member.length;
        return label;
    }

    private void forgetAllBut(ByteBuffer head, Group group, byte[] latest) {
        groups.remove(head);
        groups.keySet().forEach(other -> forgotten.add(digest(other)));
        groups.clear();
        groups.put(head, group);
        rememberedBytes = group.trim(latest, rememberedBytesMax);
    }

    private static long digest(ByteBuffer head) {
        return ByteBuffer.wrap(LongMemberKey.digest(Arrays.copyOf(head.array(), head.limit())))
                .getLong();
    }

    private static StorageException disorder() {
        return new StorageException("ERR members of a sorted set with the same score and the same first "
                + LongMemberKey.HEAD_BYTES + " bytes must be in ascending or descending order");
    }
}
