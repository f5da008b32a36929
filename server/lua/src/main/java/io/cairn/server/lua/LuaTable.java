package io.cairn.server.lua;

import java.util.Arrays;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A table. Fields 1, 2 and so on stand in a list, as far as more than half of it is used; others are chained in slots by their hash.
 *
 * <p>Sizes, hashes and free slots are chosen as Lua 5.1 does, since the order in which a script sees fields follows from them.
 *
 * <p><i>Confined to the thread that runs the state.</i>
 */
public final class LuaTable {
    private static final @Nullable Object[] EMPTY = new Object[0];
    private static final @Nullable Object[] NO_SLOT = new Object[1];
    private static final int[] NO_LINK = {-1};
    private static final int MOST_LIST_BITS = 26;
    private static final int OBJECT_BYTES = 56;
    private static final int LIST_BYTES = 16;
    private static final int SLOT_BYTES = 40;

    private final Memory memory;
    private @Nullable Object[] list = EMPTY;
    private @Nullable Object[] keys = NO_SLOT;
    private @Nullable Object[] values = NO_SLOT;
    private int[] links = NO_LINK; // to the next slot of a chain, or -1
    private int free; // slots from here on are taken

    private @Nullable LuaTable metatable;
    private boolean isReadOnly;
    int mark; // of the last measuring that has met it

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

    /** Its metatable, or null. */
    public @Nullable LuaTable metatable() {
        return metatable;
    }

    /** Gives it another metatable, or none. */
    public void metatable(@Nullable LuaTable next) {
        metatable = next;
    }

    /** Whether Lua must not change it. */
    public boolean isReadOnly() {
        return isReadOnly;
    }

    /** Says whether Lua may change it. */
    public LuaTable readOnly(boolean readOnly) {
        isReadOnly = readOnly;
        return this;
    }

    // ---- reading

    /** The value of a field, whatever the metatable says. */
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
            if (known == key || known instanceof LuaString string && string.isSame(key)) {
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
        int slot = place(key);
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
        int slot = place(key);
        do {
            Object known = keys[slot];
            if (known != null && (known == key || known.equals(key))) {
                return slot;
            }
            slot = links[slot];
        } while (slot >= 0);
        return -1;
    }

    /** Where a key belongs. */
    private int place(Object key) {
        int mask = keys.length - 1;
        if (key instanceof LuaString) {
            return key.hashCode() & mask;
        } else if (key instanceof Double number) {
            return place(number.doubleValue());
        } else if (key instanceof Boolean truth) {
            return (truth ? 1 : 0) & mask;
        }
        return Integer.remainderUnsigned(System.identityHashCode(key), mask | 1);
    }

    private int place(double key) {
        if (key == 0) {
            return 0;
        }
        long bits = Double.doubleToRawLongBits(key);
        return Integer.remainderUnsigned((int) bits + (int) (bits >>> 32), keys.length - 1 | 1);
    }

    /** An n such that there is a field n and none n + 1, or 0: what {@code #} says. */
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
            if (to > Integer.MAX_VALUE) { // somebody has made it so: look one by one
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
     * Where the field stands that follows a key in the order of fields.
     *
     * @return a place for {@link #keyAt} and {@link #valueAt}; -1 if there is none any more, -2 if there is no such key
     */
    int after(@Nullable Object key) {
        int place = 0;
        if (key != null) {
            int index = key instanceof Double number && number == (int) (double) number ? (int) (double) number : 0;
            if (index > 0 && index <= list.length) {
                place = index;
            } else {
                int slot = slot(key);
                if (slot < 0) {
                    return -2;
                }
                place = list.length + slot + 1;
            }
        }
        return following(place);
    }

    /** The first place that has a field, from that one on; -1 if there is none. */
    int following(int from) {
        int place = from;
        for (; place < list.length; place++) {
            if (list[place] != null) {
                return place;
            }
        }
        for (; place - list.length < values.length; place++) {
            if (values[place - list.length] != null) {
                return place;
            }
        }
        return -1;
    }

    /** Whether it has no fields but 1, 2 and so on. */
    public boolean hasOnlyList() {
        return keys == NO_SLOT;
    }

    /** Goes through the fields in their order; they must stay as they are meanwhile. */
    public void forEach(BiConsumer<Object, Object> visitor) {
        for (int place = following(0); place >= 0; place = following(place + 1)) {
            Object value = valueAt(place);
            if (value != null) {
                visitor.accept(keyAt(place), value);
            }
        }
    }

    Object keyAt(int place) {
        Object key = place < list.length ? (Object) (double) (place + 1) : keys[place - list.length];
        if (key == null) {
            throw new IllegalStateException("a value without a key");
        }
        return key;
    }

    @Nullable
    Object valueAt(int place) {
        return place < list.length ? list[place] : values[place - list.length];
    }

    // ---- writing

    /** Sets a field, whatever the metatable says; the key is neither nil nor NaN. */
    public void put(Object key, @Nullable Object value) {
        if (key instanceof Double number && number == (int) (double) number && number != 0) {
            put((int) (double) number, value);
            return;
        }
        int slot = slot(key); // minus zero stays what it is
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

    /** Sets a field that is there, if it is and has a value. */
    boolean replace(LuaString key, @Nullable Object value) {
        @Nullable Object[] all = keys;
        int slot = key.hashCode() & all.length - 1;
        do {
            Object known = all[slot];
            if (known == key || known instanceof LuaString string && string.isSame(key)) {
                if (values[slot] == null) {
                    return false;
                }
                values[slot] = value;
                return true;
            }
            slot = links[slot];
        } while (slot >= 0);
        return false;
    }

    /** A new key takes the slot where it belongs; another one there gives way if that is not its own place. */
    private void add(Object key, Object value) {
        int place = place(key);
        if (keys == NO_SLOT || values[place] != null) {
            int other = freeSlot();
            if (other < 0) {
                grow(key);
                put(key, value);
                return;
            }
            int from = place(slotKey(place));
            if (from == place) {
                links[other] = links[place];
                links[place] = other;
                place = other;
            } else {
                while (links[from] != place) {
                    from = links[from];
                }
                links[from] = other;
                keys[other] = keys[place];
                values[other] = values[place];
                links[other] = links[place];
                links[place] = -1;
            }
        }
        keys[place] = key;
        values[place] = value;
    }

    private Object slotKey(int slot) {
        Object key = keys[slot];
        if (key == null) {
            throw new IllegalStateException("a value without a key");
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

    /** Makes room in the list for so many fields. */
    void reserve(int listed) {
        if (listed > list.length) {
            resize(listed, keys == NO_SLOT ? 0 : keys.length);
        }
    }

    /** Finds room for one more key. */
    private void grow(Object more) {
        int[] counts = new int[MOST_LIST_BITS + 1]; // of keys above 2^(i-1), up to 2^i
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
        for (int i = 0, power = 1; i <= MOST_LIST_BITS && power / 2 < listed; i++, power *= 2) {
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
        for (int bit = 0, limit = 1; bit <= MOST_LIST_BITS; bit++, limit *= 2) {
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
            if (index == number && index > 0 && index <= 1 << MOST_LIST_BITS) {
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
