package io.cairn.server.migrate;

import io.cairn.server.tool.InfoFields;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Checks that the targets have the commands that the source uses, under the same names.
 *
 * <p>Redis and Valkey replicate a renamed command under its new name, and Cairn under the original one. No server reveals
 * the new name: it lists the command under the original one, which COMMAND INFO then does not find.
 */
final class CommandChecks {
    private static final String GUIDE = "see \"Renamed commands\" in docs/start/migration.md";

    /** Every supported release has these, which are often disabled. Redis does not list a disabled command. */
    private static final List<String> OFTEN_DISABLED = List.of(
            "bgrewriteaof bgsave debug del eval evalsha failover flushall flushdb function keys migrate module monitor rename save script shutdown slaveof sort swapdb"
                    .split(" "));

    /** The flags of a server's commands by their original names, and which of these names it accepts. */
    private record Commands(Map<String, List<String>> flags, Set<String> accepted) {
        static Commands of(Participant server) throws IOException {
            Map<String, List<String>> flags = parse(server.list("COMMAND"));
            String[] query = Stream.concat(Stream.of("COMMAND", "INFO"), flags.keySet().stream())
                    .toArray(String[]::new);
            return new Commands(flags, parse(server.list(query)).keySet());
        }

        private static Map<String, List<String>> parse(List<Object> reply) {
            Map<String, List<String>> parsed = new TreeMap<>();
            for (Object element : reply) {
                if (element instanceof List<?> entry && entry.size() > 2 && entry.get(2) instanceof List<?> words) {
                    parsed.put(
                            Participant.text(entry.get(0)).toLowerCase(Locale.ROOT),
                            words.stream().map(Participant::text).toList());
                }
            }
            return parsed;
        }

        boolean has(String name, String flag) {
            return flags.getOrDefault(name, List.of()).contains(flag);
        }

        boolean isRenamed(String name) {
            return flags.containsKey(name) && !accepted.contains(name);
        }
    }

    private final Move move;
    private final Participant source;
    private final Findings findings;

    CommandChecks(Move move, Findings findings) {
        this.move = move;
        this.source = move.source();
        this.findings = findings;
    }

    void run() throws IOException {
        Commands ofSource = Commands.of(source);
        Set<String> executed = executed();
        for (Participant target : move.targets()) {
            Commands ofTarget = Commands.of(target);
            checkMissing(target, ofSource, ofTarget, executed);
            checkRenamed(target, ofSource, ofTarget, executed);
        }
    }

    private Set<String> executed() throws IOException {
        InfoFields statistics = source.info("commandstats");
        return statistics.values().keySet().stream()
                .filter(field -> statistics.parts(field).number("calls") > 0)
                .map(field -> field.replaceAll("^cmdstat_|\\|.*", "").toLowerCase(Locale.ROOT))
                .collect(Collectors.toSet());
    }

    private void checkMissing(Participant target, Commands ofSource, Commands ofTarget, Set<String> executed) {
        List<String> missing = executed.stream()
                .filter(name -> !ofTarget.accepted.contains(name) && !ofSource.has(name, "admin"))
                .filter(name -> !(ofSource.isRenamed(name) && ofTarget.isRenamed(name)))
                .toList();
        names(missing, name -> ofSource.has(name, "write"))
                .ifPresent(names -> findings.problem(
                        target + " lacks write commands that the source has executed: " + names,
                        "stop using them, and run CONFIG RESETSTAT on the source"));
        names(missing, name -> !ofSource.has(name, "write"))
                .ifPresent(names -> findings.warning(
                        target + " lacks commands that the source has executed: " + names,
                        "check that the applications do not need them"));
    }

    private void checkRenamed(Participant target, Commands ofSource, Commands ofTarget, Set<String> executed)
            throws IOException {
        names(
                        ofTarget.accepted,
                        name -> ofSource.isRenamed(name)
                                || (OFTEN_DISABLED.contains(name) && !ofSource.accepted.contains(name)))
                .ifPresent(names -> findings.warning(
                        source + " has renamed or disabled commands that " + target + " has not: " + names,
                        "give it the same rename-command lines"));

        boolean sendsNewNames = !source.isCairn();
        boolean takesOriginalNames = target.isCairn();
        List<String> writes = ofSource.flags.keySet().stream()
                .filter(name -> ofSource.has(name, "write"))
                .toList();
        Predicate<String> isUnknown = name -> sendsNewNames
                ? ofSource.isRenamed(name) && ofTarget.accepted.contains(name)
                : !takesOriginalNames && ofTarget.isRenamed(name);
        names(writes, isUnknown.and(executed::contains))
                .ifPresent(names -> findings.problem(
                        target + " does not know the names under which the source replicates these commands: " + names,
                        GUIDE));

        if (sendsNewNames || !takesOriginalNames) {
            Participant redis = sendsNewNames ? source : target;
            Commands ofRedis = sendsNewNames ? ofSource : ofTarget;
            names(writes, ofRedis::isRenamed)
                    .ifPresent(names -> findings.warning(
                            "as a replica of Cairn, " + redis + " skips the write commands that it has renamed: "
                                    + names,
                            GUIDE));
        }
    }

    /** Lists the commands that pass a test, if there are any. */
    private static Optional<String> names(Collection<String> commands, Predicate<String> test) {
        return commands.stream()
                .filter(test)
                .map(name -> name.toUpperCase(Locale.ROOT))
                .sorted()
                .reduce((list, name) -> list + ", " + name);
    }
}
