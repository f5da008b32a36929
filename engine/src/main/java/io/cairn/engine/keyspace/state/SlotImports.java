package io.cairn.engine.keyspace.state;

import io.cairn.engine.entry.SlotRanges;
import io.cairn.engine.keyspace.KeySlot;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The slots that have keys on this node but do not belong to this shard. Keyspace scans skip them. There are two kinds:
 *
 * <ul>
 *   <li>Slots being imported from another shard, grouped by the name of their migration. A node that is promoted before
 *       an import completes aborts it.
 *   <li>Slots that another shard has taken over and whose keys are being deleted, all under the name {@value #LOST}.
 * </ul>
 *
 * <p>They are encoded after the keyspace layout:
 *
 * <pre>
 *   (length(1) name  length(4) slots)*                     slots as {@link SlotRanges}
 * </pre>
 *
 * <p><i>Immutable.</i>
 */
public final class SlotImports {
    /** No imported or lost slots. */
    public static final SlotImports NONE = new SlotImports(Map.of());

    private static final int MAX_NAME_LENGTH = 255;
    private static final String LOST = "lost";

    private static final BitSet NO_SLOTS = new BitSet();

    private final Map<String, BitSet> moves;
    private final BitSet slots = new BitSet(KeySlot.COUNT);

    private SlotImports(Map<String, BitSet> moves) {
        this.moves = moves;
        moves.values().forEach(slots::or);
    }

    /** Returns a copy with an added migration, which replaces any that shares slots with it. */
    public SlotImports with(String name, BitSet moved) {
        if (name.length() > MAX_NAME_LENGTH) {
            throw new IllegalArgumentException("slot migration name is too long: " + name.length() + " characters");
        }
        Map<String, BitSet> more = new LinkedHashMap<>(moves);
        more.values().removeIf(moved::intersects);
        more.put(name, moved);
        return new SlotImports(more);
    }

    /** Returns a copy without the named migration. */
    public SlotImports without(String name) {
        if (!moves.containsKey(name)) {
            return this;
        }
        Map<String, BitSet> fewer = new LinkedHashMap<>(moves);
        fewer.remove(name);
        return new SlotImports(fewer);
    }

    /** Returns a copy with a different set of lost slots. */
    public SlotImports withLost(BitSet now) {
        return now.isEmpty() ? without(LOST) : with(LOST, now);
    }

    /** Returns the slots that another shard has taken over. The result must not be modified. */
    public BitSet lost() {
        return moves.getOrDefault(LOST, NO_SLOTS);
    }

    /** Returns the slots being imported, by migration name. The result must not be modified. */
    public Map<String, BitSet> arriving() {
        if (!moves.containsKey(LOST)) {
            return moves;
        }
        return without(LOST).moves;
    }

    /** Returns whether there are no imported or lost slots. */
    public boolean isEmpty() {
        return moves.isEmpty();
    }

    /** Returns all imported and lost slots. The result must not be modified. */
    public BitSet slots() {
        return slots;
    }

    public static byte[][] words(String command) {
        return Stream.of(command.split(" ", -1))
                .map(word -> word.getBytes(StandardCharsets.ISO_8859_1))
                .toArray(byte[][]::new);
    }

    byte[] encode() {
        ByteArrayOutputStream encoded = new ByteArrayOutputStream();
        moves.forEach((name, moved) -> {
            byte[] text = SlotRanges.text(moved).getBytes(StandardCharsets.US_ASCII);
            encoded.write(name.length());
            encoded.writeBytes(name.getBytes(StandardCharsets.ISO_8859_1));
            encoded.writeBytes(
                    ByteBuffer.allocate(Integer.BYTES).putInt(text.length).array());
            encoded.writeBytes(text);
        });
        return encoded.toByteArray();
    }

    static SlotImports decode(ByteBuffer encoded) {
        SlotImports imports = NONE;
        while (encoded.hasRemaining()) {
            String name = text(encoded, encoded.get() & 0xFF);
            imports = imports.with(name, SlotRanges.of(text(encoded, encoded.getInt())));
        }
        return imports;
    }

    private static String text(ByteBuffer encoded, int bytes) {
        byte[] text = new byte[bytes];
        encoded.get(text);
        return new String(text, StandardCharsets.ISO_8859_1);
    }
}
