package io.cairn.engine.types.json;

import io.cairn.engine.rows.StorageException;
import io.cairn.platform.heap.HeapLimit;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The index from the names of a paged object to the positions of its members. Positions are stable, because a member is
 * added at the end, and the last one takes the place of one that is removed.
 *
 * <pre>
 *   bucket  ( hash(4) position(4) )*      the hash is the start of the SHA-256 of the quoted name
 * </pre>
 *
 * <p>It uses linear hashing with one bucket for every {@value #MEMBERS_PER_BUCKET} members, so the member count is its
 * only state, and the change of one member rewrites at most three buckets. A lookup must compare the name at each position found.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class NameIndex {
    private static final int MEMBERS_PER_BUCKET = 128;

    private static final ThreadLocal<MessageDigest> SHA_256 = ThreadLocal.withInitial(() -> {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("every JDK has SHA-256", e);
        }
    });

    private final DocumentRows rows;
    private final long id;
    private final Map<Integer, long[]> changed = new HashMap<>(); // the buckets that are yet to be written
    private long members;

    NameIndex(DocumentRows rows, long id, long members) {
        this.rows = rows;
        this.id = id;
        this.members = members;
    }

    static InvalidJsonException duplicateName() {
        return new InvalidJsonException("an object of a large document has the same name twice");
    }

    private static ByteBuffer digest(byte[] text, int from, int to) {
        MessageDigest digest = SHA_256.get();
        digest.update(text, from, to - from);
        return ByteBuffer.wrap(digest.digest());
    }

    /** Returns the entry for a quoted name and a position. */
    static long entry(JsonValue name, long position) {
        return entry(digest(name.bytes(), name.from(), name.to()).getLong(), Math.toIntExact(position));
    }

    private static long entry(long digest, int position) {
        return (digest & -1L << Integer.SIZE) | position;
    }

    private static int hash(long entry) {
        return (int) (entry >>> Integer.SIZE);
    }

    int buckets() {
        return (int) ((Math.max(members, 1) - 1) / MEMBERS_PER_BUCKET + 1);
    }

    int bucketOf(long entry) {
        int mask = 2 * Integer.highestOneBit(buckets()) - 1;
        int bucket = hash(entry) & mask;
        return bucket < buckets() ? bucket : bucket & (mask >> 1);
    }

    /** Returns the positions of the members that may have the name. */
    int[] candidates(JsonValue name) {
        long wanted = entry(name, 0);
        return Arrays.stream(read(bucketOf(wanted)))
                .filter(entry -> hash(entry) == hash(wanted))
                .mapToInt(entry -> (int) entry)
                .toArray();
    }

    /** Adds a member at the end. */
    void add(JsonValue name) {
        int added = buckets();
        long entry = entry(name, members++);
        if (buckets() > added) {
            int source = added - Integer.highestOneBit(added);
            long[] entries = read(source);
            for (int bucket : new int[] {source, added}) {
                write(
                        bucket,
                        Arrays.stream(entries)
                                .filter(each -> bucketOf(each) == bucket)
                                .toArray());
            }
        }
        append(bucketOf(entry), entry);
        flush();
    }

    /** Removes the member at a position. It takes effect with {@link #shrinkTo}. */
    void remove(JsonValue name, long position) {
        delete(entry(name, position));
    }

    /** Moves a member to the position of a removed one. It takes effect with {@link #shrinkTo}. */
    void move(JsonValue name, long from, long to) {
        long entry = entry(name, from);
        delete(entry);
        append(bucketOf(entry), entry(entry, Math.toIntExact(to)));
    }

    /** Completes a removal, after which all members have positions below {@code count}. */
    void shrinkTo(long count) {
        int last = buckets() - 1;
        members = count;
        for (; last >= buckets(); last--) {
            append(last - Integer.highestOneBit(last), read(last));
            changed.remove(last);
            rows.bucket(id, last, null);
        }
        flush();
    }

    /** Deletes all buckets. */
    void drop() {
        for (int bucket = 0; bucket < buckets(); bucket++) {
            rows.bucket(id, bucket, null);
        }
    }

    private void delete(long entry) {
        int bucket = bucketOf(entry);
        long[] entries = read(bucket);
        int kept = 0;
        for (long each : entries) {
            if (each != entry) {
                entries[kept++] = each;
            }
        }
        write(bucket, Arrays.copyOf(entries, kept));
    }

    private void append(int bucket, long... added) {
        long[] known = read(bucket);
        long[] all = Arrays.copyOf(known, known.length + added.length);
        System.arraycopy(added, 0, all, known.length, added.length);
        write(bucket, all);
    }

    long[] read(int bucket) {
        long[] unwritten = changed.get(bucket);
        if (unwritten != null) {
            return unwritten;
        }
        byte[] row = rows.bucket(id, bucket);
        long[] entries = new long[row.length / Long.BYTES];
        ByteBuffer.wrap(row).asLongBuffer().get(entries);
        return entries;
    }

    private void write(int bucket, long[] entries) {
        changed.put(bucket, entries);
    }

    private void flush() {
        changed.forEach((bucket, entries) -> {
            ByteBuffer row = ByteBuffer.allocate(entries.length * Long.BYTES);
            row.asLongBuffer().put(entries);
            rows.bucket(id, bucket, row.array());
        });
        changed.clear();
    }

    /** Collects the names of a new object. It keeps 128 bits of each digest, which tell all names apart. */
    static final class Builder {
        /** The digest and the entry of a member. */
        private static final int MEMBER_BYTES = 3 * Long.BYTES;

        private static final long MAX_MEMBERS = HeapLimit.JSON_NAMES.bytes() / MEMBER_BYTES;

        /** Doubling a single array would take three times the heap. */
        private static final int PART_MEMBERS = 32;

        private final List<long[]> parts = new ArrayList<>();
        private int count;

        void add(byte[] text, int from, int to) {
            if (count >= MAX_MEMBERS) {
                throw new StorageException("OOM the index of a JSON object with more than " + MAX_MEMBERS
                        + " members does not fit into the heap: raise memory-budget");
            }
            if (count % PART_MEMBERS == 0) {
                parts.add(new long[2 * PART_MEMBERS]);
            }
            digest(text, from, to).asLongBuffer().get(parts.get(count / PART_MEMBERS), 2 * (count % PART_MEMBERS), 2);
            count++;
        }

        private long word(int position, int index) {
            return parts.get(position / PART_MEMBERS)[2 * (position % PART_MEMBERS) + index];
        }

        /** Returns the entries of the index, or throws if two names are equal. It can be called once. */
        long[] entries() {
            long[] entries = new long[count];
            Arrays.setAll(entries, position -> entry(word(position, 0), position));
            Arrays.sort(entries);
            for (int i = 1; i < count; i++) {
                for (int earlier = i - 1; earlier >= 0 && hash(entries[earlier]) == hash(entries[i]); earlier--) {
                    int one = (int) entries[earlier];
                    int other = (int) entries[i];
                    if (word(one, 0) == word(other, 0) && word(one, 1) == word(other, 1)) {
                        throw duplicateName();
                    }
                }
            }
            parts.clear();
            return entries;
        }
    }

    /** Writes each bucket of a new index once. */
    void create(long[] entries) {
        int[] sizes = new int[buckets()];
        for (long entry : entries) {
            sizes[bucketOf(entry)]++;
        }
        ByteBuffer[] buckets = new ByteBuffer[sizes.length];
        Arrays.setAll(buckets, bucket -> ByteBuffer.allocate(sizes[bucket] * Long.BYTES));
        for (long entry : entries) {
            buckets[bucketOf(entry)].putLong(entry);
        }
        for (int bucket = 0; bucket < buckets.length; bucket++) {
            rows.bucket(id, bucket, buckets[bucket].array());
        }
    }
}
