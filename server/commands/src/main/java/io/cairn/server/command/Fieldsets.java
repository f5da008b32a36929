package io.cairn.server.command;

import io.cairn.engine.entry.ByteText;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The fieldsets that one connection or one script has defined with HIMPORT PREPARE.
 *
 * <p>A transaction may be rolled back and retried, so each attempt starts with the fieldsets that the first one found.
 * Other threads may read {@link #heapBytes}.
 *
 * <p><i>Confined to the thread that runs the session's commands.</i>
 */
public final class Fieldsets {
    /** A field, and the position of its value among those of HIMPORT SET. */
    public record Field(byte[] name, int position) {}

    private static final int FIELDSET_BYTES = 160;
    private static final int FIELD_BYTES = 56;

    private Map<String, List<Field>> byName = new HashMap<>();
    private volatile long heapBytes;

    // The state before the transaction. The map is shared with byName until that changes.
    private @Nullable Map<String, List<Field>> saved;
    private long savedBytes;

    /** Creates an empty collection. */
    public Fieldsets() {}

    /** Returns the fields of a fieldset, or null if it is not defined. */
    public @Nullable List<Field> get(byte[] name) {
        return byName.get(ByteText.of(name));
    }

    /** Defines or replaces a fieldset. */
    public void put(byte[] name, List<Field> fields) {
        remove(name);
        modifiable().put(ByteText.of(name), fields);
        count(name, fields, 1);
    }

    /** Removes a fieldset, and returns whether it was defined. */
    public boolean remove(byte[] name) {
        List<Field> removed = modifiable().remove(ByteText.of(name));
        if (removed != null) {
            count(name, removed, -1);
        }
        return removed != null;
    }

    /** Removes all fieldsets, and returns their number. */
    public int clear() {
        int count = byName.size();
        byName = new HashMap<>();
        heapBytes = 0;
        return count;
    }

    /** The heap that the fieldsets occupy. */
    public long heapBytes() {
        return heapBytes;
    }

    /** Starts an attempt to run a transaction, and undoes the changes of an earlier one. */
    public void beginAttempt() {
        if (saved == null) {
            saved = byName;
            savedBytes = heapBytes;
        } else {
            byName = saved;
            heapBytes = savedBytes;
        }
    }

    /** Keeps the changes of the last attempt. */
    public void endTransaction() {
        saved = null;
    }

    private Map<String, List<Field>> modifiable() {
        if (byName == saved) {
            byName = new HashMap<>(byName);
        }
        return byName;
    }

    private void count(byte[] name, List<Field> fields, int sign) {
        long bytes = (long) FIELDSET_BYTES + name.length;
        for (Field field : fields) {
            bytes += FIELD_BYTES + field.name().length;
        }
        long total = heapBytes + sign * bytes;
        heapBytes = total;
    }
}
