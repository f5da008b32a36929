package io.cairn.server.command;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowStore;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.engine.rows.disk.RocksRowStore;
import io.cairn.engine.rows.memory.MemoryRowStore;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.server.differential.Families;
import io.cairn.server.differential.Node;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks the number of rows read by commands that guarantee a limit. */
class RowsReadTest {
    private static final Set<String> READS =
            Set.of("get", "meta", "peekMeta", "element", "next", "prev", "visitAdjacent");

    @TempDir
    Path directory;

    private int reads;

    /** What does the same as {@code target}, and counts the rows that are asked for. */
    private <T> T counted(Class<T> type, T target) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, args) -> {
            if (READS.contains(method.getName())) {
                reads++;
            }
            try {
                Object result = method.invoke(target, args);
                return result instanceof RowCursor cursor ? counted(RowCursor.class, cursor) : result;
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
        }));
    }

    private int readsOf(Node node, String line) {
        node.commit(); // what a batch has written it need not read
        reads = 0;
        node.call(line.split(" "));
        return reads;
    }

    @Test
    void readsOneRowForSmallCollections() throws IOException {
        try (Node node = new Node(counted(RowStore.class, new MemoryRowStore()), directory, () -> 1, new Random(1))) {
            node.call("HSET", "hash", "a", "1", "b", "2", "c", "3");
            node.call("ZADD", "zset", "1", "a", "2", "b", "3", "c");
            node.call("SADD", "set", "a", "b", "c");
            node.call("RPUSH", "list", "a", "b", "c");
            for (String line : List.of("HGETALL hash", "ZRANGE zset 0 -1", "SMEMBERS set", "LRANGE list 0 -1")) {
                assertEquals(1, readsOf(node, line), line);
            }
        }
    }

    @Test
    void readsOnlyKeysWithThePrefixOfThePattern() throws IOException {
        try (Node node = new Node(counted(RowStore.class, new MemoryRowStore()), directory, () -> 1, new Random(1))) {
            for (int i = 0; i < 5000; i++) {
                node.call("SET", "key:" + i, "value");
            }
            node.call("SET", "trail:1", "value");
            assertTrue(readsOf(node, "SCAN 0 COUNT 100000") >= 5000);
            assertTrue(readsOf(node, "SCAN 0 MATCH trail:* COUNT 100000") < 10, "reads: " + reads);
            assertTrue(readsOf(node, "KEYS trail:?") < 10, "reads: " + reads);
        }
    }

    @Test
    void comparesCachedListItemsInPlaceUnlessTheBatchHasChangedThem() throws IOException {
        String job = "j".repeat(500);
        RowStore store = RocksRowStore.open(directory.resolve("store"), RocksOptions.small());
        try (Node node = new Node(counted(RowStore.class, store), directory, () -> 1, new Random(1))) {
            for (int i = 0; i < 500; i++) {
                node.call("RPUSH", "jobs", job + i);
            }
            assertTrue(readsOf(node, "LPOS jobs " + job + 499) < 50, "reads: " + reads);
            assertEquals(499L, node.call("LPOS", "jobs", job + 499));
            node.call("LSET", "jobs", "300", job + 499);
            assertEquals(300L, node.call("LPOS", "jobs", job + 499));
        }
    }

    /** Each line is run once before it is counted, except for the last, which changes the size. */
    @Test
    void readsNoMoreRowsOfALargerCollectionWhereRedisLooksUp() throws IOException {
        List<String> lines =
                """
                HGET h m700,HMGET h m1 m2,HSET h m5 v,HDEL h m6,HLEN h,HSTRLEN h m7,HSCAN h 0,HRANDFIELD h 3
                HEXPIRE h 100 FIELDS 1 m8,HTTL h FIELDS 1 m8,HGETEX h PERSIST FIELDS 1 m8
                SISMEMBER s m700,SCARD s,SPOP s,SRANDMEMBER s 3,SSCAN s 0,SMOVE s other m9
                SINTER few s,SINTERCARD 2 s few,SDIFF few s,SINTERSTORE out few s
                ZINTER 2 few z,ZINTERCARD 2 z few,ZDIFF 2 few z,ZINTERSTORE out 2 z few
                ZSCORE z m700,ZRANK z m#,ZRANGE z # #,ZCOUNT z 5 #,ZRANGEBYSCORE z # +inf LIMIT 0 5,ZINCRBY z 1 m#
                ZPOPMIN z,ZPOPMAX z,ZREMRANGEBYRANK z # #,ZRANDMEMBER z 3,ZSCAN z 0
                LINDEX l #,LSET l # v,LRANGE l -5 -1,LPOP l,LMOVE l l RIGHT LEFT,LTRIM l 1 -1,LPOS l m20,LREM l 1 m
                XRANGE x # + COUNT 5,XREVRANGE x + - COUNT 5,XINFO STREAM x,XINFO GROUPS x,XPENDING x g
                XPENDING x g # + 5 c,XCLAIM x g d 0 #,XAUTOCLAIM x g d 0 # COUNT 5,XACK x g #,XDEL x #
                XREADGROUP GROUP g c COUNT 5 CLAIM 100000 STREAMS x >,XREADGROUP GROUP g c COUNT 5 CLAIM 1 STREAMS x >
                XREADGROUP GROUP g c COUNT 5 STREAMS x 0,EXPIRE z 100,RENAME h h,XTRIM y MAXLEN 10
                """.lines().flatMap(line -> Stream.of(line.split(","))).toList();
        List<Integer> small = readsAtSize(2000, lines);
        List<Integer> large = readsAtSize(8000, lines);
        for (int i = 0; i < lines.size(); i++) {
            // A rank is found by a scan within one segment of the index, wherever that begins.
            int slack = lines.get(i).startsWith("Z") ? 500 : 10;
            assertTrue(
                    large.get(i) <= small.get(i) + slack,
                    lines.get(i) + " reads " + small.get(i) + " and " + large.get(i));
        }
    }

    private List<Integer> readsAtSize(int size, List<String> lines) throws IOException {
        long[] now = {1};
        Path data = Files.createDirectory(directory.resolve("size-" + size));
        try (Node node = new Node(counted(RowStore.class, new MemoryRowStore()), data, () -> now[0], new Random(1))) {
            for (int i = 1; i <= size; i++) {
                for (String line : List.of("HSET h m# v", "SADD s m#", "ZADD z # m#", "RPUSH l m#", "XADD x # f v")) {
                    node.call(line.replace("#", Integer.toString(i)).split(" "));
                }
                for (int sequence = 0; sequence < 5; sequence++) {
                    node.call("XADD", "y", i + "-" + sequence, "f", "v");
                }
                node.call("SADD", "few", "m" + i % 200);
            }
            node.call("LINSERT l BEFORE m30 m".split(" "));
            node.call("LINSERT l BEFORE m30 m".split(" "));
            node.call("XGROUP CREATE x g 0".split(" "));
            node.call("XREADGROUP GROUP g c STREAMS x >".split(" "));
            node.commit();
            now[0] = 100;
            List<Integer> counts = new ArrayList<>();
            for (String each : lines) {
                String line = each.replace("#", Integer.toString(size / 2));
                if (counts.size() < lines.size() - 1) {
                    assertFalse(String.valueOf(node.call(line.split(" "))).startsWith("-"), line);
                }
                counts.add(readsOf(node, line));
            }
            return counts;
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1000, 4000})
    void claimsWithoutAScanAfterANackOrATrim(int entries) throws IOException {
        long[] now = {1};
        try (Node node =
                new Node(counted(RowStore.class, new MemoryRowStore()), directory, () -> now[0], new Random(1))) {
            for (int i = 1; i <= entries; i++) {
                node.call("XADD", "x", Integer.toString(i), "f", "v");
            }
            node.call("XGROUP CREATE x g 0".split(" "));
            node.call("XREADGROUP GROUP g c STREAMS x >".split(" "));
            String claim = "XREADGROUP GROUP g c COUNT 5 CLAIM 0 STREAMS x >";
            now[0] = 100;
            readsOf(node, claim);
            node.call("XNACK x g FAIL IDS 1 700".split(" "));
            assertTrue(readsOf(node, claim) < 50, "reads: " + reads);

            for (int kept = 1; kept >= 0; kept--) {
                node.call("XTRIM", "x", "MAXLEN", Integer.toString(kept));
                readsOf(node, claim);
                assertTrue(readsOf(node, claim) < 50, "reads: " + reads);
            }
        }
    }

    @Test
    void aLongCommandLeavesTheEventLoopBeforeItReadsElements() throws IOException {
        try (Node node = new Node(counted(RowStore.class, new MemoryRowStore()), directory, () -> 1, new Random(1))) {
            for (int i = 0; i < 5000; i++) {
                node.call("SADD", "s", "m" + i);
            }
            node.call("SET", "b", "x".repeat(1 << 20));
            EngineContext context = node.batch().context();
            node.commit();
            for (String line : List.of(
                    "sinter s s", "sunion s s", "sdiff s s", "zunion 2 s s", "zintercard 2 s s", "bitop not b b")) {
                byte[][] args = Stream.of(line.split(" ")).map(TextBytes::ascii).toArray(byte[][]::new);
                Handler handler =
                        Families.command(line.split(" ", 2)[0]).orElseThrow().handler();
                try (CommittableBatch loop = new CommittableBatch(context, false)) {
                    loop.begin();
                    loop.tryLock(0, args[args.length - 1]);
                    loop.beginUnit(true);
                    reads = 0;
                    assertThrows(WouldBlockException.class, () -> handler.run(new Call(loop, 0, args, null)), line);
                    assertTrue(reads < 5, line + " reads " + reads);
                }
            }
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1000, 8000})
    void drawsFieldsWithoutAScanIfSomeHaveExpired(int fields) throws IOException {
        long[] now = {1};
        try (Node node =
                new Node(counted(RowStore.class, new MemoryRowStore()), directory, () -> now[0], new Random(1))) {
            for (int i = 0; i < fields; i++) {
                node.call("HSET", "hash", "live" + i, "1");
            }
            for (int i = 0; i < 50; i++) {
                node.call("HSETEX", "hash", "PX", "10", "FIELDS", "1", "expired" + i, "1");
            }
            node.commit();
            now[0] = 100;
            for (int i = 0; i < 100; i++) {
                for (String line : List.of("HRANDFIELD hash", "HRANDFIELD hash 5", "HRANDFIELD hash -5")) {
                    assertTrue(readsOf(node, line) < 150, line + " reads " + reads);
                    String reply = String.valueOf(node.call(line.split(" ")));
                    assertTrue(reply.contains("live"), reply);
                    assertFalse(reply.contains("expired"), reply);
                }
            }
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1000, 8000})
    void popsWithoutAScanFromASetThatTheBatchHasAddedTo(int members) throws IOException {
        try (Node node = new Node(counted(RowStore.class, new MemoryRowStore()), directory, () -> 1, new Random(1))) {
            for (int i = 0; i < members; i++) {
                node.call("SADD", "set", "old" + i);
            }
            node.commit();
            reads = 0;
            for (int i = 0; i < 50; i++) {
                node.call("SADD", "set", "new" + i);
                node.call("SPOP", "set");
            }
            assertTrue(reads < 150, "reads: " + reads);
        }
    }
}
