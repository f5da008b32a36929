package io.cairn.server.lua;

import java.util.Arrays;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A Lua table. The keys 1, 2 and so on are stored in an array part as long as more than half of it is used. All other
 * keys are in a hash part with chained slots.
 *
 * <p>Sizes, hashes and free slots are chosen as in Lua 5.1, because they determine the iteration order that scripts
 * see.
 *
 * <p><i>Confined to the thread that runs the state.</i>
 */
public final class LuaTable {
    private static final @Nullable Object[] EMPTY = new Object[0];
    private static final @Nullable Object[] NO_SLOT = new Object[1];
    private static final int[] NO_LINK = {-1};
    private static final int MAX_LIST_BITS = 26;
    private static final int OBJECT_BYTES = 56;
    private static final int LIST_BYTES = 16;
    private static final int SLOT_BYTES = 40;

    private final Memory memory;
    private @Nullable Object[] list = EMPTY;
    private @Nullable Object[] keys = NO_SLOT;
    private @Nullable Object[] values = NO_SLOT;
    private int[] links = NO_LINK; // the next slot in the chain, or -1
    private int free; // all slots from this index on are in use

    private @Nullable LuaTable metatable;
    private boolean isReadOnly;
    int mark; // the last heap measurement that reached it

    LuaTable(Memory memory) {
        this.memory = memory;
        memory.add(OBJECT_BYTES);
    }

    LuaTable(Memory memory, int listed, int others) {
        this(memory);
        if (listed > 0) {
            memory.add((long) listed * LIST_BYTES);
            list = new Object[listed];
        }
        makeSlots(others);
    }

    long bytes() {
        return OBJECT_BYTES + (long) list.length * LIST_BYTES + (keys == NO_SLOT ? 0 : (long) keys.length * SLOT_BYTES);
    }

    @Nullable
    Object[] list() {
        return list;
    }

    @Nullable
    Object[] keys() {
        return keys;
    }

    @Nullable
    Object[] values() {
        return values;
    }

    /** The metatable, or null. */
    public @Nullable LuaTable metatable() {
        return metatable;
    }

    /** Sets or removes the metatable. */
    public void metatable(@Nullable LuaTable next) {
        metatable = next;
    }

    /** Whether Lua code is forbidden to modify the table. */
    public boolean isReadOnly() {
        return isReadOnly;
    }

    /** Sets whether the table is read-only for Lua code. */
    public LuaTable readOnly(boolean readOnly) {
        isReadOnly = readOnly;
        return this;
    }

    // ---- reading

    /** Returns the value of a field, ignoring the metatable. */
    public @Nullable Object get(@Nullable Object key) {
        if (key instanceof LuaString string) {
            return get(string);
        } else if (key instanceof Double number) {
            return get(number.doubleValue());
        }
        int slot = key == null ? -1 : slot(key);
        return slot < 0 ? null : values[slot];
    }

    /** As {@link #get(Object)}. */
    public @Nullable Object get(LuaString key) {
        @Nullable Object[] all = keys;
        int slot = key.hashCode() & all.length - 1;
        do {
            Object known = all[slot];
            if (known == key || (known instanceof LuaString string && string.isSame(key))) {
                return values[slot];
            }
            slot = links[slot];
        } while (slot >= 0);
        return null;
    }

    /** As {@link #get(Object)}. */
    public @Nullable Object get(int key) {
        return key - 1 >= 0 && key - 1 < list.length ? list[key - 1] : other(key);
    }

    @Nullable
    Object get(double key) {
        int index = (int) key;
        return index == key ? get(index) : other(key);
    }

    private @Nullable Object other(double key) {
        int slot = slot(key);
        return slot < 0 ? null : values[slot];
    }

    private int slot(double key) {
        int slot = position(key);
        do {
            if (keys[slot] instanceof Double number && number == key) {
                return slot;
            }
            slot = links[slot];
        } while (slot >= 0);
        return -1;
    }

    private int slot(Object key) {
        if (key instanceof Double number) {
            return slot(number.doubleValue());
        }
        int slot = position(key);
        do {
            Object known = keys[slot];
            if (known != null && (known == key || known.equals(key))) {
                return slot;
            }
            slot = links[slot];
        } while (slot >= 0);
        return -1;
    }

    /** The main position of a key in the hash part. */
    private int position(Object key) {
        int mask = keys.length - 1;
        if (key instanceof LuaString) {
            return key.hashCode() & mask;
        } else if (key instanceof Double number) {
            return position(number.doubleValue());
        } else if (key instanceof Boolean truth) {
            return (truth ? 1 : 0) & mask;
        }
        return Integer.remainderUnsigned(System.identityHashCode(key), mask | 1);
    }

    private int position(double key) {
        if (key == 0) {
            return 0;
        }
        long bits = Double.doubleToRawLongBits(key);
        return Integer.remainderUnsigned((int) bits + (int) (bits >>> 32), keys.length - 1 | 1);
    }

    /** The result of the {@code #} operator: an n such that field n exists and field n + 1 does not, or 0. */
    public int length() {
        int last = list.length;
        if (last > 0 && list[last - 1] == null) {
            int from = 0;
            while (last - from > 1) {
                int middle = (from + last) >>> 1;
                if (list[middle - 1] == null) {
                    last = middle;
                } else {
                    from = middle;
                }
            }
            return from;
        } else if (keys == NO_SLOT) {
            return last;
        }
        return unboundLength(last);
    }

    private int unboundLength(int known) {
        long from = known;
        long to = known + 1L;
        while (get((double) to) != null) {
            from = to;
            to *= 2;
            if (to > Integer.MAX_VALUE) { // pathological table: fall back to a linear search
                int i = 1;
                while (get(i) != null) {
                    i++;
                }
                return i - 1;
            }
        }
        while (to - from > 1) {
            long middle = (from + to) / 2;
            if (get((double) middle) == null) {
                to = middle;
            } else {
                from = middle;
            }
        }
        return (int) from;
    }

    /**
     * Finds the field that follows a key in iteration order.
     *
     * @return a position for {@link #keyAt} and {@link #valueAt}; -1 at the end, or -2 if the key does not exist
     */
    int after(@Nullable Object key) {
        int position = 0;
        if (key != null) {
            int index = key instanceof Double number && number == (int) (double) number ? (int) (double) number : 0;
            if (index > 0 && index <= list.length) {
                position = index;
            } else {
                int slot = slot(key);
                if (slot < 0) {
                    return -2;
                }
                position = list.length + slot + 1;
            }
        }
        return following(position);
    }

    /** The first occupied position at or after {@code from}, or -1. */
    int following(int from) {
        int position = from;
        for (; position < list.length; position++) {
            if (list[position] != null) {
                return position;
            }
        }
        for (; position - list.length < values.length; position++) {
            if (values[position - list.length] != null) {
                return position;
            }
        }
        return -1;
    }

    /** Whether the table has no hash part, so that its only keys are 1, 2 and so on. */
    public boolean hasOnlyList() {
        return keys == NO_SLOT;
    }

    /** Visits the fields in iteration order. The table must not be modified meanwhile. */
    public void forEach(BiConsumer<Object, Object> visitor) {
        for (int position = following(0); position >= 0; position = following(position + 1)) {
            Object value = valueAt(position);
            if (value != null) {
                visitor.accept(keyAt(position), value);
            }
        }
    }

    Object keyAt(int position) {
        Object key = position < list.length ? (Object) (double) (position + 1) : keys[position - list.length];
        if (key == null) {
            throw new IllegalStateException("table slot has a value but no key");
        }
        return key;
    }

    @Nullable
    Object valueAt(int position) {
        return position < list.length ? list[position] : values[position - list.length];
    }

    // ---- writing

    /** Sets a field, ignoring the metatable. The key must be neither nil nor NaN. */
    public void put(Object key, @Nullable Object value) {
        if (key instanceof Double number && number == (int) (double) number && number != 0) {
            put((int) (double) number, value);
            return;
        }
        int slot = slot(key); // a key of -0 keeps its sign
        if (slot >= 0) {
            values[slot] = value;
        } else if (value != null) {
            add(key, value);
        }
    }

    /** As {@link #put(Object, Object)}. */
    public void put(int key, @Nullable Object value) {
        if (key - 1 >= 0 && key - 1 < list.length) {
            list[key - 1] = value;
            return;
        }
        int slot = slot((double) key);
        if (slot >= 0) {
            values[slot] = value;
        } else if (value != null) {
            add((double) key, value);
        }
    }

    /** Inserts a new key at its main position. A colliding key is moved if that is not its own main position. */
    private void add(Object key, Object value) {
        int position = position(key);
        if (keys == NO_SLOT || values[position] != null) {
            int other = freeSlot();
            if (other < 0) {
                grow(key);
                put(key, value);
                return;
            }
            int from = position(slotKey(position));
            if (from == position) {
                links[other] = links[position];
                links[position] = other;
                position = other;
            } else {
                while (links[from] != position) {
                    from = links[from];
                }
                links[from] = other;
                keys[other] = keys[position];
                values[other] = values[position];
                links[other] = links[position];
                links[position] = -1;
            }
        }
        keys[position] = key;
        values[position] = value;
    }

    private Object slotKey(int slot) {
        Object key = keys[slot];
        if (key == null) {
            throw new IllegalStateException("table slot has a value but no key");
        }
        return key;
    }

    private int freeSlot() {
        if (keys == NO_SLOT) {
            return -1;
        }
        while (free-- > 0) {
            if (keys[free] == null) {
                return free;
            }
        }
        return -1;
    }

    // ---- sizes

    /** Grows the array part to hold at least {@code listed} fields. */
    void reserve(int listed) {
        if (listed > list.length) {
            resize(listed, keys == NO_SLOT ? 0 : keys.length);
        }
    }

    /** Rehashes the table to fit one more key. */
    private void grow(Object more) {
        int[] counts = new int[MAX_LIST_BITS + 1]; // counts[i]: keys in (2^(i-1), 2^i]
        int listed = countListed(counts);
        int all = listed;
        for (int i = 0; i < keys.length; i++) {
            if (values[i] != null) {
                listed += count(slotKey(i), counts);
                all++;
            }
        }
        listed += count(more, counts);
        all++;
        int size = 0;
        int within = 0;
        int sum = 0;
        for (int i = 0, power = 1; i <= MAX_LIST_BITS && power / 2 < listed; i++, power *= 2) {
            if (counts[i] > 0) {
                sum += counts[i];
                if (sum > power / 2) {
                    size = power;
                    within = sum;
                }
            }
            if (sum == listed) {
                break;
            }
        }
        resize(size, all - within);
    }

    private int countListed(int[] counts) {
        int used = 0;
        int i = 1;
        for (int bit = 0, limit = 1; bit <= MAX_LIST_BITS; bit++, limit *= 2) {
            int last = Math.min(limit, list.length);
            if (i > last) {
                break;
            }
            int here = 0;
            for (; i <= last; i++) {
                if (list[i - 1] != null) {
                    here++;
                }
            }
            counts[bit] += here;
            used += here;
        }
        return used;
    }

    private static int count(Object key, int[] counts) {
        if (key instanceof Double number) {
            int index = (int) (double) number;
            if (index == number && index > 0 && index <= 1 << MAX_LIST_BITS) {
                counts[32 - Integer.numberOfLeadingZeros(index - 1)]++;
                return 1;
            }
        }
        return 0;
    }

    private void resize(int listed, int others) {
        @Nullable Object[] oldList = list;
        @Nullable Object[] oldKeys = keys;
        @Nullable Object[] oldValues = values;
        memory.add(Math.max(0, listed - oldList.length) * (long) LIST_BYTES
                + Math.max(0, others - oldKeys.length) * (long) SLOT_BYTES);
        if (listed != oldList.length) {
            list = Arrays.copyOf(oldList, listed);
        }
        makeSlots(others);
        for (int i = listed; i < oldList.length; i++) {
            if (oldList[i] != null) {
                put(i + 1, oldList[i]);
            }
        }
        for (int i = oldKeys.length - 1; i >= 0; i--) {
            Object key = oldKeys[i];
            if (key != null && oldValues[i] != null) {
                put(key, oldValues[i]);
            }
        }
    }

    private void makeSlots(int count) {
        if (count == 0) {
            keys = NO_SLOT;
            values = NO_SLOT;
            links = NO_LINK;
            free = 0;
            return;
        }
        int size = count == 1 ? 1 : Integer.highestOneBit(count - 1) << 1;
        keys = new Object[size];
        values = new Object[size];
        links = new int[size];
        Arrays.fill(links, -1);
        free = size;
    }
}
