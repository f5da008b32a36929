package io.cairn.server.migrate;

import io.cairn.engine.entry.ValueType;
import io.cairn.platform.text.Units;
import io.cairn.platform.threads.Threads;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.EngineSettings;
import io.cairn.server.execution.Worker;
import io.cairn.server.rdb.report.Report;
import io.cairn.server.rdb.report.Survey;
import io.cairn.server.tool.Console;
import io.cairn.server.tool.InfoFields;
import io.cairn.server.tool.ProgressLine;
import io.cairn.server.tool.RefusedException;
import io.cairn.server.tool.ServerSession;
import io.cairn.snapshot.rdb.RdbDialect;
import io.cairn.snapshot.rdb.RdbException;
import io.cairn.snapshot.rdb.RdbReadOptions;
import io.cairn.snapshot.rdb.RdbReader;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Checks that the targets support the modules and types that the source uses, and have space for its data. */
final class ContentChecks {
    /** Part of every Redis 8 or Valkey 9.1. Their use shows in the commands and types. */
    private static final Set<String> BUILT_IN_MODULES = Set.of("lua", "vectorset");

    private static final Map<String, String> COMMAND_OF_TYPE =
            Map.of(ValueType.JSON.typeName(), "json.set", ValueType.BLOOM.typeName(), "bf.add");

    private final Move move;
    private final Participant source;
    private final Participant successor;
    private final Findings findings;

    ContentChecks(Move move, Findings findings) {
        this.move = move;
        this.source = move.source();
        this.successor = move.successor();
        this.findings = findings;
    }

    /** Runs the checks that need no snapshot. */
    void run() throws IOException {
        for (Participant target : move.targets()) {
            checkCopySize(target);
        }
        if (!source.isCairn()) {
            checkModules();
        } else if (!successor.isCairn()) {
            checkWayBack();
        }
        String missing = missingFeatures(source.info("server"));
        if (!missing.isEmpty()) {
            findings.warning("Cairn lacks " + missing, "do not use them, because replication stops at such a write");
        }
        if (source.directive("bitmap-default-roaring").equals("yes")) {
            findings.problem(source + " creates Roaring bitmaps, which Cairn lacks", "set bitmap-default-roaring no");
        }
    }

    /** Names what a recent release has and Cairn leaves out, or returns an empty string. */
    static String missingFeatures(InfoFields server) {
        if (isAtLeast(server.text("valkey_version"), 9, 2)) {
            return "these features of Valkey 9.2: path hashes (the PH* commands) and ACL roles";
        }
        return isAtLeast(server.text("redis_version"), 8, 12)
                ? "these features of Redis 8.12: Roaring bitmaps (BITCONVERT, BITROAROP), sets with expiring members"
                        + " (SADDEX, the SEXPIRE family), GCRA keys, ZMOVE, BZMOVE, ZMOVEMEMBER, BLESS, and the creation of deep JSON paths"
                : "";
    }

    private static boolean isAtLeast(String version, int major, int minor) {
        Matcher parts = Pattern.compile("([0-9]{1,4})\\.([0-9]{1,4})").matcher(version);
        return parts.lookingAt()
                && Arrays.compare(
                                new int[] {Integer.parseInt(parts.group(1)), Integer.parseInt(parts.group(2))},
                                new int[] {major, minor})
                        >= 0;
    }

    private void checkModules() throws IOException {
        Set<String> missing = modules(source);
        missing.removeAll(modules(successor));
        missing.removeAll(BUILT_IN_MODULES);
        if (!missing.isEmpty()) {
            findings.warning(
                    successor + " lacks modules of the source: " + String.join(", ", missing),
                    "check that the applications do not need them");
        }
    }

    private static Set<String> modules(Participant server) throws IOException {
        Set<String> names = new TreeSet<>();
        for (Object module : server.list("MODULE", "LIST")) {
            if (module instanceof List<?> fields && fields.size() > 1) {
                names.add(Participant.text(fields.get(1)));
            }
        }
        return names;
    }

    /** Finds the content that a snapshot for Redis or Valkey would silently omit. */
    private void checkWayBack() throws IOException {
        String skipped = move.skippedWrites();
        if (skipped != null) {
            findings.problem(skipped, Move.RESYNCHRONIZE);
        }
        InfoFields keyspace = source.info("keyspace");
        boolean hasExpiringFields = keyspace.values().keySet().stream()
                .anyMatch(db -> keyspace.parts(db).number("subexpiry") > 0);
        if (hasExpiringFields && !successor.hasCommand("hsetex")) {
            findings.problem(successor + " would lose the expiry of hash fields", "use Redis 8 or Valkey 9");
        }
        if (source.info("search").number("search_number_of_indexes") > 0) {
            if (!successor.hasCommand("ft.create")) {
                findings.problem(successor + " has no search module", "load it, or drop the indexes");
            } else if (!source.directive("rdb-search-indexes").equals("yes")) {
                findings.warning("snapshots of " + source + " omit the search indexes", "set rdb-search-indexes yes");
                findings.fixes().set(source, "rdb-search-indexes", "yes");
            }
        }
    }

    /** Reads a snapshot of the source for its types and its size. */
    void scan(Console console) throws IOException {
        Report report;
        try {
            report = Threads.call("scan", Worker.STACK_BYTES, () -> read(console));
        } catch (RefusedException e) {
            findings.problem(
                    source + " refuses to send a snapshot (" + e.error() + ")",
                    "grant +sync and +replconf, or give --no-scan");
            return;
        } catch (RdbException e) {
            findings.problem(
                    "Cairn cannot load the snapshot of " + source + ": " + e.getMessage(),
                    "see \"Supported versions\" in docs/start/migration.md");
            return;
        }
        console.line("%s has %,d keys with %s", source, report.keys(), Units.size(report.bytes()));
        report.notes().forEach(findings::note);
        checkTypes(report);
        for (Participant target : move.targets()) {
            checkSpace(target, report);
        }
    }

    private Report read(Console console) throws IOException {
        Survey survey = new Survey(
                new EngineSettings(new Configuration()).options(), successor.number("wal-retention-bytes"), ":", 1, 1);
        move.close(); // idle connections could time out
        ProgressLine progress = new ProgressLine(
                console.messages(), () -> String.format(Locale.ROOT, "%,d keys  checking %s", survey.keys(), source));
        try (progress;
                ServerSession session = source.address().connect()) {
            RdbReadOptions options =
                    RdbReadOptions.DEFAULT.withDatabases(Integer.MAX_VALUE).withSkipUnsupported(true);
            RoundedDocuments rounded = new RoundedDocuments(survey.sink());
            new RdbReader(session.snapshot(), options).read(rounded, survey);
            rounded.report(findings);
        }
        return survey.finish(List.of(source.toString()));
    }

    private void checkTypes(Report report) throws IOException {
        boolean skips = successor.directive("skip-unsupported-keys").equals("yes");
        for (Report.Unloadable keys : report.unloadable()) {
            String cause = String.format(
                    Locale.ROOT,
                    "Cairn cannot load the keys with %s (%,d, such as %s in database %d)",
                    keys.reason(),
                    keys.keys(),
                    keys.exampleKey(),
                    keys.exampleDb());
            if (skips && keys.remedy().contains("skip-unsupported-keys")) {
                findings.warning(
                        cause,
                        "they are skipped, and the source loses them too in its next full resync, so keep an RDB file");
            } else {
                findings.problem(cause, keys.remedy());
            }
        }
        for (Report.Type type : report.types()) {
            if (type.type().equals(ValueType.STREAM.typeName()) && needsOtherStreamEncoding()) {
                findings.warning(
                        successor + " cannot load a stream value of exactly 16,378 bytes from a snapshot of " + source,
                        "set dump-format redis-8.8 there; see docs/operate/replication.md");
            }
            String command = COMMAND_OF_TYPE.get(type.type());
            if (command != null && !successor.hasCommand(command)) {
                findings.problem(
                        successor + " cannot load the type " + type.type(), "load its module, or delete these keys");
            }
        }
    }

    /** Redis does not announce its release to its primary. */
    private boolean needsOtherStreamEncoding() throws IOException {
        return !successor.isCairn()
                && RdbDialect.hasShortBackLength(
                        "redis", successor.info("server").text("redis_version"))
                && !source.directive("dump-format").equals("redis-8.8");
    }

    /** A replica shows the real size of the data, and ignores its limit until it is promoted. */
    private void checkCopySize(Participant target) throws IOException {
        InfoFields info = target.info("default");
        boolean isOnDisk = info.text("engine").equals("rocksdb");
        if (info.isReplica()) {
            checkLimit(
                    target,
                    isOnDisk,
                    isOnDisk
                            ? info.number("used_disk_dataset")
                            : info.number("used_memory") - info.number("mem_not_counted_for_evict"));
        }
    }

    private void checkLimit(Participant target, boolean isOnDisk, long dataBytes) throws IOException {
        String limit = isOnDisk ? "maxdisk" : "maxmemory";
        if (target.number(limit) > 0 && target.number(limit) < dataBytes) {
            findings.problem(
                    "the data needs at least " + Units.size(dataBytes) + ", so " + target
                            + " would evict keys or refuse writes",
                    "raise its " + limit);
        }
    }

    private void checkSpace(Participant target, Report report) throws IOException {
        InfoFields info = target.info("default");
        boolean isOnDisk = info.text("engine").equals("rocksdb");
        long dataBytes = isOnDisk ? report.estimate().diskBytes() : report.bytes();
        checkLimit(target, isOnDisk, dataBytes);
        if (!isOnDisk && info.number("total_system_memory") > 0 && info.number("total_system_memory") < dataBytes) {
            findings.problem("the data exceeds the memory of " + target, "use a larger machine");
        }
        if (!isOnDisk || info.number("disk_free_bytes") < 0 || !target.state().isPrimary()) {
            return; // a replica already has some of the data, and reports a lack of space itself
        }
        long usable = Math.max(0, info.number("disk_free_bytes") - info.number("disk_least_bytes"));
        // The uncompressed files of a full resync exist until they are compacted.
        long peakBytes = dataBytes + report.bytes() + report.estimate().searchIndexBytes();
        long advised = report.estimate().diskToProvideBytes();
        String free = target + " has " + Units.size(usable) + " of usable disk space";
        if (usable < peakBytes) {
            findings.problem(free + ", which is too little for the full resync", "provide " + Units.size(advised));
        } else if (info.number("disk_free_bytes") < advised) {
            findings.warning(free, "provide " + Units.size(advised) + " for compactions and the WAL");
        }
    }
}
