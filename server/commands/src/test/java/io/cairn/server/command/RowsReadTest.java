package io.cairn.server.command;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowStore;
import io.cairn.engine.rows.memory.MemoryRowStore;
import io.cairn.server.differential.Node;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks the number of rows read by commands that guarantee a limit. */
class RowsReadTest {
    private static final Set<String> READS = Set.of("get", "meta", "peekMeta", "element", "next", "prev");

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
