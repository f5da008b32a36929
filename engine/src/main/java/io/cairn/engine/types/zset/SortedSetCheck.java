package io.cairn.engine.types.zset;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.types.element.CheckedRows;
import io.cairn.engine.types.element.ElementRows;
import io.cairn.engine.types.element.LongMemberKey;
import io.cairn.engine.types.element.MultisetHash;
import io.cairn.engine.types.element.PackedScores;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Checks a sorted set in rows: its member count, that the score index has exactly its members, the bounds in its meta
 * row, and every count of its rank index.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class SortedSetCheck {
    private static final int MEMBER_START = 16;
    private static final int STUB_BYTES = LongMemberKey.HEAD_BYTES + LongMemberKey.DIGEST_BYTES;

    private final CheckedRows rows;
    private final RowCursor scores;
    private final byte[] lowest;
    private final byte[] afterHighest;
    private final MultisetHash members = new MultisetHash();
    private long nodes;

    private SortedSetCheck(byte[] meta, CheckedRows rows, RowCursor scores) {
        this.rows = rows;
        this.scores = scores;
        SortedSetMeta bounds = new SortedSetMeta(meta);
        this.lowest = bounds.from();
        this.afterHighest = bounds.to();
    }

    /** Checks the sorted set with the given meta row. */
    static void check(byte[] meta, CheckedRows rows) {
        try (RowCursor scores = rows.cursor(Family.SCORES)) {
            new SortedSetCheck(meta, rows, scores).check(meta);
        }
    }

    private void check(byte[] meta) {
        long count = 0;
        try (RowCursor cursor = rows.cursor(Family.ROWS)) {
            for (; cursor.valid(); cursor.next(), count++) {
                byte[] key = cursor.key();
                CheckedRows.requireHash(key);
                int bytes = (ElementRows.isStub(key) ? LongMemberKey.ownStart() : 0) + Double.BYTES;
                CheckedRows.require(cursor.valueBytes() >= bytes, "a member has no score");
                add(1, ScoreRows.score(key, cursor.valuePrefix(bytes)), key);
            }
        }
        CheckedRows.requireCount("member count", ElementRows.count(meta), count);
        byte[] end = ScoreIndex.key(rows.version(), ScoreIndex.ROOT);
        boolean ranksMatch = true;
        if (SortedSetMeta.isCounted(meta)) {
            ranksMatch = checkNode(ScoreIndex.ROOT, Integer.MAX_VALUE, end) >= 0;
        }
        readScores(end);
        CheckedRows.require(members.isEmpty(), "the score index does not match the members");
        CheckedRows.require(ranksMatch, "the rank index does not match the members");
        for (; scores.valid(); scores.next()) {
            nodes--;
        }
        rows.orphanedBesidesUsed(-nodes, Family.SCORES, end);
    }

    private void add(int times, double score, byte[] rowKey) {
        members.add(times, Double.doubleToLongBits(PackedScores.stored(score)), rowKey);
    }

    /** Reads the members of a subtree, which end at a key. Returns their number, or -1 if the subtree is wrong. */
    private long checkNode(long number, int parentLevel, byte[] end) {
        byte[] key = ScoreIndex.key(rows.version(), number);
        ScoreNode node;
        try (RowCursor cursor = rows.cursor(Family.SCORES, key)) {
            if (!cursor.valid() || !Arrays.equals(cursor.key(), key)) {
                return -1;
            }
            node = new ScoreNode(cursor.value());
        }
        nodes++;
        rows.used(Family.SCORES, key);
        if (node.level() >= parentLevel || node.entries() < 1) {
            return -1;
        }
        for (int entry = 0; entry < node.entries(); entry++) {
            byte[] next = entry + 1 == node.entries() ? end : scoreKey(node.start(entry + 1));
            long found = node.isLeaf() ? readScores(next) : checkNode(node.child(entry), node.level(), next);
            if (found != node.count(entry)) {
                return -1;
            }
        }
        return node.total();
    }

    private byte[] scoreKey(byte[] start) {
        return ByteBuffer.allocate(Long.BYTES + start.length)
                .putLong(rows.version())
                .put(start)
                .array();
    }

    /** Reads the score index up to a key, and returns the number of members that it passed. */
    private long readScores(byte[] end) {
        long count = 0;
        for (; scores.valid() && Arrays.compareUnsigned(scores.key(), end) < 0; scores.next(), count++) {
            byte[] key = scores.key();
            CheckedRows.require(
                    Arrays.compareUnsigned(key, lowest) >= 0 && Arrays.compareUnsigned(key, afterHighest) < 0,
                    "a member is outside the score bounds that the key records");
            byte[] rowKey = LongMemberKey.isIn(key, MEMBER_START)
                    ? ScoreRows.rowKey(
                            rows.version(),
                            Arrays.copyOfRange(key, MEMBER_START, MEMBER_START + STUB_BYTES),
                            scores.value())
                    : ElementRows.key(rows.version(), Arrays.copyOfRange(key, MEMBER_START, key.length));
            add(-1, ScoreRows.scoreOf(key), rowKey);
        }
        return count;
    }
}
