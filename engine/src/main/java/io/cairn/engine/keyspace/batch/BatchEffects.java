package io.cairn.engine.keyspace.batch;

import io.cairn.engine.keyspace.hint.Hint;
import io.cairn.engine.keyspace.hint.OldRow;
import io.cairn.engine.keyspace.state.Commit;
import io.cairn.engine.resp.RequestEncoder;
import io.cairn.engine.rows.LargeRows;
import io.cairn.engine.rows.RowChanges;
import io.cairn.engine.rows.StorageException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The commands that a batch will append to the WAL: the effects of the current atomic unit and the encoded bytes of the
 * closed units.
 *
 * <p>A unit with more than one effect is wrapped in MULTI and EXEC. A SELECT is written wherever the database changes.
 * The stream's database before the batch is known only at commit, so the first database is reported ({@link #firstDb})
 * rather than written.
 *
 * <p><i>Confined to the owning batch's thread.</i>
 */
final class BatchEffects implements Commit.Log {
    private record Effect(int db, byte[][] args) {}

    /** A {@linkplain Hint#isPlainSet plain SET} that ends at index {@code end} of the encoded bytes. */
    record LoggedSet(int db, byte[] key, int end, int checksum) {}

    /** A savepoint for rollback. */
    record Mark(int bytes, int firstDb, int db, int effects, long changes) {
        static final Mark EMPTY = new Mark(0, -1, -1, 0, 0);
    }

    /** Bounds the heap for hints, here and in a replay. */
    private static final int MAX_SETS = 8192;

    /** The heap of an old row without its arrays. */
    private static final int OLD_ROW_OVERHEAD_BYTES = 96;

    /** A record of the WAL is shorter than 2 GB, with room for the other units of its batch. */
    private static final long MAX_UNIT_BYTES = Integer.MAX_VALUE - (64L << 20);

    private final WalBuffer bytes;
    private List<LoggedSet> sets = new ArrayList<>();
    private boolean listsSets;
    private List<OldRow> oldRows = new ArrayList<>();
    private long oldRowBytes;
    private List<Effect> effects = new ArrayList<>();
    private int takenEffects;
    private int firstDb = -1;
    private int db = -1;
    private long changes;
    private boolean definesIndex;

    BatchEffects(WalBuffer bytes) {
        this.bytes = bytes;
    }

    @Override
    public int size() {
        return bytes.size();
    }

    @Override
    public List<ByteBuffer> parts() {
        return bytes.parts();
    }

    @Override
    public int firstDb() {
        return firstDb;
    }

    @Override
    public int db() {
        return db;
    }

    /** Sets whether the following units are searched for {@link #sets}. */
    void listSets(boolean lists) {
        listsSets = lists;
    }

    /** Returns the commands of the closed units that may get a hint. */
    List<LoggedSet> sets() {
        return sets;
    }

    /** Notes the row of a key that the batch has not changed, and that the current unit reads in order to change it. */
    void oldRow(int ofDb, byte[] key, byte[] row) {
        boolean isRepeated =
                !oldRows.isEmpty() && oldRows.get(oldRows.size() - 1).key() == key;
        if (!isRepeated && oldRowBytes < LargeRows.THRESHOLD_BYTES) {
            oldRowBytes += (long) OLD_ROW_OVERHEAD_BYTES + row.length;
            oldRows.add(new OldRow(bytes.size(), ofDb, key, ByteBuffer.wrap(row)));
        }
    }

    /** Returns the noted rows. Their positions are indexes of the encoded bytes. */
    List<OldRow> oldRows() {
        return oldRows;
    }

    int effects() {
        return effects.size();
    }

    /** Returns the heap that the effects of the current unit take, and will take when they are encoded. */
    long effectBytes() {
        return effectBytesFrom(0);
    }

    private long effectBytesFrom(int first) {
        long total = 0;
        for (int i = first; i < effects.size(); i++) {
            byte[][] args = effects.get(i).args();
            total += WalBuffer.copiedBytes(args);
            for (byte[] arg : args) {
                total += ChangeBytes.ARGUMENT + (long) arg.length;
            }
        }
        return total;
    }

    /** Like {@link #effectBytes}, for the effects that were added since the last call. */
    long takeNewEffectBytes() {
        long total = effectBytesFrom(takenEffects);
        takenEffects = effects.size();
        return total;
    }

    void effect(int ofDb, byte[]... args) {
        effects.add(new Effect(ofDb, args));
    }

    /** Records the definition of an index. A rollback does not undo this, which errs on the safe side. */
    void indexDefined() {
        definesIndex = true;
    }

    @Override
    public boolean definesIndex() {
        return definesIndex;
    }

    /** Returns the number of changes that the commands have reported. */
    long changes() {
        return changes;
    }

    void changed(long more) {
        changes += more;
    }

    void close() {
        int count = effects.size();
        if (count == 0) {
            return;
        }
        if (count > 1) {
            requireFit();
            bytes.expect(effects.stream()
                    .mapToLong(effect -> WalBuffer.copiedBytes(effect.args()))
                    .sum());
            select(effects.get(0).db());
            bytes.appendMulti();
        }
        for (int i = 0; i < count; i++) {
            Effect effect = effects.get(i);
            select(effect.db());
            bytes.append(effect.args());
            if (listsSets && sets.size() < MAX_SETS && Hint.isPlainSet(effect.args())) {
                int checksum = Hint.checksum(effect.db(), effect.args());
                sets.add(new LoggedSet(effect.db(), effect.args()[1], bytes.size(), checksum));
            }
        }
        if (count > 1) {
            bytes.appendExec();
        }
        takenEffects = 0;
        if (count > RowChanges.KEPT) {
            effects = new ArrayList<>();
        } else {
            effects.clear();
        }
    }

    private void requireFit() {
        long total = 0;
        for (Effect effect : effects) {
            for (byte[] arg : effect.args()) {
                total += RequestEncoder.MAX_HEADER_BYTES + (long) arg.length;
            }
        }
        if (total > MAX_UNIT_BYTES) {
            throw new StorageException("ERR write batch too large: the commands of one commit would have more than "
                    + (MAX_UNIT_BYTES >> 20) + " MB");
        }
    }

    private void select(int next) {
        if (firstDb < 0) {
            firstDb = next;
        } else if (next != db) {
            bytes.appendSelect(next);
        }
        db = next;
    }

    void outOfBand(byte[]... args) {
        bytes.append(args);
    }

    /** Sets the database selected at the end without writing a SELECT. */
    void selected(int dbAfter) {
        db = dbAfter;
    }

    Mark mark() {
        return new Mark(bytes.size(), firstDb, db, effects.size(), changes);
    }

    void rollback(Mark mark) {
        bytes.truncate(mark.bytes());
        while (!sets.isEmpty() && sets.get(sets.size() - 1).end() > mark.bytes()) {
            sets.remove(sets.size() - 1);
        }
        while (!oldRows.isEmpty() && oldRows.get(oldRows.size() - 1).position() > mark.bytes()) {
            oldRows.remove(oldRows.size() - 1);
        }
        firstDb = mark.firstDb();
        db = mark.db();
        changes = mark.changes();
        effects.subList(mark.effects(), effects.size()).clear();
        takenEffects = Math.min(takenEffects, mark.effects());
    }

    void clear() {
        bytes.clear();
        if (!sets.isEmpty()) {
            sets = new ArrayList<>();
        }
        if (oldRowBytes > 0) {
            oldRows = new ArrayList<>();
            oldRowBytes = 0;
        }
        effects.clear();
        takenEffects = 0;
        firstDb = -1;
        db = -1;
        changes = 0;
        definesIndex = false;
    }
}
