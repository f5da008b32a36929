package io.cairn.engine.rows.rocks;

import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.Family;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An SST file of a flush in progress, which holds one key range of a column family.
 *
 * <pre>
 *   name            window-FAMILY.sst for part 0, and window-FAMILY-PART.sst for parts 1 to 7;
 *                   window-FAMILY-spilled.sst for the rows of a spill
 *   intent record   one byte per file: the part in bits 4 to 6, bit 3 for a spill, and the id of the column family
 *                   in bits 0 to 2
 * </pre>
 *
 * <p>Releases before 1.2 know only part 0, and those before 1.4 know no spill. They do not open a store whose intent
 * record names such a file.
 *
 * <p><i>Immutable.</i>
 */
record FlushFile(Family family, int part, boolean isSpilled) {
    /** Matches the names of all such files. */
    static final String GLOB = "window-*";

    private static final int PART_SHIFT = 4;
    private static final int SPILLED = 1 << 3;
    private static final int FAMILY_MASK = SPILLED - 1;

    String name() {
        return "window-" + family.columnFamily() + (part == 0 ? "" : "-" + part) + (isSpilled ? "-spilled" : "")
                + ".sst";
    }

    /** Returns the intent record that names these files. */
    static byte[] encode(List<FlushFile> files) {
        byte[] intent = new byte[files.size()];
        for (int i = 0; i < intent.length; i++) {
            FlushFile file = files.get(i);
            intent[i] = (byte) (file.part << PART_SHIFT | (file.isSpilled ? SPILLED : 0) | file.family.id());
        }
        return intent;
    }

    /** Returns the files that an intent record names, or none if there is no record. */
    static List<FlushFile> decode(byte @Nullable [] intent) {
        List<FlushFile> files = new ArrayList<>();
        for (int i = 0; intent != null && i < intent.length; i++) {
            if (intent[i] < 0 || (intent[i] & FAMILY_MASK) >= Family.values().length) {
                throw new CorruptStoreException("the record of an interrupted flush names the unknown file "
                        + (intent[i] & 0xFF) + CorruptStoreException.ADVICE);
            }
            files.add(new FlushFile(
                    Family.values()[intent[i] & FAMILY_MASK], intent[i] >>> PART_SHIFT, (intent[i] & SPILLED) != 0));
        }
        return files;
    }
}
