package io.cairn.bench.scale;

import static io.cairn.server.command.TextBytes.ascii;

import io.cairn.bench.load.Load;
import io.cairn.bench.process.ServerProcess;
import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.ValueType;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;

/**
 * Sessions or hashes with 1,000 bytes of compressible text. They are loaded in key order, which needs few compactions.
 *
 * <p><i>Immutable.</i>
 */
record TextDataset(Kind kind, Names keys) implements Loadable {
    private static final int VALUE_BYTES = DataKind.ELEMENTS * DataKind.ELEMENT_BYTES;
    private static final int LOAD_PIPELINE = 256;

    /** Values are cut from this text. It is so long that those in one block rarely overlap. */
    private static final byte[] TEXT = ascii(Orders.text(2_000_000, new SplittableRandom(1)));

    enum Kind {
        SESSIONS,
        HASHES,
        /** Sessions whose updates are EXPIRE commands. */
        RENEWED_SESSIONS;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    @Override
    public String name() {
        return "text-" + (kind == Kind.HASHES ? kind : Kind.SESSIONS) + "-" + keys.count();
    }

    @Override
    public void writeTo(EntrySink sink) throws IOException {
        SplittableRandom random = new SplittableRandom(1);
        long nowMillis = System.currentTimeMillis();
        for (long number = 0; number < keys.count(); number++) {
            if (kind != Kind.HASHES) {
                long expiry = nowMillis + 1000L * DataKind.ttlSeconds(random);
                sink.string(0, keys.at(number), expiry, text(VALUE_BYTES, random));
                continue;
            }
            sink.begin(0, keys.at(number), -1, ValueType.HASH, DataKind.ELEMENTS);
            for (int i = 0; i < DataKind.ELEMENTS; i++) {
                sink.pair(DataKind.field(i), text(DataKind.ELEMENT_BYTES, random));
            }
            sink.end();
        }
    }

    @Override
    public void sendTo(ServerProcess server) throws IOException {
        Traffic writes = new Traffic((number, random) -> write(keys.at(number), 0, DataKind.ELEMENTS, random));
        new Load(writes, LOAD_PIPELINE, 0).complete("127.0.0.1", server.port(), 1, keys.count());
    }

    /** Generates reads of whole values, of uniformly chosen keys. */
    Traffic.Generator reads() {
        return (sequence, random) -> read(keys.any(random));
    }

    /** Generates half such reads and half updates. */
    Traffic.Generator mix() {
        return (sequence, random) -> random.nextBoolean() ? read(keys.any(random)) : update(keys.any(random), random);
    }

    /** Generates updates of uniformly chosen keys. */
    Traffic.Generator updates() {
        return (sequence, random) -> update(keys.any(random), random);
    }

    /** Returns the number of updates that replace as many values or fields as the dataset has. */
    long updatesPerPass() {
        return keys.count() * (kind == Kind.HASHES ? DataKind.ELEMENTS : 1);
    }

    private byte[][] read(byte[] key) {
        return Traffic.command(kind == Kind.HASHES ? "HGETALL" : "GET", key);
    }

    private byte[][] update(byte[] key, SplittableRandom random) {
        return kind == Kind.RENEWED_SESSIONS
                ? DataKind.RENEWED_SESSIONS.update(key, random)
                : write(key, random.nextInt(DataKind.ELEMENTS), 1, random);
    }

    /** Returns the size of the keys, fields and values that a number of updates write. */
    double updatedBytes(long updates) {
        int bytes = switch (kind) {
            case SESSIONS -> VALUE_BYTES;
            case HASHES -> DataKind.field(0).length + DataKind.ELEMENT_BYTES;
            case RENEWED_SESSIONS -> Long.BYTES;
        };
        return (double) updates * (Names.BYTES + bytes);
    }

    /** Returns the write of a session, or of consecutive fields of a hash. */
    private byte[][] write(byte[] key, int firstField, int fields, SplittableRandom random) {
        if (kind != Kind.HASHES) {
            byte[] ttl = ascii(Integer.toString(DataKind.ttlSeconds(random)));
            return Traffic.command("SETEX", key, ttl, text(VALUE_BYTES, random));
        }
        List<byte[]> arguments = new ArrayList<>(List.of(key));
        for (int i = 0; i < fields; i++) {
            Collections.addAll(arguments, DataKind.field(firstField + i), text(DataKind.ELEMENT_BYTES, random));
        }
        return Traffic.command("HSET", arguments.toArray(byte[][]::new));
    }

    private static byte[] text(int bytes, SplittableRandom random) {
        int from = random.nextInt(TEXT.length - bytes);
        return Arrays.copyOfRange(TEXT, from, from + bytes);
    }
}
