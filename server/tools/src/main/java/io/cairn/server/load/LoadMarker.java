package io.cairn.server.load;

import static io.cairn.server.command.TextBytes.ascii;

import io.cairn.engine.entry.ByteText;
import io.cairn.engine.types.spi.ValueCommands;
import io.cairn.server.tool.Primary;
import io.cairn.server.tool.ToolException;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The key {@value #KEY}, in which a load records its state in the target database. It is replicated in order with the
 * loaded keys, so it is true on whichever node becomes the primary.
 *
 * <pre>
 *   value := 'loading ' load ' ' existing ' ' order ' ' position ' ' db     all keys up to the position have been sent
 *          | 'swapped ' load
 *   load  := the fingerprint of the files ':' the database of --db ':' the database of --swap
 * </pre>
 *
 * <p>A load without a swap deletes the key at its end. One script compares the key count, swaps, and leaves the second
 * form in the old dataset, so that the new dataset has only the keys of the files.
 */
final class LoadMarker {
    static final String KEY = "cairn:load";

    /** The temporary name of a large value outside a cluster. */
    static final String PART = ValueCommands.LOAD_NAME_START + "0}";

    private static final byte[] KEY_BYTES = ascii(KEY);
    private static final Pattern RESERVED = Pattern.compile(KEY + "(:\\{[0-9]+})?");
    private static final Pattern LOADING = Pattern.compile("loading (\\S+ \\S+) (\\S+) ([0-9]{1,19}) (-?[0-9]{1,9})");

    /** The counts must hold until the script runs. */
    private static final long SWAP_MARGIN_MILLIS = 5000;

    /** Without arguments, it only checks the permissions. It returns an empty string after a swap. */
    private static final String SWAP = """
            for _, command in ipairs({{'SWAPDB', 0, 1}, {'DEL', KEYS[1]}, {'SET', KEYS[1], ''}}) do
                if not redis.acl_check_cmd(unpack(command)) then
                    return redis.error_reply('NOPERM the user may not run ' .. command[1]
                        .. (command[1] == 'SWAPDB' and ', which needs ~*' or ''))
                end
            end
            if #ARGV == 0 then
                return ''
            end
            local loading, swapped, target, live = unpack(ARGV)
            if redis.call('GET', KEYS[1]) ~= loading then
                return 'lost'
            end
            local keys, expires = redis.call('INFO', 'keyspace'):match('\\ndb' .. target .. ':keys=(%d+),expires=(%d+)')
            local counts = {keys - expires - 1, expires + 0}
            for i, count in ipairs(counts) do
                if count < ARGV[3 + 2 * i] + 0 or count > ARGV[4 + 2 * i] + 0 then
                    return string.format('%.0f keys without a TTL and %.0f with one', unpack(counts))
                end
            end
            redis.call('SELECT', live)
            redis.call('SET', KEYS[1], swapped)
            redis.call('SELECT', target)
            redis.call('DEL', KEYS[1])
            redis.call('SWAPDB', target, live)
            return ''""";

    private final Connections connections;
    private final int db;
    private final String load;
    private final String loadAndAction;
    private String value;

    /** Reads the key. */
    LoadMarker(Connections connections, int db, String load, Existing existing) throws IOException {
        this.connections = connections;
        this.db = db;
        this.load = load;
        this.loadAndAction = load + " " + existing;
        this.value = read(connections, db);
    }

    /** Fails if the key belongs to an application, because the load would overwrite it. */
    private static String read(Connections connections, int db) throws IOException {
        String value = connections.call(db, "GET", KEY);
        if (!value.isEmpty() && !value.startsWith("loading ") && !value.startsWith("swapped ")) {
            throw new ToolException(
                    "database " + db + " has a key " + KEY + " that no load has written", "rename or delete it");
        }
        return value;
    }

    /** Whether a key belongs to a load itself. A dump of a server can contain such keys. */
    static boolean isReserved(byte[] key) {
        return key.length >= KEY_BYTES.length
                && Arrays.equals(key, 0, KEY_BYTES.length, KEY_BYTES, 0, KEY_BYTES.length)
                && RESERVED.matcher(ByteText.of(key)).matches();
    }

    /** The name under which a large value is assembled. A repetition uses the same one, and so removes a remainder. */
    static byte[] temporaryName(byte[] key, boolean isCluster) {
        if (!isCluster) {
            return ascii(PART);
        }
        String inSlot = ByteText.of(ValueCommands.temporaryName(key));
        return ascii(KEY + ":" + inSlot.substring(0, inSlot.indexOf('}') + 1));
    }

    boolean exists() {
        return !value.isEmpty();
    }

    /** Whether this load has swapped the databases. */
    boolean isSwapped() {
        return value.equals(swapped());
    }

    /** Whether this load has swapped the databases, and someone has swapped them back. */
    boolean isSwappedBack(int liveDb) throws IOException {
        return read(connections, liveDb).equals(swapped());
    }

    private String swapped() {
        return "swapped " + load;
    }

    /** Returns where this load can continue, or null if it has not begun. */
    @Nullable
    InputPosition position(String order) {
        Matcher state = LOADING.matcher(value);
        if (!state.matches() || !state.group(1).equals(loadAndAction)) {
            return null;
        }
        return state.group(2).equals(order)
                ? new InputPosition(Long.parseLong(state.group(3)), Integer.parseInt(state.group(4)))
                : InputPosition.START;
    }

    /** Records that the load begins or continues. */
    void begin(String order, InputPosition position) throws IOException {
        value = loading(order, position);
        connections.call(db, "SET", KEY, value);
    }

    /** Records progress, and fails if the database is no longer the one in which the load began. */
    void advance(String order, InputPosition position) throws IOException {
        String next = loading(order, position);
        if (connections.call(db, "SET", KEY, next, "IFEQ", value).isEmpty()) {
            throw lost();
        }
        value = next;
    }

    private String loading(String order, InputPosition position) {
        return "loading " + loadAndAction + " " + order + " " + position.bytes() + " " + position.db();
    }

    private ToolException lost() {
        return new ToolException(
                "the key " + KEY + " was removed from database " + db + " during the load, as FLUSHDB, SWAPDB or"
                        + " eviction would do",
                "check the server log, and start again with --existing");
    }

    void delete() throws IOException {
        connections.call(db, "UNLINK", KEY);
    }

    /** Fails now if the user could not swap at the end. */
    void requireSwapPermission() throws IOException {
        connections.call(connections.all().get(0), "EVAL", SWAP, "1", KEY);
    }

    /** Swaps the databases if the target has the expected number of keys. */
    void swap(int liveDb, KeyCounts counts, boolean isRepeated) throws IOException {
        Primary primary = connections.all().get(0);
        connections.select(primary, db);
        while (true) {
            long validMillis = connections.serverMillis() + SWAP_MARGIN_MILLIS;
            KeyCounts.Range withoutTtl = counts.withoutTtl(validMillis, isRepeated);
            KeyCounts.Range withTtl = counts.withTtl(validMillis, isRepeated);
            List<Object> command = List.of(
                    "EVAL",
                    SWAP,
                    1,
                    KEY,
                    value,
                    swapped(),
                    db,
                    liveDb,
                    withoutTtl.min(),
                    withoutTtl.max(),
                    withTtl.min(),
                    withTtl.max());
            String found = connections.call(
                    primary, command.stream().map(String::valueOf).toArray(String[]::new));
            if (found.isEmpty()) {
                return;
            }
            if (found.equals("lost")) {
                throw lost();
            }
            if (connections.serverMillis() <= validMillis) {
                throw new ConflictException("database " + db + " has " + found + ", but the files have " + withoutTtl
                        + " and " + withTtl + ", so it was not swapped: another client has written to it, or the"
                        + " server has evicted keys");
            }
        }
    }
}
