package io.cairn.engine.inspect;

import io.cairn.engine.keyspace.KeySlot;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.StateRows;
import io.cairn.engine.keyspace.state.SystemRows;
import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.SplitRow;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.types.DataTypes;
import io.cairn.engine.types.element.CheckedRows;
import io.cairn.engine.types.element.MultisetHash;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.LongBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Checks that the rows of a keyspace agree with each other: every value ({@link DataTypes}), the key counts of each
 * database or slot, the expiry index, that heads and value rows are paired, and that every element row belongs to
 * exactly one key or to marked garbage.
 *
 * <p>The expiry index and the element rows are compared with the keys by a {@link MultisetHash}, so a healthy keyspace is
 * read in order and once. Only a mismatch causes the slower search that names the rows.
 *
 * <p><i>Confined to the calling thread; {@link #progress} may be called from any thread.</i>
 */
public final class KeyspaceCheck {
    /** The number of versions that one scan of the keys searches for. */
    private static final int VERSIONS_PER_SCAN = 1 << 18;

    private static final int EXPIRY_KEY_START = Long.BYTES + Integer.BYTES;

    /** Receives a meta row. The space is -1 for a key that awaits garbage collection. */
    private interface KeyVisitor {
        void visit(int namespace, int space, byte[] key, byte[] meta);
    }

    private final RowView rows;
    private final AppliedState state;
    private final CheckReport report;
    private final boolean checksContent;
    private final Runnable step;
    private Consumer<Orphan> orphans = orphan -> {};
    private final Namespaces namespaces;
    private final long[] keys;
    private final long[] expires;
    private final MultisetHash expiries = new MultisetHash();
    private final MultisetHash versions = new MultisetHash();
    private final AtomicLong checked = new AtomicLong();

    KeyspaceCheck(RowView rows, AppliedState state, CheckReport report) {
        this(rows, state, report, true, () -> {});
    }

    private KeyspaceCheck(RowView rows, AppliedState state, CheckReport report, boolean checksContent, Runnable step) {
        this.checksContent = checksContent;
        this.step = step;
        this.rows = rows;
        this.state = state;
        this.report = report;
        this.namespaces = new Namespaces(rows, state);
        this.keys = new long[state.spaces()];
        this.expires = new long[state.spaces()];
    }

    /**
     * Checks a checkpoint for everything but the content of its values, so it reads few of their elements.
     *
     * @param step runs before each key, expiry entry and version, and may pause or throw
     */
    public static CheckReport ofReferences(RowView checkpoint, Runnable step) {
        CheckReport report = new CheckReport();
        AppliedState state = Objects.requireNonNull(StateRows.read(checkpoint, AppliedState.MAX_DATABASES));
        new KeyspaceCheck(checkpoint, state, report, false, step).run();
        return report;
    }

    /**
     * Reads all rows of a checkpoint, and reports those that are orphaned.
     *
     * @param step as for {@link #ofReferences}
     */
    public static void findOrphans(RowView checkpoint, Runnable step, Consumer<Orphan> found) {
        AppliedState state = Objects.requireNonNull(StateRows.read(checkpoint, AppliedState.MAX_DATABASES));
        KeyspaceCheck check = new KeyspaceCheck(checkpoint, state, new CheckReport(), true, step);
        check.orphans = found;
        check.run();
    }

    private void orphaned(Orphan orphan, String where, String problem) {
        report.add(Finding.Kind.ORPHANED, where, problem);
        orphans.accept(orphan);
    }

    /** The fraction of the keys that have been checked. */
    double progress() {
        return Math.min(1, (double) checked.get() / Math.max(1, state.allKeys()));
    }

    void run() {
        checkNamespaces(Family.META, "its keys");
        checkNamespaces(Family.VALUES, "its value rows");
        try (RowCursor values = all(Family.VALUES)) {
            values.seekToFirst();
            eachKey((namespace, space, key, meta) -> checkKey(namespace, space, key, meta, values));
            skipOrphanedValues(values, null);
        }
        for (int space = 0; space < keys.length; space++) {
            checkCount(space, "key count", state.keysOf(space), keys[space]);
            checkCount(space, "count of keys with an expiry", state.expiresOf(space), expires[space]);
        }
        checkExpiryIndex();
        checkVersions();
    }

    // ---- keys

    private void checkNamespaces(Family family, String what) {
        try (RowCursor cursor = all(family)) {
            for (cursor.seekToFirst(); cursor.valid(); ) {
                int namespace = MetaKey.namespace(cursor.key());
                int space = namespaces.space(namespace);
                boolean isGarbage = namespaces.collectedTo(namespace) != null;
                if (space >= 0 && isGarbage) {
                    report.add(Finding.Kind.INCONSISTENT, name(space), what + " are marked as garbage");
                } else if (space < 0 && !isGarbage && !namespaces.isCopy(namespace)) {
                    orphaned(
                            new Orphan.Namespace(namespace), "namespace " + namespace, what + " belong to no database");
                }
                if (namespace == -1) {
                    break; // the highest unsigned namespace has no successor
                }
                cursor.seek(SystemRows.namespaceStart(namespace + 1));
            }
        }
    }

    /** Visits the live keys, and the keys of flushed databases that the garbage collector has not reached yet. */
    private void eachKey(KeyVisitor visitor) {
        try (RowCursor cursor = all(Family.META)) {
            long current = Long.MIN_VALUE;
            int space = -1;
            byte[] collectedTo = null;
            for (cursor.seekToFirst(); cursor.valid(); cursor.next()) {
                int namespace = MetaKey.namespace(cursor.key());
                step.run();
                if (namespace != current) {
                    current = namespace;
                    space = namespaces.space(namespace);
                    collectedTo = namespaces.collectedTo(namespace);
                }
                if (space >= 0 || (collectedTo != null && Arrays.compareUnsigned(cursor.key(), collectedTo) >= 0)) {
                    visitor.visit(namespace, space, MetaKey.name(cursor.key()), cursor.head());
                }
            }
        }
    }

    private void checkKey(int namespace, int space, byte[] key, byte[] meta, RowCursor values) {
        try {
            if (space >= 0) {
                keys[space]++;
                checked.lazySet(checked.get() + 1);
                expires[space] += MetaRow.expireAtMillis(meta) == MetaRow.NO_EXPIRY ? 0 : 1;
                expiryEntries(namespace, key, meta).forEach(entry -> expiries.add(1, 0, entry));
            }
            long version = versionOf(meta);
            boolean isGarbage = version >= 0 && isGarbage(version);
            if (version >= 0 && !isGarbage && hasRows(version)) {
                versions.add(1, version);
            }
            if (space >= 0) {
                CheckedRows.require(!isGarbage, "its elements are marked as garbage");
                if (state.hasSlots() && KeySlot.of(key) != space) {
                    throw new CorruptStoreException("it belongs to slot " + KeySlot.of(key));
                }
                byte[] complete = complete(MetaKey.of(namespace, key), meta, values);
                long unused = checksContent ? DataTypes.check(complete, rows) : 0;
                if (unused > 0) {
                    orphaned(
                            new Orphan.Elements(namespace, key),
                            name(space, key),
                            "the value does not use " + unused + " of its rows");
                }
            }
        } catch (StorageException e) {
            report.add(Finding.Kind.INCONSISTENT, name(space, key), String.valueOf(e.getMessage()));
        } catch (IndexOutOfBoundsException
                | IllegalArgumentException
                | BufferUnderflowException
                | NegativeArraySizeException
                | ArithmeticException e) {
            report.add(Finding.Kind.INCONSISTENT, name(space, key), "a row of the value is malformed");
        }
    }

    /** Joins a head with its value row, and advances the cursor past that row. */
    private byte[] complete(byte[] metaKey, byte[] meta, RowCursor values) {
        if (!SplitRow.isHead(meta)) {
            return meta;
        }
        skipOrphanedValues(values, metaKey);
        CheckedRows.require(values.valid() && Arrays.equals(values.key(), metaKey), "its value row is missing");
        byte[] value = values.value();
        values.next();
        CheckedRows.require(SplitRow.matches(meta, value), "its value row has another type or length");
        return SplitRow.join(meta, value);
    }

    /** Advances to a key, or to the end if it is null. No live key refers to the value rows on the way. */
    private void skipOrphanedValues(RowCursor values, byte @Nullable [] to) {
        for (; values.valid() && (to == null || Arrays.compareUnsigned(values.key(), to) < 0); values.next()) {
            int namespace = MetaKey.namespace(values.key());
            int space = namespaces.space(namespace);
            if (space >= 0) {
                byte[] key = MetaKey.name(values.key());
                orphaned(new Orphan.ValueRow(namespace, key), name(space, key), "it has an unused value row");
            }
        }
    }

    private void checkCount(int space, String what, long stored, long found) {
        if (stored != found) {
            report.add(
                    Finding.Kind.INCONSISTENT,
                    name(space),
                    "the " + what + " is " + stored + ", but " + found + " are stored");
        }
    }

    /** Whether a meta row is long enough for its header and a version. {@link #checkKey} reports those that are not. */
    private static boolean hasBytes(byte[] meta, int payloadBytes) {
        return meta.length >= 2 && meta.length >= SplitRow.headerBytes(meta) + payloadBytes;
    }

    private static long versionOf(byte[] meta) {
        return hasBytes(meta, Long.BYTES) && MetaRow.inRows(meta) ? MetaRow.version(meta) : -1;
    }

    // ---- expiry index

    /** Returns the entries that the expiry index must have for a key. */
    public static List<byte[]> expiryEntries(int namespace, byte[] key, byte[] meta) {
        List<byte[]> entries = new ArrayList<>(0);
        if (hasBytes(meta, 0) && MetaRow.expireAtMillis(meta) != MetaRow.NO_EXPIRY) {
            entries.add(SystemRows.expiry(MetaRow.expireAtMillis(meta), namespace, key));
        }
        if (hasBytes(meta, 0) && MetaRow.fieldsExpireAtMillis(meta) != MetaRow.NO_EXPIRY) {
            entries.add(SystemRows.fieldsExpiry(MetaRow.fieldsExpireAtMillis(meta), namespace, key));
        }
        return entries;
    }

    private void checkExpiryIndex() {
        eachExpiryEntry((entry, namespace) -> {
            if (namespaces.space(namespace) >= 0) {
                expiries.add(-1, 0, entry);
            } else if (!namespaces.isCopy(namespace) && namespaces.collectedTo(namespace) == null) {
                orphaned(
                        new Orphan.ExpiryEntry(namespace, keyOf(entry), entry),
                        name(-1, keyOf(entry)),
                        "the expiry index still has an entry for it");
            }
        });
        if (expiries.isEmpty()) {
            return;
        }
        eachKey((namespace, space, key, meta) -> {
            for (byte[] entry : expiryEntries(namespace, key, meta)) {
                if (space >= 0 && rows.get(Family.EXPIRES, entry, ReadMode.DISK) == null) {
                    report.add(Finding.Kind.INCONSISTENT, name(space, key), "its entry in the expiry index is missing");
                }
            }
        });
        eachExpiryEntry((entry, namespace) -> {
            int space = namespaces.space(namespace);
            byte[] key = keyOf(entry);
            byte[] meta = storedMeta(MetaKey.of(namespace, key));
            boolean isUsed = meta != null
                    && expiryEntries(namespace, key, meta).stream().anyMatch(own -> Arrays.equals(own, entry));
            if (space >= 0 && !isUsed) {
                orphaned(
                        new Orphan.ExpiryEntry(namespace, key, entry),
                        name(space, key),
                        "the expiry index has an outdated entry for it");
            }
        });
    }

    /** Reads a meta row or head through a cursor, because a point lookup would fail on a missing value row. */
    private byte @Nullable [] storedMeta(byte[] metaKey) {
        byte[] end = Arrays.copyOf(metaKey, metaKey.length + 1);
        try (RowCursor cursor = rows.cursor(Family.META, metaKey, end, ReadMode.DISK)) {
            cursor.seekToFirst();
            return cursor.valid() ? cursor.head() : null;
        }
    }

    private void eachExpiryEntry(ObjIntConsumer<byte[]> visitor) {
        try (RowCursor cursor = all(Family.EXPIRES)) {
            for (cursor.seekToFirst(); cursor.valid(); cursor.next()) {
                step.run();
                byte[] entry = cursor.key();
                CheckedRows.require(entry.length >= EXPIRY_KEY_START, "an entry of the expiry index is malformed");
                visitor.accept(entry, ByteBuffer.wrap(entry).getInt(Long.BYTES) & ~SystemRows.OF_FIELDS);
            }
        }
    }

    private static byte[] keyOf(byte[] expiryEntry) {
        return Arrays.copyOfRange(expiryEntry, EXPIRY_KEY_START, expiryEntry.length);
    }

    // ---- element rows

    /** A start marks the rows of versions above the high-water mark, whose own marker a crash has lost. */
    private boolean isGarbage(long version) {
        return version > state.versions()
                || rows.get(Family.SYSTEM, SystemRows.trashedVersion(version), ReadMode.DISK) != null;
    }

    private boolean hasRows(long version) {
        CheckedRows value = new CheckedRows(rows, version);
        for (Family family : List.of(Family.ROWS, Family.SCORES)) {
            try (RowCursor cursor = value.cursor(family)) {
                if (cursor.valid()) {
                    return true;
                }
            }
        }
        return false;
    }

    private void checkVersions() {
        eachStoredVersion(version -> versions.add(-1, version));
        if (versions.isEmpty()) {
            return;
        }
        LongBuffer batch = LongBuffer.allocate(VERSIONS_PER_SCAN);
        eachStoredVersion(version -> {
            if (!batch.put(version).hasRemaining()) {
                findOwners(batch);
            }
        });
        findOwners(batch);
    }

    /** Reports each of these ascending versions that does not have exactly one key, and clears the buffer. */
    private void findOwners(LongBuffer batch) {
        BitSet owned = new BitSet();
        eachKey((namespace, space, key, meta) -> {
            int at = Arrays.binarySearch(batch.array(), 0, batch.position(), versionOf(meta));
            if (at >= 0 && owned.get(at)) {
                report.add(Finding.Kind.INCONSISTENT, name(space, key), "it shares its elements with another key");
            } else if (at >= 0) {
                owned.set(at);
            }
        });
        for (int at = owned.nextClearBit(0); at < batch.position(); at = owned.nextClearBit(at + 1)) {
            CheckedRows orphaned = new CheckedRows(rows, batch.get(at));
            orphaned.expectNone(Family.ROWS);
            orphaned.expectNone(Family.SCORES);
            orphaned(
                    new Orphan.Version(batch.get(at)),
                    "collection version " + batch.get(at),
                    "no key refers to its " + orphaned.orphans() + " rows");
        }
        batch.clear();
    }

    /** Visits, in ascending order, the versions that have rows and are not garbage. */
    private void eachStoredVersion(LongConsumer visitor) {
        byte[] end = SystemRows.versionStart(state.versions() + 1);
        try (RowCursor elements = rows.cursor(Family.ROWS, SystemRows.EMPTY, end, ReadMode.DISK);
                RowCursor scores = rows.cursor(Family.SCORES, SystemRows.EMPTY, end, ReadMode.DISK)) {
            elements.seekToFirst();
            scores.seekToFirst();
            while (elements.valid() || scores.valid()) {
                step.run();
                long version = Math.min(versionAt(elements), versionAt(scores));
                if (!isGarbage(version)) {
                    visitor.accept(version);
                }
                for (RowCursor cursor : List.of(elements, scores)) {
                    if (versionAt(cursor) == version) {
                        cursor.seek(SystemRows.versionStart(version + 1));
                    }
                }
            }
        }
    }

    private static long versionAt(RowCursor cursor) {
        if (!cursor.valid()) {
            return Long.MAX_VALUE;
        }
        CheckedRows.require(cursor.key().length >= Long.BYTES, "the key of an element row is malformed");
        return ByteBuffer.wrap(cursor.key()).getLong();
    }

    private RowCursor all(Family family) {
        return rows.cursor(family, SystemRows.EMPTY, null, ReadMode.DISK_ONCE);
    }

    private String name(int space) {
        return space < 0 ? "a flushed database" : (state.hasSlots() ? "slot " : "database ") + space;
    }

    private String name(int space, byte[] key) {
        return "key " + Escapes.quoted(key) + " in " + name(space);
    }
}
