package io.cairn.engine.types.zset;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.Limits;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.types.element.CheckedRows;
import io.cairn.engine.types.element.CollectionLoader;
import io.cairn.engine.types.element.ElementCursor;
import io.cairn.engine.types.element.ElementRows;
import io.cairn.engine.types.element.PackedScores;
import io.cairn.engine.types.element.Scored;
import io.cairn.engine.types.spi.DataType;
import io.cairn.engine.types.spi.MemberChunks;
import io.cairn.engine.types.spi.MemberType;
import io.cairn.engine.types.spi.RemnantEraser;
import io.cairn.engine.types.spi.ValueChunks;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.function.LongSupplier;

/**
 * The {@link DataType} of {@link SortedSets}. Members are drained in their order, and can be loaded in any order.
 *
 * <p><i>Immutable.</i>
 */
public enum SortedSetType implements MemberType {
    INSTANCE;

    @Override
    public long count(byte[] row) {
        return SortedSets.size(row);
    }

    @Override
    public ElementCursor cursor(CommandBatch batch, byte[] row) {
        return SortedSets.cursor(batch, row);
    }

    @Override
    public void drain(int db, byte[] key, byte[] row, RowView view, EntrySink sink) throws IOException {
        long size = count(row);
        sink.begin(db, key, MetaRow.expireAtMillis(row), ValueType.ZSET, size);
        if (!MetaRow.inRows(row)) {
            PackedScores packed = new PackedScores(row);
            for (int i = 0; i < size; i++) {
                send(packed.at(i), sink);
            }
            sink.end();
            return;
        }
        long version = MetaRow.version(row);
        SortedSetMeta ends = new SortedSetMeta(row);
        long sent = 0;
        try (RowCursor rows = view.cursor(Family.SCORES, ends.from(), ends.to(), ReadMode.DISK)) {
            for (rows.seekToFirst(); rows.valid(); rows.next()) {
                send(ScoreRows.scored(rows, rowKey -> view.get(Family.ROWS, rowKey, ReadMode.DISK)), sink);
                sent++;
            }
        }
        if (sent != size) {
            throw new StorageException(
                    "sorted set of version " + version + " has " + sent + " members by score, not " + size);
        }
        sink.end();
    }

    /** A local variable of the loop would keep a large member on the heap while the next one is read. */
    private static void send(Scored scored, EntrySink sink) throws IOException {
        sink.scored(scored.member(), scored.score());
    }

    /** Either ROWS or SCORES has all members with their scores, and {@link #drain} has failed in SCORES. */
    @Override
    public void requireAllRows(byte[] row, CheckedRows readable) {
        long found = 0;
        try (RowCursor members = readable.cursor(Family.ROWS)) {
            for (; members.valid(); members.next(), found++) {
                CheckedRows.require(!ElementRows.isStub(members.key()), "long members can be loaded only in order");
            }
        }
        CheckedRows.requireCount("member count", count(row), found);
    }

    @Override
    public void drainReadable(int db, byte[] key, byte[] row, RowView readable, EntrySink sink) throws IOException {
        sink.begin(db, key, MetaRow.expireAtMillis(row), ValueType.ZSET, count(row));
        try (RowCursor members = new CheckedRows(readable, MetaRow.version(row)).cursor(Family.ROWS)) {
            for (; members.valid(); members.next()) {
                byte[] value = members.value();
                sink.scored(ElementRows.element(members.key(), value).member(), ScoreRows.score(members.key(), value));
            }
        }
        sink.end();
    }

    @Override
    public CollectionLoader loader(
            long count, long expireAtMillis, Limits limits, RowBatch rowBatch, LongSupplier versions) {
        return new SortedSetLoader(count, expireAtMillis, limits, rowBatch, versions);
    }

    @Override
    public Family drainedFamily() {
        return Family.SCORES;
    }

    /** The loader of a listpack may rewrite a row. */
    @Override
    public boolean loadsRowsOnce(long count, Limits limits) {
        return !SortedSetEdit.isListpack(limits, count, 0);
    }

    @Override
    public ValueChunks chunks(CommandBatch batch, byte[] name, byte[] row, ValueChunks.Serializer serializer) {
        return new MemberChunks(name, addCommand(), "ZREM") {
            @Override
            protected void lookUp(CommandBatch batch, byte[] row, byte[] member) {
                double score = SortedSets.score(batch, row, member);
                if (!Double.isNaN(score)) {
                    present(text(score), member);
                }
            }

            @Override
            protected long scan(CommandBatch batch, byte[] row, long cursor, long count) {
                return SortedSets.scan(
                        batch, row, cursor, count, scored -> present(text(scored.score()), scored.member()));
            }
        };
    }

    @Override
    public RemnantEraser remnantEraser() {
        return (row, position, rows, edits) -> new RemovedMembers(row, rows, edits).step(position);
    }

    @Override
    public String addCommand() {
        return "ZADD";
    }

    /** Returns text that parses to exactly this score. */
    private static byte[] text(double score) {
        return Double.toString(score).replace("Infinity", "inf").getBytes(StandardCharsets.US_ASCII);
    }

    @Override
    public void checkPacked(byte[] row) {
        CheckedRows.require(PackedScores.count(row) < row.length, "the member count exceeds the stored members");
        PackedScores members = new PackedScores(row);
        CheckedRows.require(
                members.at(members.count() - 1).end() == row.length, "the member count does not match the members");
    }

    @Override
    public void check(byte[] row, CheckedRows rows) {
        SortedSetCheck.check(row, rows);
    }
}
