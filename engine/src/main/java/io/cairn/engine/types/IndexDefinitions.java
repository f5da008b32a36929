package io.cairn.engine.types;

import io.cairn.engine.entry.ByteText;
import io.cairn.engine.entry.IndexDefinition;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.SystemRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.StorageException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Stores the definitions of a keyspace's search indexes, one SYSTEM row each. They are modified only in exclusive
 * batches, and flushing database 0 deletes them.
 *
 * <pre>
 *   SYSTEM key   := 'I' name
 *   SYSTEM value := {@link IndexDefinition}
 * </pre>
 *
 * <p><i>Thread-safe.</i>
 */
public final class IndexDefinitions {
    private static final byte[] FROM = {SystemRows.INDEX};
    private static final byte[] TO = {SystemRows.INDEX + 1};

    private IndexDefinitions() {}

    private static byte[] key(String name) {
        return ByteText.bytes((char) SystemRows.INDEX + name);
    }

    private static IndexDefinition decode(byte[] row) {
        try {
            return IndexDefinition.decode(row);
        } catch (IllegalArgumentException e) {
            throw new StorageException(String.valueOf(e.getMessage()), e);
        }
    }

    /** Returns the index of that name, or null. */
    public static @Nullable IndexDefinition find(CommandBatch batch, String name) {
        batch.dependencies().readsLibraries();
        byte[] row = batch.rows().get(Family.SYSTEM, key(name));
        return row == null ? null : decode(row);
    }

    /** Returns the index that has the alias, or null. */
    public static @Nullable IndexDefinition withAlias(CommandBatch batch, String alias) {
        return all(batch).stream()
                .filter(index -> index.aliases().contains(alias))
                .findAny()
                .orElse(null);
    }

    /** Returns the index with that name or alias, or null. */
    public static @Nullable IndexDefinition resolve(CommandBatch batch, String name) {
        IndexDefinition named = find(batch, name);
        return named == null ? withAlias(batch, name) : named;
    }

    /** Returns all definitions, ordered by name. */
    public static List<IndexDefinition> all(CommandBatch batch) {
        batch.dependencies().readsLibraries();
        return read(batch.rows().cursor(Family.SYSTEM, FROM, TO));
    }

    /** Returns all committed definitions, ordered by name. */
    public static List<IndexDefinition> all(RowView view) {
        return read(view.cursor(Family.SYSTEM, FROM, TO, ReadMode.DISK));
    }

    private static List<IndexDefinition> read(RowCursor cursor) {
        try (cursor) {
            List<IndexDefinition> all = new ArrayList<>();
            for (cursor.seekToFirst(); cursor.valid(); cursor.next()) {
                all.add(decode(cursor.value()));
            }
            return all;
        }
    }

    /** Returns whether a keyspace has a definition. It reads no row if there has never been one. */
    public static boolean exist(AppliedState state, RowView view) {
        return state.mayHaveIndexes() && !all(view).isEmpty();
    }

    /** Stores a definition, replacing any of the same name. */
    public static void put(CommandBatch batch, IndexDefinition index) {
        batch.indexDefined();
        batch.rows().put(Family.SYSTEM, key(index.name()), index.encode());
    }

    /** Deletes the definition of that name. */
    public static void delete(CommandBatch batch, String name) {
        batch.rows().delete(Family.SYSTEM, key(name));
    }

    /** Adds a definition to a bulk load. */
    public static void load(RowBatch rowBatch, IndexDefinition index) {
        rowBatch.put(Family.SYSTEM, key(index.name()), index.encode());
    }
}
