package io.cairn.engine.types.hash;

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
import io.cairn.engine.types.element.CheckedRows;
import io.cairn.engine.types.element.CollectionLoader;
import io.cairn.engine.types.element.Element;
import io.cairn.engine.types.element.ElementCursor;
import io.cairn.engine.types.element.ElementRows;
import io.cairn.engine.types.element.FieldTimes;
import io.cairn.engine.types.element.Packed;
import io.cairn.engine.types.element.PackedFields;
import io.cairn.engine.types.spi.DataType;
import io.cairn.engine.types.spi.MemberChunks;
import io.cairn.engine.types.spi.MemberType;
import io.cairn.engine.types.spi.ValueChunks;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The {@link DataType} of {@link Hashes}. Expired fields that are not yet deleted are counted and drained.
 *
 * <p><i>Immutable.</i>
 */
public enum HashType implements MemberType {
    INSTANCE;

    @Override
    public long count(byte[] row) {
        return Hashes.count(row);
    }

    @Override
    public long visible(CommandBatch batch, byte[] row) {
        return Hashes.visible(batch, row);
    }

    @Override
    public boolean isVisible(CommandBatch batch, byte[] row, Element member) {
        return !Hashes.isHidden(batch, row, member.member());
    }

    @Override
    public ElementCursor cursor(CommandBatch batch, byte[] row) {
        return Hashes.cursor(batch, row);
    }

    @Override
    public void drain(int db, byte[] key, byte[] row, RowView view, EntrySink sink) throws IOException {
        long first = MetaRow.fieldsExpireAtMillis(row);
        if (first != MetaRow.NO_EXPIRY) {
            sink.beginTimedHash(db, key, MetaRow.expireAtMillis(row), count(row), first);
        } else {
            sink.begin(db, key, MetaRow.expireAtMillis(row), ValueType.HASH, count(row));
        }
        if (!MetaRow.inRows(row)) {
            drainPacked(row, first != MetaRow.NO_EXPIRY, sink);
        } else if (FieldOrder.isIn(row)) {
            List<Field> fields = new ArrayList<>();
            visitRows(row, view, fields::add);
            for (Field field : FieldOrder.sorted(row, fields, Field::pair)) {
                field.sendTo(sink, first != MetaRow.NO_EXPIRY);
            }
        } else {
            visitRows(row, view, field -> field.sendTo(sink, first != MetaRow.NO_EXPIRY));
        }
        sink.end();
    }

    private record Field(Element pair, long expireAtMillis) {
        void sendTo(EntrySink sink, boolean timed) throws IOException {
            if (timed) {
                sink.timedPair(pair.member(), pair.value(), expireAtMillis);
            } else {
                sink.pair(pair.member(), pair.value());
            }
        }
    }

    private interface FieldVisitor {
        void visit(Field field) throws IOException;
    }

    private static RowCursor rows(byte[] row, RowView view) {
        long version = MetaRow.version(row);
        return view.cursor(Family.ROWS, ElementRows.bound(version, 0), ElementRows.end(version), ReadMode.DISK);
    }

    private static void drainPacked(byte[] row, boolean timed, EntrySink sink) throws IOException {
        boolean hasTimes = PackedFields.is(row);
        Packed packed = new Packed(row, MetaRow.payloadStart(row));
        while (packed.next()) {
            byte[] field = packed.copy();
            packed.next();
            byte[] value = packed.copy();
            if (hasTimes) {
                packed.next();
            }
            if (timed) {
                sink.timedPair(field, value, PackedFields.time(packed));
            } else {
                sink.pair(field, value);
            }
        }
    }

    /** Merges the field rows with the expiry rows, which are both in hash order. */
    private static void visitRows(byte[] row, RowView view, FieldVisitor visitor) throws IOException {
        long version = MetaRow.version(row);
        try (RowCursor rows = rows(row, view);
                RowCursor times = MetaRow.fieldsExpireAtMillis(row) == MetaRow.NO_EXPIRY
                        ? null
                        : view.cursor(
                                Family.SCORES,
                                FieldTimes.fieldsStart(version),
                                FieldTimes.timesStart(version),
                                ReadMode.DISK)) {
            if (times != null) {
                times.seekToFirst();
            }
            for (rows.seekToFirst(); rows.valid(); rows.next()) {
                long time = FieldTimes.NEVER;
                if (times != null && times.valid() && FieldTimes.isOf(times.key(), rows.key())) {
                    time = FieldTimes.at(times.value(), 0);
                    times.next();
                }
                visitor.visit(new Field(ElementRows.element(rows.key(), rows.value()), time));
            }
        }
    }

    @Override
    public CollectionLoader loader(
            long count, long expireAtMillis, Limits limits, RowBatch rowBatch, LongSupplier versions) {
        return new HashLoader(rowBatch, versions, expireAtMillis, count, limits);
    }

    @Override
    public ValueChunks chunks(CommandBatch batch, byte[] name, byte[] row, ValueChunks.Serializer serializer) {
        return new MemberChunks(name, addCommand(), "HDEL") {
            private final Map<Long, List<byte[]>> byTime = new TreeMap<>();

            @Override
            protected void lookUp(CommandBatch batch, byte[] row, byte[] member) {
                byte[] value = Hashes.get(batch, row, member);
                if (value != null) {
                    field(batch, row, member, value);
                }
            }

            @Override
            protected long scan(CommandBatch batch, byte[] row, long cursor, long count) {
                return Hashes.scan(
                        batch, row, cursor, count, element -> field(batch, row, element.member(), element.value()));
            }

            private void field(CommandBatch batch, byte[] row, byte[] field, byte[] value) {
                present(field, value);
                long due = Hashes.expiry(batch, row, field);
                if (due != HashEdit.NEVER) {
                    byTime.computeIfAbsent(due, time -> new ArrayList<>()).add(field);
                }
            }

            @Override
            protected void addPresent() {
                super.addPresent();
                byTime.forEach((due, fields) -> add("HPEXPIREAT", due, "FIELDS", fields.size(), fields));
                byTime.clear();
            }
        };
    }

    @Override
    public String addCommand() {
        return "HSET";
    }

    /** A field has two expiry rows. The one that is ordered by time is redundant here, and yields null. */
    @Override
    public byte @Nullable [] indexedRow(byte[] scoresKey) {
        return FieldTimes.rowOf(scoresKey);
    }

    @Override
    public void checkPacked(byte[] row) {
        HashCheck.checkPacked(row);
    }

    @Override
    public void check(byte[] row, CheckedRows rows) {
        HashCheck.check(row, rows);
    }
}
