package io.cairn.engine.types.set;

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
import io.cairn.engine.types.element.CanonicalInteger;
import io.cairn.engine.types.element.CheckedRows;
import io.cairn.engine.types.element.CollectionLoader;
import io.cairn.engine.types.element.ElementCursor;
import io.cairn.engine.types.element.ElementRows;
import io.cairn.engine.types.element.Integers;
import io.cairn.engine.types.element.Packed;
import io.cairn.engine.types.spi.DataType;
import io.cairn.engine.types.spi.MemberChunks;
import io.cairn.engine.types.spi.MemberType;
import io.cairn.engine.types.spi.ValueChunks;
import java.io.IOException;
import java.util.function.LongSupplier;

/**
 * The {@link DataType} of {@link Sets}.
 *
 * <p><i>Immutable.</i>
 */
public enum SetType implements MemberType {
    INSTANCE;

    @Override
    public long count(byte[] row) {
        return Sets.count(row);
    }

    @Override
    public ElementCursor cursor(CommandBatch batch, byte[] row) {
        return Sets.cursor(batch, row);
    }

    @Override
    public void drain(int db, byte[] key, byte[] row, RowView view, EntrySink sink) throws IOException {
        sink.begin(db, key, MetaRow.expireAtMillis(row), ValueType.SET, count(row));
        if (MetaRow.inRows(row)) {
            long version = MetaRow.version(row);
            try (RowCursor rows =
                    view.cursor(Family.ROWS, ElementRows.bound(version, 0), ElementRows.end(version), ReadMode.DISK)) {
                for (rows.seekToFirst(); rows.valid(); rows.next()) {
                    sink.element(ElementRows.element(rows.key(), rows.value()).member());
                }
            }
        } else if (Sets.isIntegers(row)) {
            int count = Integers.count(row);
            for (int i = 0; i < count; i++) {
                sink.element(CanonicalInteger.text(Integers.at(row, i)));
            }
        } else {
            Packed packed = new Packed(row, MetaRow.payloadStart(row));
            while (packed.next()) {
                sink.element(packed.copy());
            }
        }
        sink.end();
    }

    @Override
    public CollectionLoader loader(
            long count, long expireAtMillis, Limits limits, RowBatch rowBatch, LongSupplier versions) {
        SetBuilder members = new SetBuilder(
                versions,
                (rowKey, value) -> rowBatch.put(Family.ROWS, rowKey, value),
                count,
                limits,
                count <= limits.setMaxIntsetEntries());
        return new CollectionLoader() {
            @Override
            public void element(byte[] element) {
                members.add(element);
            }

            @Override
            public byte[] row() {
                return members.row(expireAtMillis);
            }
        };
    }

    @Override
    public ValueChunks chunks(CommandBatch batch, byte[] name, byte[] row, ValueChunks.Serializer serializer) {
        return new MemberChunks(name, addCommand(), "SREM") {
            @Override
            protected void lookUp(CommandBatch batch, byte[] row, byte[] member) {
                if (Sets.contains(batch, row, member)) {
                    present(member);
                }
            }

            @Override
            protected long scan(CommandBatch batch, byte[] row, long cursor, long count) {
                return Sets.scan(batch, row, cursor, count, element -> present(element.member()));
            }
        };
    }

    @Override
    public String addCommand() {
        return "SADD";
    }

    @Override
    public void checkPacked(byte[] row) {
        if (!Sets.isIntegers(row)) {
            CheckedRows.requirePacked(row, 1);
            return;
        }
        for (int i = 1; i < Integers.count(row); i++) {
            CheckedRows.require(Integers.at(row, i - 1) < Integers.at(row, i), "the integers are not sorted");
        }
    }

    @Override
    public void check(byte[] row, CheckedRows rows) {
        long count = 0;
        try (RowCursor members = rows.cursor(Family.ROWS)) {
            for (; members.valid(); members.next(), count++) {
                CheckedRows.requireHash(members.key());
            }
        }
        CheckedRows.requireCount("member count", ElementRows.count(row), count);
        rows.expectNone(Family.SCORES);
    }
}
