package io.cairn.server.inspect;

import io.cairn.engine.inspect.LoggedCommand;
import io.cairn.engine.keyspace.batch.SlotControlRecord;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.Glob;
import io.cairn.server.command.KeySpec;
import io.cairn.server.command.Numbers;
import io.cairn.server.command.OtherKeys;
import io.cairn.server.command.functions.FunctionEngine;
import io.cairn.server.pubsub.Broker;
import io.cairn.server.replay.ReplicatedCommands;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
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

    /** Marks a PING that records a change of cluster slots or a replica check, and not just the committed offset. */
    private static final String RECORD_PREFIX = "cairn:";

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
        boolean isInDatabase = db == ANY_DB || command.db() == db;
        return (isInDatabase && (patterns.isEmpty() || removesUnnamedKeys(command) || hasMatchingKey(command)))
                || hasMatchingOtherKey(command);
    }

    private static boolean removesUnnamedKeys(LoggedCommand command) throws IOException {
        return switch (command.name()) {
            case "FLUSHDB", "TRIMSLOTS" -> true;
            case "CLUSTER" -> command.firstArgument().equalsIgnoreCase("FLUSHSLOT");
            case "PING" -> command.firstArgument().startsWith(SlotControlRecord.DROPPED);
            default -> false;
        };
    }

    /** Checks the keys that no key specification describes: the destinations of MOVE, COPY and SORT. */
    private boolean hasMatchingOtherKey(LoggedCommand command) throws IOException {
        CommandTable.Entry entry = table.find(command.name().getBytes(StandardCharsets.ISO_8859_1));
        OtherKeys others = entry == null ? null : entry.command().otherKeys();
        if (others == null) {
            return false;
        }
        if (command.count() > HEAD_ARGUMENTS) {
            return true; // too long to examine, and a false match is better than an omission
        }
        byte[][] args = new byte[command.count()][];
        long bytes = 0;
        command.rewind();
        for (int i = 0; command.nextArgument(); i++) {
            bytes += command.remaining();
            if (bytes > MAX_KEY_BYTES) {
                return true;
            }
            args[i] = command.read(MAX_KEY_BYTES);
        }
        List<byte[]> keys = new ArrayList<>();
        others.collect(command.db(), args, (key, keyDb) -> {
            if (db == ANY_DB || keyDb == db) {
                keys.add(key);
            }
        });
        return keys.stream().anyMatch(key -> patterns.isEmpty() || matches(key));
    }

    private static boolean isNoise(LoggedCommand command) throws IOException {
        return switch (command.name()) {
            case "SELECT", "REPLCONF" -> true;
            case "PING" -> !command.firstArgument().startsWith(RECORD_PREFIX);
            default -> false;
        };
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
