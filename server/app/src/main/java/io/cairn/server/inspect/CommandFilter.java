package io.cairn.server.inspect;

import io.cairn.engine.inspect.LoggedCommand;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.Glob;
import io.cairn.server.command.KeySpec;
import io.cairn.server.command.Numbers;
import io.cairn.server.command.functions.FunctionEngine;
import io.cairn.server.pubsub.Broker;
import io.cairn.server.replay.ReplicatedCommands;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;

/**
 * Selects logged commands by name, database and key. The command table tells which arguments are keys, so a value that
 * looks like a key does not match.
 *
 * <p><i>Immutable.</i>
 */
final class CommandFilter {
    static final long ANY_DB = -1;

    private static final Set<String> FRAMING = Set.of("SELECT", "PING", "REPLCONF", "MULTI", "EXEC");
    private static final byte[] RECORD_PREFIX = "cairn:".getBytes(StandardCharsets.US_ASCII);
    private static final Set<String> ALL_DATABASES = Set.of("FLUSHALL", "SWAPDB");

    /** Key counts and keywords are short and come early, so this much of a command determines its key positions. */
    private static final int HEAD_ARGUMENTS = 1024;

    private static final int HEAD_ARGUMENT_BYTES = 32;

    /** No stored key is longer. A command that names a longer one is matched by this prefix. */
    private static final int MAX_KEY_BYTES = 1 << 20;

    private final CommandTable table =
            new CommandTable(ReplicatedCommands.stream(new Broker(), FunctionEngine.TRUSTING));
    private final List<Glob> patterns;
    private final Set<String> names;
    private final long db;

    /** Creates a filter. An empty list accepts everything. */
    CommandFilter(List<String> keyPatterns, List<String> commandNames, long db) {
        this.patterns = keyPatterns.stream()
                .map(pattern -> new Glob(pattern.getBytes(StandardCharsets.UTF_8)))
                .toList();
        this.names =
                commandNames.stream().map(name -> name.toUpperCase(Locale.ROOT)).collect(Collectors.toSet());
        this.db = db;
    }

    /** The given names that this server never logs, although another implementation may as a primary. */
    List<String> unknownCommands() {
        return names.stream()
                .filter(name -> !FRAMING.contains(name) && table.find(name.getBytes(StandardCharsets.UTF_8)) == null)
                .sorted()
                .toList();
    }

    boolean accepts(LoggedCommand command) throws IOException {
        String name = command.name();
        if (names.isEmpty() ? isNoise(command) : !names.contains(name)) {
            return false;
        }
        if (ALL_DATABASES.contains(name)) {
            return true;
        }
        if (db != ANY_DB && command.db() != db) {
            return false;
        }
        return patterns.isEmpty() || name.equals("FLUSHDB") || hasMatchingKey(command);
    }

    private static boolean isNoise(LoggedCommand command) throws IOException {
        return switch (command.name()) {
            case "SELECT", "REPLCONF" -> true;
            case "PING" -> !isRecord(command);
            default -> false;
        };
    }

    /** Whether a PING records a change of cluster slots or a replica check, and not just the committed offset. */
    private static boolean isRecord(LoggedCommand ping) throws IOException {
        ping.rewind();
        ping.nextArgument(); // the name
        return ping.nextArgument() && Arrays.equals(ping.read(RECORD_PREFIX.length), RECORD_PREFIX);
    }

    private boolean hasMatchingKey(LoggedCommand command) throws IOException {
        byte[][] head = new byte[Math.min(command.count(), HEAD_ARGUMENTS)][];
        command.rewind();
        for (int i = 0; i < head.length && command.nextArgument(); i++) {
            head[i] = command.read(HEAD_ARGUMENT_BYTES);
        }
        CommandTable.Entry entry = table.find(head);
        for (KeySpec spec : entry == null ? List.<KeySpec>of() : entry.command().keys()) {
            IntPredicate isKey = keyPositions(spec, head, command.count());
            command.rewind();
            for (int i = 0; command.nextArgument(); i++) {
                if (isKey.test(i)
                        && !spec.access().contains(KeySpec.Access.NOT_KEY)
                        && matches(command.read(MAX_KEY_BYTES))) {
                    return true;
                }
            }
        }
        return false;
    }

    /** The positions of {@link KeySpec#collect} for a command of which only the first arguments are in memory. */
    private static IntPredicate keyPositions(KeySpec spec, byte[][] head, int count) {
        int step = spec.step();
        return switch (spec.find()) {
            case RANGE -> every(step, spec.begin(), spec.last() < 0 ? count + spec.last() : spec.last());
            case COUNT -> {
                long keys = spec.begin() < head.length ? Numbers.parseLongOr(head[spec.begin()], 0) : 0;
                yield every(step, spec.begin() + 1, spec.begin() + Math.max(0, Math.min(keys, count)) * step);
            }
            case KEYWORD, HALF -> KeySpec.keys(List.of(spec), head)::contains;
        };
    }

    private static IntPredicate every(int step, int first, long last) {
        return index -> index >= first && index <= last && (index - first) % step == 0;
    }

    private boolean matches(byte[] key) {
        return patterns.stream().anyMatch(pattern -> pattern.matchesAll() || pattern.matches(key));
    }
}
