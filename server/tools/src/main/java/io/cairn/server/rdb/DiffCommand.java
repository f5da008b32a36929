package io.cairn.server.rdb;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.FilteringSink;
import io.cairn.engine.entry.IndexDefinition;
import io.cairn.platform.time.Clock;
import io.cairn.server.persistence.Preference;
import io.cairn.server.tool.Console;
import io.cairn.server.tool.Examples;
import io.cairn.server.tool.ExitStatus;
import io.cairn.server.tool.Json;
import io.cairn.server.tool.JsonOption;
import io.cairn.server.tool.TemporaryDirectory;
import io.cairn.server.tool.ToolException;
import io.cairn.snapshot.digest.Difference;
import io.cairn.snapshot.digest.KeyCopies;
import io.cairn.snapshot.digest.KeyCopies.Copy;
import io.cairn.snapshot.digest.KeyDigest;
import io.cairn.snapshot.digest.KeyDigests;
import io.cairn.snapshot.rdb.SearchDefinitions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code cairn rdb diff}. Its exit statuses are those of diff(1). */
@Command(
        name = "diff",
        description = {
            "Lists the keys that differ between two RDB files, or between the files of several shards and one file.",
            "Types, values, the expiry of keys and hash fields, stream groups and producers, function libraries and search"
                    + " indexes are compared; encoding and order are not. The files may be larger than memory and compressed"
                    + " with gzip. A temporary file needs about 60 bytes and the name for each key of each file.",
            "Differences that a correct migration can leave are only counted, unless --strict is given: the state of stream"
                    + " groups that Redis and Valkey do not replicate, and search indexes if one side has none."
        },
        footer = {
            "",
            "These differences are only counted (explained_differences in JSON):",
            "- entries-read of a stream group, which Redis 7.0 does not replicate.",
            "- Consumers without pending entries. Redis and Valkey do not always replicate a consumer that"
                    + " has received nothing.",
            "- Delivery times and counts of pending entries. Redis and Valkey do not always replicate a"
                    + " repeated read.",
            "- Search indexes, if one side has none. Redis gets them only with rdb-search-indexes yes."
        },
        exitCodeOnExecutionException = 2,
        exitCodeList = {"0:The files have the same contents", "1:They differ"})
@Examples({
    "cairn rdb diff redis.rdb cairn.rdb",
    "cairn rdb diff --limit 10 --json redis.rdb cairn.rdb",
    "cairn rdb diff --skip-expired shard-1.rdb shard-2.rdb shard-3.rdb cairn.rdb"
})
final class DiffCommand implements Callable<Integer> {
    private static final int DIFFERENT = 1;

    private final Console console;
    private final Clock clock;
    private final List<Difference> listed = new ArrayList<>();
    private long count;
    private long explainedStreams;
    private long explainedIndexes;

    /** The sides that have a search index: 0 for the left, and 1 for the right. */
    private final BitSet sidesWithIndexes = new BitSet();

    @Parameters(
            paramLabel = "FILE",
            arity = "2..*",
            description =
                    "RDB files, or directories of them. The last one is the right side, and all others together are the left side")
    private List<Path> arguments = List.of();

    @Option(names = "--limit", paramLabel = "COUNT", description = "The maximum number of keys to list. Default: 100")
    private long limit = 100;

    @Option(
            names = "--skip-expired",
            description = "Treat keys, hash fields and idempotent message IDs that have expired by now as absent")
    private boolean skipsExpired;

    @Option(names = "--strict", description = "Also list the differences that a correct migration can leave")
    private boolean isStrict;

    @Option(
            names = "--prefer",
            paramLabel = "WHICH",
            description =
                    "Take a key, library or index that differs within one side from the first or the last file that has it")
    private Preference preference = Preference.NONE;

    @Mixin
    private TemporaryDirectory temporary = new TemporaryDirectory();

    @Mixin
    private JsonOption json = new JsonOption();

    DiffCommand(Console console, Clock clock) {
        this.clock = clock;
        this.console = console;
    }

    @Override
    public Integer call() throws IOException {
        if (limit < 0) {
            throw new ToolException("--limit is negative", "give 0 or more");
        }
        int last = arguments.size() - 1;
        List<Path> files = new ArrayList<>(RdbScan.files(arguments.subList(0, last), console));
        int leftFiles = files.size();
        files.addAll(RdbScan.files(arguments.subList(last, last + 1), console));
        long nowMillis = skipsExpired ? clock.wallMillis() : -1;
        try (KeyCopies keys = new KeyCopies(files, temporary.path())) {
            for (int i = 0; i < files.size(); i++) {
                RdbScan.read(
                        files.get(i),
                        normalizingIndexes(keys.sink(i, () -> 0, nowMillis), i < leftFiles ? 0 : 1),
                        console);
            }
            keys.forEach((db, name, copies) -> {
                int left = 0;
                while (left < copies.size() && copies.get(left).file() < leftFiles) {
                    left++;
                }
                Difference difference = compare(
                        keys,
                        db,
                        name,
                        List.of(copies.subList(0, left), copies.subList(left, copies.size())),
                        nowMillis);
                if (difference != null && count++ < limit) {
                    listed.add(difference);
                }
            });
        }
        print();
        return count == 0 ? ExitStatus.SUCCESS : DIFFERENT;
    }

    private EntrySink normalizingIndexes(EntrySink sink, int side) {
        return new FilteringSink(sink) {
            @Override
            public void index(IndexDefinition index) throws IOException {
                sidesWithIndexes.set(side);
                super.index(SearchDefinitions.normalized(index));
            }
        };
    }

    /** Returns the difference to list, if there is one. */
    private @Nullable Difference compare(KeyCopies keys, int db, byte[] name, List<List<Copy>> sides, long nowMillis) {
        List<List<Copy>> live =
                sides.stream().map(side -> Preference.live(side, nowMillis)).toList();
        for (List<Copy> side : live) {
            Copy differing = preference == Preference.NONE ? Preference.differing(side) : null;
            if (differing != null) {
                return keys.conflict(db, name, side.get(0), differing);
            }
        }
        if (db == KeyDigests.INDEXES && sidesWithIndexes.cardinality() == 1 && !isStrict) {
            explainedIndexes++;
            return null;
        }
        KeyDigest left = digest(live.get(0));
        KeyDigest right = digest(live.get(1));
        if (!Objects.equals(left, right)) {
            return Difference.of(db, name, "left", left, "right", right);
        }
        return left == null
                ? null
                : compareGroups(db, name, preference.choose(live.get(0)), preference.choose(live.get(1)));
    }

    private @Nullable Difference compareGroups(int db, byte[] name, Copy left, Copy right) {
        if (left.matches(right)) {
            return null;
        }
        if (isStrict) {
            return Difference.of(db, name, left.groups().difference(right.groups()));
        }
        explainedStreams++;
        return null;
    }

    private @Nullable KeyDigest digest(List<Copy> side) {
        return side.isEmpty() ? null : preference.choose(side).digest();
    }

    private void print() {
        if (json.isSet()) {
            console.json(Json.object(
                    "different_keys",
                    count,
                    "differences",
                    listed,
                    "explained_differences",
                    explainedStreams + explainedIndexes));
        } else {
            listed.forEach(difference -> console.line(difference.toString()));
            if (count > listed.size()) {
                console.say(listed.size() + " of " + count + " different keys are listed; raise --limit to see more");
            }
        }
        if (explainedStreams > 0) {
            console.say(explainedStreams + " streams differ only in state of their groups that Redis and Valkey do not"
                    + " always replicate; --strict lists them");
        }
        if (explainedIndexes > 0) {
            console.say(explainedIndexes + " search indexes were not compared, because the "
                    + (sidesWithIndexes.get(0) ? "right" : "left")
                    + " side has none; Redis gets them only with rdb-search-indexes yes, and --strict lists them");
        }
    }
}
