package io.cairn.bench.micro;

import io.cairn.bench.process.Scratch;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.rows.RowStore;
import io.cairn.engine.rows.disk.RocksRowStore;
import io.cairn.engine.rows.memory.MemoryRowStore;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.platform.time.Clock;
import io.cairn.wal.Wal;
import io.cairn.wal.WalIdentity;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/** An empty keyspace, and keys and values like those of redis-benchmark. */
final class Sample {
    static final int VALUE_BYTES = 100;
    static final String ID = "a".repeat(40);

    private Sample() {}

    /** Opens an empty keyspace with the named storage engine, and returns a batch for it. */
    static CommittableBatch openKeyspace(String engine, Scratch scratch, @Nullable Wal wal) throws IOException {
        RowStore store = engine.equals("memory")
                ? new MemoryRowStore()
                : RocksRowStore.open(scratch.directory("rows"), RocksOptions.defaults());
        EngineContext context = new EngineContext(Clock.SYSTEM);
        context.keyspace(new Keyspace(store, wal, AppliedState.empty(WalIdentity.of(ID), 1, 0, -1)));
        return new CommittableBatch(context, true);
    }

    static byte[] key(int number) {
        String digits = Integer.toString(number);
        return ("key:" + "0".repeat(12 - digits.length()) + digits).getBytes(StandardCharsets.US_ASCII);
    }

    static byte[][] keys(int count) {
        byte[][] keys = new byte[count][];
        for (int i = 0; i < count; i++) {
            keys[i] = key(i);
        }
        return keys;
    }

    static byte[] bytes(int count) {
        byte[] bytes = new byte[count];
        new Random(count).nextBytes(bytes);
        return bytes;
    }

    static byte[] setRequests(int count) {
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < count; i++) {
            text.append("*3\r\n$3\r\nSET\r\n$16\r\n")
                    .append(new String(key(i), StandardCharsets.US_ASCII))
                    .append("\r\n$100\r\n")
                    .append("x".repeat(VALUE_BYTES))
                    .append("\r\n");
        }
        return text.toString().getBytes(StandardCharsets.US_ASCII);
    }
}
