package io.cairn.engine.types;

import static io.cairn.testing.Latin1.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.Limits;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowHash;
import io.cairn.engine.rows.RowStore;
import io.cairn.engine.rows.disk.RocksRowStore;
import io.cairn.engine.rows.memory.MemoryRowStore;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.engine.types.element.ElementRows;
import io.cairn.engine.types.element.MemberSet;
import io.cairn.engine.types.hash.HashEdit;
import io.cairn.engine.types.hash.Hashes;
import io.cairn.engine.types.set.SetEdit;
import io.cairn.engine.types.set.Sets;
import io.cairn.engine.types.zset.SortedSetEdit;
import io.cairn.platform.time.Clock;
import io.cairn.wal.WalIdentity;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ElementToucherTest {
    private static final byte[] SET = bytes("set");

    @TempDir
    Path directory;

    /** The rows that were looked at, by version and hash. */
    private final List<String> looked = new ArrayList<>();

    @Test
    void touchesElementRowsInMemory() {
        looksAtTheRows(new MemoryRowStore());
    }

    @Test
    void touchesElementRowsOnDisk() {
        looksAtTheRows(RocksRowStore.open(directory.resolve("rows"), RocksOptions.small()));
    }

    private void looksAtTheRows(RowStore store) {
        try (Workbench bench = new Workbench(store, Limits.DEFAULT)) {
            long version = fill(bench, SET, 5000);
            long other = fill(bench, bytes("other"), 6000);
            fill(bench, bytes("small"), 300);
            fill(bench, bytes("packed"), 20);
            ElementToucher toucher = new ElementToucher(context(store));

            toucher.begin(0);
            toucher.add(SET, bytes("member 1"));
            toucher.add(SET, bytes("unknown"));
            toucher.add(SET, new byte[10_000]); // finding its place would cost more
            toucher.add(bytes("other"), bytes("member 2"));
            toucher.add(bytes("other"), bytes("member 3"));
            toucher.add(bytes("small"), bytes("member 4"));
            toucher.add(bytes("small"), bytes("member 5"));
            toucher.add(bytes("packed"), bytes("member 4"));
            toucher.add(bytes("packed"), bytes("member 5"));
            toucher.add(bytes("missing"), bytes("member 6"));
            toucher.add(bytes("missing"), bytes("member 7"));
            toucher.run();
            assertEquals(
                    List.of(
                            place(version, "member 1"),
                            place(version, "unknown"),
                            place(other, "member 2"),
                            place(other, "member 3")),
                    looked);

            looked.clear();
            toucher.begin(0);
            toucher.add(SET, bytes("alone")); // nothing to wait for beside it
            toucher.run();
            toucher.begin(3);
            toucher.add(SET, bytes("member 1"));
            toucher.add(SET, bytes("member 2"));
            toucher.run();
            assertEquals(List.of(), looked);
        }
    }

    @Test
    void touchesInBoundedBatches() {
        RowStore store = new MemoryRowStore();
        try (Workbench bench = new Workbench(store, Limits.DEFAULT)) {
            fill(bench, SET, 5000);
            ElementToucher toucher = new ElementToucher(context(store));
            toucher.begin(0);
            for (int i = 0; i < 1000; i++) {
                toucher.add(SET, bytes("member " + i));
            }
            assertTrue(looked.size() >= 900, "looked at " + looked.size() + " before the end");
            toucher.run();
            assertEquals(1000, looked.size());
        }
    }

    /** Absent elements need no look at the disk as long as the cache has seen every row of the collection. */
    @Test
    void elementsOfANewCollectionAreKnownToBeAbsent() {
        RocksRowStore store = RocksRowStore.open(directory.resolve("rows"), RocksOptions.small());
        try (Workbench bench = new Workbench(store, Limits.DEFAULT)) {
            fill(bench, SET, 2000);
            HashEdit hash = Hashes.edit(bench.batch, 0, bytes("hash"), bench.row(bytes("hash")));
            SortedSetEdit scores = new SortedSetEdit(bench.batch, 0, bytes("zset"), bench.row(bytes("zset")));
            for (int i = 0; i < 600; i++) {
                hash.put(bytes("field " + i), bytes("value " + i));
                scores.add(bytes("member " + i), i);
            }
            hash.store();
            scores.finish();
            bench.commit();
            assertEquals(3, store.stats().get("element_cache_whole_versions"));
            long missesBefore = store.stats().get("element_cache_misses");
            byte[] row = bench.row(SET);
            for (int i = 0; i < 4000; i++) {
                assertEquals(i < 2000, Sets.contains(bench.batch, row, bytes("member " + i)));
            }
            assertEquals(missesBefore, store.stats().get("element_cache_misses"));

            // A set that is stored as a whole is not kept, so nothing is known of it; the old one has not been
            // collected.
            MemberSet union = new MemberSet();
            for (int i = 0; i < 500; i++) {
                union.add(bytes("member " + i));
            }
            Sets.store(bench.batch, 0, SET, union);
            bench.commit();
            assertEquals(3, store.stats().get("element_cache_whole_versions"));
            row = bench.row(SET);
            for (int i = 0; i < 1000; i++) {
                assertEquals(i < 500, Sets.contains(bench.batch, row, bytes("member " + i)));
            }
            assertTrue(store.stats().get("element_cache_misses") >= missesBefore + 1000);
        }
    }

    private static long fill(Workbench bench, byte[] key, int members) {
        SetEdit set = Sets.edit(bench.batch, 0, key, bench.row(key));
        for (int i = 0; i < members; i++) {
            set.add(bytes("member " + i));
        }
        set.store();
        byte[] row = bench.row(key);
        bench.commit();
        return row != null && MetaRow.inRows(row) ? MetaRow.version(row) : -1;
    }

    private static String place(long version, String element) {
        return version + "/" + RowHash.of(ElementRows.key(version, bytes(element)));
    }

    /** A keyspace over the store that notes what is looked at, if there is something. */
    private EngineContext context(RowStore store) {
        RowStore watched = (RowStore) Proxy.newProxyInstance(
                RowStore.class.getClassLoader(), new Class<?>[] {RowStore.class}, (proxy, method, args) -> {
                    if (method.getName().equals("touchElements")) {
                        int[] hashes = (int[]) args[1];
                        Arrays.stream(hashes, 0, (int) args[2]).forEach(hash -> looked.add(args[0] + "/" + hash));
                    }
                    try {
                        return method.invoke(store, args);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
        EngineContext context = new EngineContext(Clock.SYSTEM);
        context.keyspace(new Keyspace(watched, null, AppliedState.empty(WalIdentity.of("f".repeat(40)), 16, 0, -1)));
        assertEquals(null, watched.get(Family.ROWS, new byte[12], ReadMode.DISK));
        return context;
    }
}
