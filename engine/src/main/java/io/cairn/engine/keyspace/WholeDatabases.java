package io.cairn.engine.keyspace;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadOptions;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowStore;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Databases, and the slots of a cluster, as a batch sees and changes them. What changes them needs exclusive mode, and constant time:
 * the rows of what is emptied are collected in the background.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
public final class WholeDatabases {
    /** Of the keys of a slot, so many are stepped over to come to one that was drawn. */
    private static final int KEYS_STEPPED_OVER = 1024;

    private static final BitSet NO_SLOTS = new BitSet();
    private static final byte[] DEL = "DEL".getBytes(StandardCharsets.US_ASCII);

    private final CommandBatch batch;
    private final BatchLayout layout;
    private final MetaOverlay metas;
    private final UndoLog undo;

    WholeDatabases(CommandBatch batch, BatchLayout layout, MetaOverlay metas, UndoLog undo) {
        this.batch = batch;
        this.layout = layout;
        this.metas = metas;
        this.undo = undo;
    }

    private AppliedState state() {
        return batch.current().state();
    }

    // ---- keys

    /** Whether the batch has emptied or swapped databases, or dropped slots. */
    public boolean isChanged() {
        return layout.isChanged();
    }

    /** Keys of a database, uncommitted changes included. Those of slots that are on their way here do not count yet. */
    public long keys(int db) {
        batch.isolation().readsKeyspace();
        long keys = layout.keys(state(), db) + metas.addedKeys(isOf(db));
        return keys - arriving().stream().mapToLong(this::keysInSlot).sum();
    }

    /** As {@link #keys}, but counts only the keys that have an expiry time. */
    public long expires(int db) {
        batch.isolation().readsKeyspace();
        BitSet spaces = new BitSet();
        spaces.set(db, batch.hasSlots() ? state().spaces() : db + 1);
        spaces.andNot(arriving());
        return spaces.stream()
                        .mapToLong(space -> layout.expiresOf(state(), space))
                        .sum()
                + metas.addedExpires(isOf(db));
    }

    /** Reads key counts while no commit is in progress, so that they include all of another batch or none of it. */
    public long betweenCommits(LongSupplier count) {
        return batch.current().betweenCommits(count::getAsLong);
    }

    /** Slots that are on their way here, where each has a namespace of its own. */
    private BitSet arriving() {
        return batch.hasSlots() ? layout.imports(state()).slots() : NO_SLOTS;
    }

    private Predicate<MetaOverlay.Entry> isOf(int db) {
        return entry -> entry.namespace == batch.namespace(db, entry.key);
    }

    /** Keys of a slot, uncommitted changes included. */
    public long keysInSlot(int slot) {
        batch.isolation().readsKeyspace();
        int namespace = batch.namespace(slot);
        return layout.keysOf(state(), slot) + metas.addedKeys(entry -> entry.namespace == namespace);
    }

    /** Whether a slot is on its way here: clients know nothing of its keys yet. */
    boolean isArriving(int slot) {
        return arriving().get(slot);
    }

    /** Databases or slots with keys that clients may know of. */
    BitSet seen() {
        BitSet seen = inUse();
        seen.andNot(arriving());
        return seen;
    }

    /** Databases or slots that have keys, or may have some that the batch has set. */
    BitSet inUse() {
        AppliedState state = state();
        BitSet inUse = new BitSet(state.spaces());
        for (int space = 0; space < state.spaces(); space++) {
            if (layout.keysOf(state, space) > 0) {
                inUse.set(space);
            }
        }
        for (int i = 0; i < metas.size(); i++) {
            MetaOverlay.Entry entry = metas.entry(i);
            if (entry.row != null) {
                inUse.set(state.space(entry.db, entry.key));
            }
        }
        return inUse;
    }

    /** A row of META drawn from all keys of a database, each with about the same probability, expired ones too; or null. */
    public RowCursor.@Nullable Pick randomKey(int db, RandomGenerator random) {
        batch.isolation().readsKeyspace();
        BitSet hidden = arriving();
        long stored = layout.keys(state(), db)
                - hidden.stream()
                        .mapToLong(slot -> layout.keysOf(state(), slot))
                        .sum();
        Predicate<MetaOverlay.Entry> isSeen =
                hidden.isEmpty() ? isOf(db) : isOf(db).and(entry -> !hidden.get(KeySlot.of(entry.key)));
        return metas.random(isSeen, stored, random, () -> storedKey(db, stored, random));
    }

    private RowCursor.@Nullable Pick storedKey(int db, long stored, RandomGenerator random) {
        AppliedState state = state();
        RowStore store = batch.current().store();
        ReadOptions mode = batch.mode();
        if (!state.hasSlots()) {
            return store.randomKey(batch.namespace(db), stored, mode, random);
        }
        BitSet hidden = arriving();
        long before = random.nextLong(stored);
        int slot = hidden.nextClearBit(0);
        while (hidden.nextClearBit(slot + 1) < state.spaces() && before >= layout.keysOf(state, slot)) {
            before -= layout.keysOf(state, slot);
            slot = hidden.nextClearBit(slot + 1);
        }
        int namespace = batch.namespace(slot);
        if (before >= KEYS_STEPPED_OVER) {
            return store.randomKey(namespace, layout.keysOf(state, slot), mode, random);
        }
        byte[] from = SystemRows.namespaceStart(namespace);
        byte[] to = SystemRows.namespaceStart(namespace + 1);
        try (RowCursor cursor = store.cursor(Family.META, from, to, mode)) {
            RowCursor.Pick drawn = cursor.pick(from, to, (int) before, (int) before + 1);
            return drawn.key().length == 0 ? null : drawn;
        }
    }

    // ---- changes

    private PendingLayout change() {
        return layout.change(batch.isExclusive(), state(), undo);
    }

    /** Empties all databases that have keys, in one change of the layout; returns how many these were. */
    public long flushAll() {
        BitSet used = inUse();
        if (batch.hasSlots()) {
            long keys = keys(0);
            if (!used.isEmpty()) {
                flush(0);
            }
            return keys;
        }
        long keys = used.stream().mapToLong(this::keys).sum();
        if (!used.isEmpty()) {
            batch.handle().watches().tellAll(this::lost);
            used.stream().forEach(change()::renew);
        }
        return keys;
    }

    /** What the watchers of a key are told when it goes: nothing if there was none. One that had expired before only they can know of. */
    private @Nullable Consumer<Watches.Watcher> lost(int db, byte[] key) {
        return batch.readStored(db, key) == null ? null : Watches.Watcher::deleted;
    }

    private boolean isAlive(int db, byte[] key) {
        byte[] row = batch.readStored(db, key);
        if (row == null) {
            return false;
        }
        long expireAtMillis = MetaRow.expireAtMillis(row);
        return expireAtMillis == MetaRow.NO_EXPIRY || expireAtMillis > batch.nowMillis();
    }

    /** Empties a database. What is on its way here is of no use then: the moves have failed. */
    public void flush(int db) {
        if (!batch.isStreaming()) {
            giveUpImports();
        }
        batch.handle().watches().tellAll((of, key) -> of == db ? lost(db, key) : null);
        if (batch.hasSlots()) {
            inUse().stream().forEach(change()::renew);
        } else {
            change().renew(db);
        }
    }

    /** Swaps two databases. */
    public void swap(int one, int other) {
        batch.handle().watches().tellAll((db, key) -> {
            boolean comes = db == one && isAlive(other, key) || db == other && isAlive(one, key);
            return comes ? Watches.Watcher::modified : db == one || db == other ? lost(db, key) : null;
        });
        change().swap(one, other);
    }

    /** Has the keys of these slots gone, as a stream says. */
    public void dropSlots(BitSet slots) {
        if (batch.hasSlots()) {
            renew(slots);
        } else {
            dropKeys(slots);
        }
    }

    /** Empties slots; returns those that had keys. */
    private BitSet renew(BitSet slots) {
        BitSet dropped = inUse();
        dropped.and(slots);
        batch.handle().watches().tellAll((db, key) -> dropped.get(KeySlot.of(key)) ? lost(db, key) : null);
        if (!dropped.isEmpty()) {
            dropped.stream().forEach(change()::renew);
        }
        return dropped;
    }

    /** Says which slots are another shard's by now while they have keys here: nobody sees these any more, and they are being deleted. */
    public void lose(BitSet slots) {
        change().imports = layout.imports(state()).withLost(slots);
        if (!batch.isStreaming()) {
            batch.logOutOfBand(SlotNote.lost(slots));
        }
    }

    /** Says that keys of these slots come from another shard now: they are not this one's until {@link #imported}. */
    public void importing(String move, BitSet slots) {
        change().imports = layout.imports(state()).with(move, slots);
    }

    /** Says that such a move has ended. If it has failed, its keys were deleted before. */
    public void imported(String move) {
        change().imports = layout.imports(state()).without(move);
    }

    /** Deletes what has come of slots that are on their way here, and forgets the moves; replicas are told in the words of Valkey. */
    public void giveUpImports() {
        SlotImports given = layout.imports(state());
        if (batch.hasSlots()) {
            BitSet renewed = renew(given.slots());
            renewed.andNot(given.lost());
            renewed.stream().forEach(slot -> batch.logOutOfBand(SlotImports.words("CLUSTER FLUSHSLOT " + slot)));
        } else {
            dropKeys(given.slots());
        }
        if (!given.lost().isEmpty()) {
            lose(new BitSet());
        }
        given.arriving().keySet().forEach(move -> {
            imported(move);
            batch.logOutOfBand(SlotImports.words("CLUSTER SYNCSLOTS FINISH STATE FAILED NAME " + move));
        });
    }

    /** This node is none of a cluster, but what it follows is, or was. */
    private void dropKeys(BitSet slots) {
        List<byte[]> gone = new ArrayList<>();
        try (KeyWalk walk = KeyWalk.ofDatabase(batch, 0, SystemRows.EMPTY)) {
            for (walk.seekToFirst(); walk.valid(); walk.next()) {
                byte[] key = walk.key();
                if (slots.get(KeySlot.of(key))) {
                    gone.add(key);
                }
            }
        }
        for (byte[] key : gone) {
            batch.set(0, key, null);
            batch.effect(0, DEL, key);
            batch.nextUnit();
        }
    }
}
