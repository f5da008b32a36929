package io.cairn.engine.types.json;

import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.Family;
import java.nio.ByteBuffer;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The rows of one {@link Document}, by ID. A document has no version until its first row is written.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class DocumentRows {
    /** The ID of the row with the stored text of the whole document. */
    static final long ROOT = 0;

    private static final long NO_VERSION = -1;

    private final Function<byte[], byte @Nullable []> reader;
    private final BiConsumer<byte[], byte @Nullable []> writer;
    private final LongSupplier versions;
    private long version = NO_VERSION;
    private long lastId = ROOT;

    private DocumentRows(
            Function<byte[], byte @Nullable []> reader,
            BiConsumer<byte[], byte @Nullable []> writer,
            LongSupplier versions) {
        this.reader = reader;
        this.writer = writer;
        this.versions = versions;
    }

    static DocumentRows of(CommandBatch batch) {
        return new DocumentRows(
                key -> batch.rows().get(Family.ROWS, key),
                (key, row) -> {
                    if (row == null) {
                        batch.rows().delete(Family.ROWS, key);
                    } else {
                        batch.rows().put(Family.ROWS, key, row);
                    }
                },
                () -> batch.rows().newVersion());
    }

    static DocumentRows readOnly(Function<byte[], byte @Nullable []> reader) {
        return new DocumentRows(reader, (key, row) -> unsupported(), DocumentRows::unsupported);
    }

    /** Returns rows that are only written, each of them once. */
    static DocumentRows loading(LongSupplier versions, BiConsumer<byte[], byte[]> writer) {
        return new DocumentRows(key -> null, (key, row) -> writer.accept(key, required(row)), versions);
    }

    private static long unsupported() {
        throw new IllegalStateException("the document is read-only");
    }

    void open(long storedVersion, long storedLastId) {
        version = storedVersion;
        lastId = storedLastId;
    }

    /** Forgets all rows. The commit marks their version as garbage, because no key refers to it any longer. */
    void abandon() {
        open(NO_VERSION, ROOT);
    }

    boolean hasVersion() {
        return version != NO_VERSION;
    }

    long version() {
        return version;
    }

    long lastId() {
        return lastId;
    }

    long newId() {
        if (version == NO_VERSION) {
            version = versions.getAsLong();
        }
        return ++lastId;
    }

    byte[] node(long id) {
        return required(reader.apply(key(id)));
    }

    /** Sets a node, or deletes it if {@code node} is null. */
    void node(long id, byte @Nullable [] node) {
        writer.accept(key(id), node);
    }

    byte[] bucket(long id, int number) {
        return required(reader.apply(key(id, number)));
    }

    /** Sets a bucket of an object's name index, or deletes it if {@code bucket} is null. */
    void bucket(long id, int number, byte @Nullable [] bucket) {
        writer.accept(key(id, number), bucket);
    }

    private byte[] key(long id) {
        return ByteBuffer.allocate(16).putLong(version).putLong(id).array();
    }

    private byte[] key(long id, int number) {
        return ByteBuffer.allocate(20)
                .putLong(version)
                .putLong(id)
                .putInt(number)
                .array();
    }

    private static byte[] required(byte @Nullable [] row) {
        if (row == null) {
            throw new CorruptStoreException("a row of a JSON document is missing");
        }
        return row;
    }
}
