package io.cairn.server.command;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.RowStore;
import io.cairn.engine.rows.memory.MemoryRowStore;
import io.cairn.server.differential.Node;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.Random;
import java.util.Set;
import java.util.function.LongSupplier;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A command that finds the elements to remove by a scan does not look up each one, which would be a random disk read. */
class RemovalReadsTest extends CommandScript {
    private static final int ELEMENTS = 10_000;
    private static final long KEPT = 1_000;
    private static final Set<String> LOOKUPS = Set.of("get", "valueBytes", "cursor");

    private int lookups;

    @Override
    protected Node openNode(Path data, LongSupplier wallMillis) throws IOException {
        RowStore store = new MemoryRowStore();
        RowStore counting = (RowStore) Proxy.newProxyInstance(
                RowStore.class.getClassLoader(), new Class<?>[] {RowStore.class}, (proxy, method, arguments) -> {
                    if (LOOKUPS.contains(method.getName())) {
                        lookups++;
                    }
                    return method.invoke(store, arguments);
                });
        return new Node(counting, data, wallMillis, new Random(1));
    }

    @ParameterizedTest(name = "{1}")
    @CsvSource({
        "ZADD key # member#, ZREMRANGEBYSCORE key 11000 +inf,     ZCARD",
        "ZADD key # member#, ZREMRANGEBYRANK key 500 -501,        ZCARD",
        "ZADD key 0 member#, ZREMRANGEBYLEX key - (member19000,   ZCARD",
        "ZADD key # member#, ZPOPMIN key 9000,                    ZCARD",
        "ZADD key # member#, ZMPOP 1 key MAX COUNT 9000,          ZCARD",
        "SADD key member#,   SPOP key 9000,                       SCARD",
        "RPUSH key item#,    LTRIM key 0 999,                     LLEN",
        "RPUSH key item#,    LPOP key 9000,                       LLEN",
        "XADD key #-0 a b,   XTRIM key MAXLEN 1000,               XLEN"
    })
    void needsFarFewerLookupsThanItRemovesElements(String addition, String removal, String length) {
        for (int i = 0; i < ELEMENTS; i++) {
            call(addition.replace("#", Integer.toString(ELEMENTS + i)));
        }
        node.commit();
        lookups = 0;

        call(removal);
        node.commit();

        assertTrue(lookups < ELEMENTS / 10, removal + " needed " + lookups + " lookups");
        assertEquals(KEPT, call(length + " key"));
    }
}
