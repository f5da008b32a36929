package io.cairn.replication.primary;

import io.cairn.snapshot.rdb.RdbDialect;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The logged commands that a Redis or Valkey replica is known to lack. Such a replica skips the command, and usually its whole
 * transaction, but acknowledges the offset. A new command of this kind needs only a line in {@link #RULES}.
 *
 * <p>The handshake reveals only the replica's {@link RdbDialect}. It does not tell the releases of Redis 8 apart, or name modules.
 *
 * <p><i>Immutable.</i>
 */
public final class UnsupportedCommands {
    /** A rule sees this many arguments, including the name of the command. */
    static final int MAX_ARGUMENTS = 8;

    /** A rule sees this many bytes from the end of each argument. */
    static final int MAX_ARGUMENT_BYTES = 32;

    /** The RDB version and the checksum at the end of a DUMP payload. */
    private static final int PAYLOAD_TRAILER_BYTES = 10;

    private static final int FIRST_REDIS_ONLY_VERSION = 12;
    private static final int FIRST_VALKEY_VERSION = 80;

    /** Redis before 8, Valkey before 9, and any replica that does not reveal what it is. */
    private static final Set<RdbDialect> OLD = EnumSet.of(RdbDialect.COMMON);

    private static final Set<RdbDialect> VALKEY_9 = EnumSet.of(RdbDialect.VALKEY_9, RdbDialect.VALKEY_9_1);
    private static final Set<RdbDialect> ALL_BUT_REDIS_8 =
            EnumSet.of(RdbDialect.COMMON, RdbDialect.VALKEY_9, RdbDialect.VALKEY_9_1);
    private static final Set<RdbDialect> ALL_BUT_VALKEY_9 =
            EnumSet.of(RdbDialect.COMMON, RdbDialect.REDIS_8, RdbDialect.REDIS_8_8);

    /** @param form selects the calls that the replicas lack, by their arguments in ISO 8859-1 */
    private record Rule(Set<RdbDialect> replicas, Predicate<List<String>> form, List<String> names) {
        Rule(Set<RdbDialect> replicas, String... names) {
            this(replicas, args -> true, List.of(names));
        }
    }

    private static final List<String> RESTORE = List.of("RESTORE", "RESTORE-ASKING");
    private static final List<Rule> RULES = List.of(
            new Rule(OLD, "HPEXPIREAT", "HPERSIST"),
            new Rule(ALL_BUT_REDIS_8, "XIDMPRECORD", "XCFGSET", "XNACK"),
            new Rule(ALL_BUT_REDIS_8, UnsupportedCommands::addsWithNewOption, List.of("XADD")),
            new Rule(
                    ALL_BUT_REDIS_8,
                    args -> args.stream().skip(2).anyMatch("ACKED"::equalsIgnoreCase),
                    List.of("XTRIM")),
            new Rule(
                    ALL_BUT_REDIS_8, args -> hasPayload(args, FIRST_REDIS_ONLY_VERSION, FIRST_VALKEY_VERSION), RESTORE),
            new Rule(ALL_BUT_VALKEY_9, args -> hasPayload(args, FIRST_VALKEY_VERSION, Integer.MAX_VALUE), RESTORE),
            new Rule(
                    VALKEY_9,
                    "_FT._CREATEIFNX",
                    "_FT._ALTERIFNX",
                    "_FT._DROPINDEXIFX",
                    "_FT._ALIASADDIFNX",
                    "_FT._ALIASDELIFX",
                    "_FT.ALIASUPDATE"));

    private final List<Rule> rules;
    private final Set<String> names;

    /** Selects what the replicas with a dialect lack. */
    public UnsupportedCommands(RdbDialect dialect) {
        rules = RULES.stream().filter(rule -> rule.replicas().contains(dialect)).toList();
        names = rules.stream().flatMap(rule -> rule.names().stream()).collect(Collectors.toUnmodifiableSet());
    }

    /** Returns whether the replica lacks any form of the command with this name in upper case. */
    public boolean concerns(String name) {
        return names.contains(name);
    }

    /** Returns whether the replica lacks a call, whose first argument is the name in upper case. */
    boolean lacks(List<String> args) {
        return rules.stream()
                .anyMatch(rule ->
                        rule.names().contains(args.getFirst()) && rule.form().test(args));
    }

    /** The options end before the ID, after which the fields can have any name. */
    private static boolean addsWithNewOption(List<String> args) {
        return args.stream()
                .skip(2)
                .takeWhile(arg -> !arg.isEmpty() && !Character.isDigit(arg.charAt(0)))
                .anyMatch(arg -> arg.equalsIgnoreCase("IDMP") || arg.equalsIgnoreCase("ACKED"));
    }

    private static boolean hasPayload(List<String> args, int minVersion, int endVersion) {
        String payload = args.size() > 3 ? args.get(3) : "";
        int at = payload.length() - PAYLOAD_TRAILER_BYTES;
        int version = at < 0 ? 0 : payload.charAt(at) | payload.charAt(at + 1) << 8;
        return version >= minVersion && version < endVersion;
    }
}
