package io.cairn.snapshot.digest;

import io.cairn.engine.entry.ByteText;
import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.FilteringSink;
import io.cairn.engine.entry.IndexDefinition;
import io.cairn.engine.entry.StreamPart;
import io.cairn.engine.entry.ValueType;
import io.cairn.platform.files.ExternalSort;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * Finds the copies that each key, function library and search index has in several files. The heap that it needs depends neither
 * on the number of keys nor on their size, because it sorts their names and {@linkplain KeyDigests digests} on disk.
 *
 * <pre>
 *   record := db(4) length(4) name [ hash(16) ]  file(4) position(8) type(1) expiry(8) elements(8) digest(16) [ groups(24) ]
 * </pre>
 *
 * A name that is longer than a {@link Difference} shows is truncated, and followed by its hash.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class KeyCopies implements Closeable {
    private static final int NAME_BYTES = Difference.MAX_NAME_BYTES + 1;
    private static final int HEADER_BYTES = 2 * Integer.BYTES;
    private static final int HASH_BYTES = 2 * Long.BYTES;
    private static final int COPY_BYTES = Integer.BYTES + 1 + 5 * Long.BYTES;

    /**
     * A key as one file has it.
     *
     * <p><i>Immutable.</i>
     *
     * @param file the index of the file
     * @param position what the caller supplied as the position of the key
     * @param digest covers everything except {@code groups}
     */
    public record Copy(int file, long position, KeyDigest digest, GroupState groups) {
        /** Whether another copy has the same contents in every respect. */
        public boolean matches(Copy other) {
            return digest.equals(other.digest) && groups.equals(other.groups);
        }
    }

    /** Receives the keys. */
    public interface Visitor {
        /**
         * Receives a key with its copies, in the order of the files.
         *
         * @param db the database, {@link KeyDigests#LIBRARIES} or {@link KeyDigests#INDEXES}
         * @param name the name, of which a very long one is truncated
         */
        void key(int db, byte[] name, List<Copy> copies) throws IOException;
    }

    private final List<Path> files;
    private final ExternalSort sort;
    private final List<String> types = new ArrayList<>();

    /** @param temporary the directory for a file of about 60 bytes per key plus the names */
    public KeyCopies(List<Path> files, Path temporary) {
        this.files = files;
        this.sort = new ExternalSort(temporary);
    }

    /**
     * Returns the sink for the contents of a file.
     *
     * @param position is asked at the end of each key
     * @param nowMillis the Unix time at which expired hash fields and idempotent messages are left out, or -1 to keep all
     */
    public EntrySink sink(int file, LongSupplier position, long nowMillis) {
        GroupStateHasher groups = new GroupStateHasher();
        KeyDigests digests = new KeyDigests(Math.max(0, nowMillis), true) {
            @Override
            protected void key(int db, byte[] key, KeyDigest digest) {
                boolean hasExpired = digest.elements() == 0 && digest.type().equals(ValueType.HASH.typeName());
                if (!hasExpired) {
                    sort.add(encode(db, key, new Copy(file, position.getAsLong(), digest, groups.finish())));
                }
            }

            @Override
            public void index(IndexDefinition index) {
                key(INDEXES, ByteText.bytes(index.name()), digestOf(index));
            }
        };
        return new FilteringSink(digests) {
            @Override
            public void beginTimedHash(int db, byte[] key, long expireAtMillis, long count, long firstMillis)
                    throws IOException {
                super.beginTimedHash(db, key, expireAtMillis, UNKNOWN_COUNT, firstMillis);
            }

            @Override
            public void timedPair(byte[] field, byte[] value, long fieldExpireAtMillis) throws IOException {
                if (fieldExpireAtMillis < 0 || fieldExpireAtMillis > nowMillis) {
                    super.timedPair(field, value, fieldExpireAtMillis);
                }
            }

            @Override
            public void part(StreamPart part) throws IOException {
                StreamPart rest = groups.extract(part);
                if (rest != null) {
                    super.part(rest);
                }
            }
        };
    }

    /** The length of the part of a record that identifies its key. */
    private static int keyBytes(int nameBytes) {
        return HEADER_BYTES + (nameBytes > NAME_BYTES ? NAME_BYTES + HASH_BYTES : nameBytes);
    }

    private static int keyBytes(byte[] record) {
        return keyBytes(ByteBuffer.wrap(record).getInt(Integer.BYTES));
    }

    private byte[] encode(int db, byte[] key, Copy copy) {
        GroupState groups = copy.groups();
        int groupBytes = groups.equals(GroupState.NONE) ? 0 : GroupState.BYTES;
        ByteBuffer record = ByteBuffer.allocate(keyBytes(key.length) + COPY_BYTES + groupBytes);
        record.putInt(db).putInt(key.length).put(key, 0, Math.min(key.length, NAME_BYTES));
        if (key.length > NAME_BYTES) {
            Fingerprint hash = new Fingerprint().reset(0).add(key).finish();
            record.putLong(hash.high()).putLong(hash.low());
        }
        KeyDigest digest = copy.digest();
        if (!types.contains(digest.type())) {
            types.add(digest.type());
        }
        record.putInt(copy.file()).putLong(copy.position()).put((byte) types.indexOf(digest.type()));
        record.putLong(digest.expireAtMillis()).putLong(digest.elements());
        record.putLong(digest.high()).putLong(digest.low());
        if (record.hasRemaining()) {
            record.putLong(groups.entriesRead()).putLong(groups.idleConsumers()).putLong(groups.deliveries());
        }
        return record.array();
    }

    private Copy decode(byte[] record) {
        ByteBuffer in = ByteBuffer.wrap(record).position(keyBytes(record));
        return new Copy(
                in.getInt(),
                in.getLong(),
                new KeyDigest(types.get(in.get()), in.getLong(), in.getLong(), in.getLong(), in.getLong()),
                in.hasRemaining() ? new GroupState(in.getLong(), in.getLong(), in.getLong()) : GroupState.NONE);
    }

    /**
     * Visits each key once, after all files have been read.
     *
     * @throws IOException if one file has a key twice, or the visitor throws it
     */
    public void forEach(Visitor visitor) throws IOException {
        ExternalSort.Records records = sort.sorted();
        for (byte[] next = records.next(); next != null; ) {
            byte[] first = next;
            ByteBuffer header = ByteBuffer.wrap(first);
            int db = header.getInt();
            byte[] name = new byte[Math.min(header.getInt(), NAME_BYTES)];
            header.get(name);
            List<Copy> copies = new ArrayList<>(2);
            for (; next != null && hasSameKey(first, next); next = records.next()) {
                Copy copy = decode(next);
                if (!copies.isEmpty() && copies.get(copies.size() - 1).file() == copy.file()) {
                    throw new IOException(files.get(copy.file()) + ": duplicate key: db=" + db + " key="
                            + KeyText.of(name) + "; copy or save the file again");
                }
                copies.add(copy);
            }
            visitor.key(db, name, copies);
        }
    }

    private static boolean hasSameKey(byte[] one, byte[] other) {
        return Arrays.equals(one, 0, keyBytes(one), other, 0, keyBytes(other));
    }

    /** Describes how two unequal copies of a key differ, with the names of their files. */
    public Difference conflict(int db, byte[] name, Copy one, Copy other) {
        String detail = one.digest().equals(other.digest())
                ? one.groups().difference(other.groups())
                : one.digest().difference("first", other.digest(), "second");
        return Difference.of(
                db,
                name,
                "differs between " + files.get(one.file()) + " and " + files.get(other.file()) + " (" + detail + ")");
    }

    @Override
    public void close() throws IOException {
        sort.close();
    }
}
