package io.cairn.engine.types;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.FunctionLibrary;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowRange;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Stores a keyspace's function libraries, one SYSTEM row each, independently of the databases.
 *
 * <pre>
 *   SYSTEM key   := 'F' name
 *   SYSTEM value := format(1) = 1, code
 * </pre>
 *
 * <p>They are modified only in exclusive batches.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Libraries {
    private static final byte FORMAT = 1;
    private static final byte[] FROM = {'F'};
    private static final byte[] TO = {'F' + 1};

    private Libraries() {}

    /** The range of the rows of all libraries. */
    public static RowRange range() {
        return new RowRange(Family.SYSTEM, FROM.clone(), TO.clone());
    }

    private static byte[] key(String name) {
        byte[] bytes = name.getBytes(StandardCharsets.US_ASCII);
        return ByteBuffer.allocate(1 + bytes.length).put(FROM).put(bytes).array();
    }

    private static byte[] row(byte[] code) {
        return ByteBuffer.allocate(1 + code.length).put(FORMAT).put(code).array();
    }

    /** Decodes a row in the {@link #range}. */
    public static FunctionLibrary library(byte[] row) {
        if (row.length == 0 || row[0] != FORMAT) {
            throw new StorageException("a function library is stored in an unknown format");
        }
        return FunctionLibrary.of(Arrays.copyOfRange(row, 1, row.length));
    }

    /** The library of that name, or null. */
    public static @Nullable FunctionLibrary find(CommandBatch batch, String name) {
        batch.dependencies().readsLibraries();
        byte[] row = batch.rows().get(Family.SYSTEM, key(name));
        return row == null ? null : library(row);
    }

    /** Returns all libraries, ordered by name. */
    public static List<FunctionLibrary> all(CommandBatch batch) {
        batch.dependencies().readsLibraries();
        try (RowCursor cursor = batch.rows().cursor(Family.SYSTEM, FROM, TO)) {
            return all(cursor);
        }
    }

    private static List<FunctionLibrary> all(RowCursor cursor) {
        List<FunctionLibrary> all = new ArrayList<>();
        for (cursor.seekToFirst(); cursor.valid(); cursor.next()) {
            all.add(library(cursor.value()));
        }
        return all;
    }

    /** Stores a library, replacing any of the same name. */
    public static void put(CommandBatch batch, FunctionLibrary library) {
        batch.rows().put(Family.SYSTEM, key(library.name()), row(library.code()));
    }

    /** Deletes the library of that name. */
    public static void delete(CommandBatch batch, String name) {
        batch.rows().delete(Family.SYSTEM, key(name));
    }

    /** Returns whether any library is stored. */
    public static boolean exist(RowView view) {
        try (RowCursor cursor = view.cursor(Family.SYSTEM, FROM, TO, ReadMode.DISK)) {
            cursor.seekToFirst();
            return cursor.valid();
        }
    }

    /** Sends all stored libraries to the sink. */
    public static void drain(RowView view, EntrySink sink) throws IOException {
        List<FunctionLibrary> all;
        try (RowCursor cursor = view.cursor(Family.SYSTEM, FROM, TO, ReadMode.DISK)) {
            all = all(cursor);
        }
        for (FunctionLibrary library : all) {
            sink.library(library.code());
        }
    }

    /** Adds a library to a bulk load. */
    public static void load(RowBatch rowBatch, byte[] code) {
        rowBatch.put(Family.SYSTEM, key(FunctionLibrary.of(code).name()), row(code));
    }
}
