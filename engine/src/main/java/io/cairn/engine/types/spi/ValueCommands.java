package io.cairn.engine.types.spi;

import io.cairn.engine.entry.StreamId;
import io.cairn.engine.entry.StreamPart;
import io.cairn.engine.keyspace.KeySlot;
import io.cairn.engine.types.element.CanonicalInteger;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.UUID;
import java.util.regex.Pattern;

/**
 * Builds the commands that recreate the parts of one value on another server. MIGRATE and atomic slot migration both
 * use it; each decides which parts it sends, in which order, and how many per command.
 *
 * <p><i>Immutable.</i>
 */
public final class ValueCommands {
    private static final Pattern TEMPORARY_START = Pattern.compile("\\{[0-9]+}[0-9a-f-]{36}:");
    private static final int TEMPORARY_START_BYTES = 64;

    /** The start of the names under which {@code cairn load} assembles values. A number and a closing brace follow. */
    public static final String LOAD_NAME_START = "cairn:load:{";

    /** The field and the value of a stream entry that exists only until other commands have referred to its ID. */
    public static final List<byte[]> PLACEHOLDER = List.of(new byte[0], new byte[0]);

    /** Receives commands. */
    @FunctionalInterface
    public interface Output {
        /** Receives the next command. */
        void command(byte[]... arguments) throws IOException;
    }

    private final byte[] key;

    /** Creates a builder of commands on the given key. */
    public ValueCommands(byte[] key) {
        this.key = key;
    }

    /** Returns a unique name in the key's slot, under which its value can be assembled. */
    public static byte[] temporaryName(byte[] key) {
        int slot = KeySlot.of(key);
        int tag = 0;
        while (KeySlot.of(CanonicalInteger.text(tag)) != slot) {
            tag++;
        }
        byte[] start = ("{" + tag + "}" + UUID.randomUUID() + ":").getBytes(StandardCharsets.US_ASCII);
        return ByteBuffer.allocate(start.length + key.length)
                .put(start)
                .put(key)
                .array();
    }

    /** Whether a name has the form of a {@link #temporaryName}. */
    public static boolean isTemporaryName(byte[] name) {
        String start = new String(name, 0, Math.min(name.length, TEMPORARY_START_BYTES), StandardCharsets.US_ASCII);
        return TEMPORARY_START.matcher(start).lookingAt();
    }

    /**
     * Returns a command on the key.
     *
     * @param name the command's name, followed by its subcommand if it has one
     * @param arguments what follows the key: byte arrays, keywords, integers, stream IDs, or collections of these
     */
    public byte[][] of(String name, Object... arguments) {
        List<byte[]> command = new ArrayList<>();
        for (String part : name.split(" ", -1)) {
            encode(part, command);
        }
        command.add(key);
        for (Object argument : arguments) {
            encode(argument, command);
        }
        return command.toArray(byte[][]::new);
    }

    private static void encode(Object argument, List<byte[]> command) {
        if (argument instanceof byte[] bytes) {
            command.add(bytes);
        } else if (argument instanceof String keyword) {
            command.add(keyword.getBytes(StandardCharsets.US_ASCII));
        } else if (argument instanceof Long || argument instanceof Integer) {
            command.add(CanonicalInteger.text(((Number) argument).longValue()));
        } else if (argument instanceof StreamId id) {
            command.add(id.text());
        } else {
            ((Collection<?>) argument).forEach(each -> encode(each, command));
        }
    }

    /** Appends a stream entry. */
    public byte[][] entry(StreamId id, List<byte[]> fieldsAndValues) {
        return of("XADD", id, fieldsAndValues);
    }

    /** Sets a stream's last ID and counters. */
    public byte[][] state(StreamPart.State state) {
        return of("XSETID", state.lastId(), "ENTRIESADDED", state.entriesAdded(), "MAXDELETEDID", state.maxDeletedId());
    }

    /** Creates a consumer group, or sets the position of an existing one. */
    public byte[][] group(boolean isNew, byte[] name, StreamId lastId, long entriesRead) {
        return of(isNew ? "XGROUP CREATE" : "XGROUP SETID", name, lastId, "ENTRIESREAD", entriesRead);
    }

    /** Creates a consumer. */
    public byte[][] consumer(byte[] group, byte[] name) {
        return of("XGROUP CREATECONSUMER", group, name);
    }

    /** Makes entries pending for a consumer, with the given delivery time and delivery count. */
    public byte[][] claim(byte[] group, byte[] consumer, List<StreamId> ids, long millis, long deliveries) {
        return of("XCLAIM", group, consumer, 0, ids, "TIME", millis, "RETRYCOUNT", deliveries, "JUSTID", "FORCE");
    }

    /** Makes an entry pending without a consumer, with the given delivery count. */
    public byte[][] nack(byte[] group, StreamId id, long deliveries) {
        return of("XNACK", group, "FAIL", "IDS", 1, id, "RETRYCOUNT", deliveries, "FORCE");
    }

    /** Records an entry as a message of an idempotent producer. */
    public byte[][] message(byte[] producer, byte[] name, StreamId id) {
        return of("XIDMPRECORD", producer, name, id);
    }
}
