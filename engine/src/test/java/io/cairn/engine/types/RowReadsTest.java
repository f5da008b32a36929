package io.cairn.engine.types;

import static io.cairn.engine.types.Workbench.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.EngineContext;
import io.cairn.engine.keyspace.KeyHash;
import io.cairn.engine.keyspace.Limits;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadOptions;
import io.cairn.engine.rows.RowStore;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.engine.rows.disk.RocksRowStore;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.engine.types.element.ElementRows;
import io.cairn.engine.types.set.SetEdit;
import io.cairn.engine.types.set.Sets;
import io.cairn.engine.types.string.Strings;
import io.cairn.wal.time.Clock;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RowReadsTest {
    private static final byte[] SET = bytes("set");
    private static final int MEMBERS = 5000;

    @TempDir
    Path directory;

    private final EngineContext context = new EngineContext(Clock.SYSTEM);

    private RowStore open() {
        RowStore store = RocksRowStore.open(directory.resolve("rows"), RocksOptions.small());
        context.keyspace(Workbench.keyspace(store));
        return store;
    }

    private byte[] meta(RowStore store, byte[] key, ReadOptions mode) {
        int namespace = context.keyspace().state().namespace(0, key);
        return store.meta(KeyHash.of(namespace, key), namespace, key, mode);
    }

    private void fill() {
        try (Workbench bench = new Workbench(open(), Limits.DEFAULT)) {
            for (int i = 0; i < 100; i++) {
                byte[] key = bytes("key " + i);
                bench.row(key);
                Strings.set(bench.batch, 0, key, bytes("value " + i), MetaRow.NO_EXPIRY);
            }
            SetEdit set = Sets.edit(bench.batch, 0, SET, bench.row(SET));
            for (int i = 0; i < MEMBERS; i++) {
                set.add(bytes("member " + i));
            }
            set.store();
            bench.commit();
            bench.store.flush();
        }
    }

    @Test
    void bringsRowsOfKeysAndElementsIntoMemory() {
        fill();
        try (RowStore store = open()) {
            assertThrows(WouldBlockException.class, () -> meta(store, bytes("key 7"), ReadOptions.MEMORY));
            RowReads reads = new RowReads(context);
            reads.key(0, bytes("key 7"), true);
            reads.key(0, bytes("missing"), true);
            reads.elements(0, SET, List.of(bytes("member 1"), bytes("member 4999")));
            reads.elements(0, bytes("key 8"), List.of(bytes("member 1"))); // of another type: the command says so
            reads.elements(0, bytes("missing"), List.of(bytes("member 1")));
            assertEquals(4, reads.all().size());
            reads.all().forEach(Runnable::run);
            assertNotNull(meta(store, bytes("key 7"), ReadOptions.MEMORY));
            long hits = store.stats().get("element_cache_hits");
            long version = MetaRow.version(meta(store, SET, ReadOptions.MEMORY));
            assertNotNull(store.get(Family.ROWS, ElementRows.key(version, bytes("member 4999")), ReadOptions.MEMORY));
            assertTrue(store.stats().get("element_cache_hits") > hits);

            RowReads again = new RowReads(context);
            again.key(0, bytes("key 7"), true);
            assertEquals(List.of(), again.all());
        }
    }
}
