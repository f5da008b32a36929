package io.cairn.server.backup.restore;

import static io.cairn.server.command.TextBytes.ascii;

import io.cairn.engine.Engine;
import io.cairn.engine.directory.Checkpoint;
import io.cairn.engine.directory.NameRange;
import io.cairn.engine.directory.RangeWalk;
import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.types.DataTypes;
import io.cairn.engine.types.Libraries;
import io.cairn.engine.types.ValueReadAhead;
import io.cairn.server.command.keys.Payload;
import io.cairn.server.config.Configuration;
import io.cairn.server.persistence.DumpFile;
import io.cairn.snapshot.CheckpointKeys;
import io.cairn.snapshot.rdb.RdbOrigin;
import io.cairn.snapshot.rdb.RdbOutput;
import io.cairn.snapshot.rdb.RdbWriter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * One export of the selected keys of a checkpoint. It reads only the ranges of the selection.
 *
 * <p>Expired keys are skipped, because restoring one would delete the target's key. Only the RDB data of all keys is like a
 * saved file: it has the expired keys, the function libraries and the replication ID. Other RDB data has no ID,
 * because a server would then continue as a replica from a part of the data.
 *
 * <p><i>Confined to one thread.</i>
 */
public final class KeyExport {
    private static final int MAX_NAMED = 10;

    private final Engine engine;
    private final Configuration configuration;
    private final Checkpoint checkpoint;
    private final ExportRequest request;
    private final @Nullable Predicate<byte[]> isReadable;
    private final ExportOutput output;
    private final long nowMillis;
    private final BitSet foundNames = new BitSet();
    private long keys;
    private long expired;
    private long examined;
    private int selectedDb = -1;

    /** @param isReadable the keys that the user may read, or null for all */
    public KeyExport(
            Engine engine,
            Configuration configuration,
            Checkpoint checkpoint,
            ExportRequest request,
            @Nullable Predicate<byte[]> isReadable,
            ExportOutput output) {
        this.engine = engine;
        this.configuration = configuration;
        this.checkpoint = checkpoint;
        this.request = request;
        this.isReadable = isReadable;
        this.output = output;
        this.nowMillis = engine.clock().wallMillis();
    }

    /** Writes the export. Call it once. */
    public Exported run() throws IOException {
        boolean isEverything = request.keys().isEverything() && isReadable == null;
        try {
            if (request.listsDatabases()) {
                output.databases(databases());
            }
            if (request.isRdb()) {
                writeRdb(isEverything);
            } else {
                each(this::writeCommands);
            }
        } catch (UncheckedIOException e) {
            throw Objects.requireNonNull(e.getCause());
        }
        if (isEverything) {
            noteOmissions();
        }
        List<byte[]> names = request.keys().names();
        for (int index : IntStream.range(0, names.size())
                .filter(i -> !foundNames.get(i))
                .limit(MAX_NAMED)
                .toArray()) {
            output.missing(names.get(index));
        }
        long missing = (long) names.size() - foundNames.cardinality();
        return new Exported(keys, expired, missing, examined, checkpoint.state().offset(), null);
    }

    private void noteOmissions() throws IOException {
        if (!request.isRdb() && Libraries.exist(checkpoint.rows())) {
            output.note("function libraries were not exported; --dump includes them");
        }
        if (!request.isRdb() && !checkpoint.indexes().isEmpty()) {
            output.note("search indexes were not exported; --dump includes them");
        }
    }

    private RangeWalk walk(List<NameRange> ranges) {
        return new RangeWalk(checkpoint.rows(), checkpoint.state(), ranges, this::keepAlive);
    }

    private void keepAlive() {
        try {
            output.keepAlive();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private boolean isReadable(byte[] name) {
        return isReadable == null || isReadable.test(name);
    }

    private List<Integer> databases() {
        List<Integer> databases = new ArrayList<>();
        try (RangeWalk walk = walk(request.keys().ranges())) {
            while ((databases.isEmpty() || !checkpoint.state().hasSlots()) && walk.next()) {
                byte[] name = MetaKey.name(walk.row().key());
                if (isReadable(name) && request.keys().contains(name)) {
                    databases.add(walk.db());
                    walk.skipSpace();
                }
            }
        }
        return databases;
    }

    private interface KeyWriter {
        void write(int db, byte[] name, ValueReadAhead.Key key) throws IOException;
    }

    private void each(KeyWriter writer) throws IOException {
        try (RangeWalk walk = walk(request.keys().ranges());
                ValueReadAhead ahead = new ValueReadAhead(checkpoint.rows(), () -> nextSelected(walk))) {
            for (ValueReadAhead.Key key = ahead.next(); key != null; key = ahead.next()) {
                if (hasExpired(key)) {
                    expired++;
                } else {
                    writer.write(key.space(), MetaKey.name(key.metaKey()), key);
                    keys++;
                }
            }
        }
    }

    /** The space of the result is its database. */
    private ValueReadAhead.@Nullable Key nextSelected(RangeWalk walk) {
        while (walk.next()) {
            byte[] metaKey = walk.row().key();
            byte[] name = MetaKey.name(metaKey);
            if (isReadable(name)) {
                examined++;
                if (request.keys().contains(name)) {
                    found(name);
                    return new ValueReadAhead.Key(walk.db(), metaKey, walk.row().value(), checkpoint.rows());
                }
            }
        }
        return null;
    }

    private void found(byte[] name) {
        int index = request.keys().indexOf(name);
        if (index >= 0) {
            foundNames.set(index);
        }
    }

    /** A hash whose fields have all expired counts too, because its commands would create no key. */
    private boolean hasExpired(ValueReadAhead.Key key) throws IOException {
        if (isPast(MetaRow.expireAtMillis(key.row()))) {
            return true;
        }
        if (!isPast(MetaRow.fieldsExpireAtMillis(key.row()))) {
            return false;
        }
        boolean[] hasLiveField = {false};
        DataTypes.drain(0, key.metaKey(), key.row(), key.rows(), new EntrySink.Discarding() {
            @Override
            public void pair(byte[] field, byte[] value) {
                timedPair(field, value, MetaRow.NO_EXPIRY);
            }

            @Override
            public void timedPair(byte[] field, byte[] value, long expireAtMillis) {
                keepAlive();
                hasLiveField[0] |= !isPast(expireAtMillis);
            }
        });
        return !hasLiveField[0];
    }

    private boolean isPast(long expireAtMillis) {
        return expireAtMillis != MetaRow.NO_EXPIRY && expireAtMillis <= nowMillis;
    }

    private void writeCommands(int db, byte[] name, ValueReadAhead.Key key) throws IOException {
        if (db != selectedDb) {
            output.select(db);
            selectedDb = db;
        }
        if (LargeValues.isLarge(name, key.row(), key.rows())) {
            LargeValues.export(name, key.row(), key.rows(), output);
            return;
        }
        byte[] due = ascii(Long.toString(Math.max(0, MetaRow.expireAtMillis(key.row()))));
        byte[] value = Payload.ofStored(key.row(), key.rows()).toArray();
        output.command(ascii("RESTORE"), name, due, value, ascii("REPLACE"), ascii("ABSTTL"));
    }

    private void writeRdb(boolean isEverything) throws IOException {
        DumpFile format = new DumpFile(configuration, engine.clock());
        RdbOutput parts = buffer -> {
            byte[] bytes = new byte[buffer.remaining()];
            buffer.get(bytes);
            output.rdb(bytes);
        };
        RdbWriter writer = new RdbWriter(parts, format.writeOptions());
        // The keys of a slot that is being imported can be incomplete, and belong to the export of another shard.
        boolean isLikeSaved =
                isEverything && checkpoint.state().imports().arriving().isEmpty();
        writer.header(format.header(isLikeSaved ? RdbOrigin.of(checkpoint) : null));
        if (isEverything) {
            format.writeDefinitions(checkpoint, writer);
        }
        if (isLikeSaved) {
            new CheckpointKeys(checkpoint, false).write(writer, engine.sortQuota(true), output::keepAlive);
            keys = checkpoint.state().ownKeys();
            examined = keys;
            findNames();
        } else {
            each((db, name, key) -> DataTypes.drain(db, name, key.row(), key.rows(), writer));
        }
        format.warnOfLimits(writer);
        writer.finish();
    }

    private void findNames() {
        try (RangeWalk walk = walk(request.keys().names().stream()
                .map(name -> new NameRange(name, false))
                .toList())) {
            while (walk.next()) {
                found(MetaKey.name(walk.row().key()));
            }
        }
    }
}
