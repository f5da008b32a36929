package io.cairn.server.rdb;

import io.cairn.server.tool.Console;
import io.cairn.server.tool.Examples;
import io.cairn.server.tool.ExitStatus;
import io.cairn.server.tool.Json;
import io.cairn.server.tool.JsonOption;
import io.cairn.server.tool.ToolException;
import io.cairn.snapshot.digest.Difference;
import io.cairn.snapshot.digest.DumpDiff;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code cairn rdb diff}. Its exit statuses are those of diff(1). */
@Command(
        name = "diff",
        description = {
            "Lists the keys that differ between two RDB files.",
            "Types, values, the expiry of keys and hash fields, stream groups and producers, and function libraries are"
                    + " compared; encoding and order are not. This needs about 300 bytes of"
                    + " heap per key. For larger files, use cairn rdb digest."
        },
        exitCodeOnExecutionException = 2,
        exitCodeList = {"0:The files have the same contents", "1:They differ"})
@Examples({"cairn rdb diff redis.rdb cairn.rdb", "cairn rdb diff --limit 10 --json redis.rdb cairn.rdb"})
final class DiffCommand implements Callable<Integer> {
    private static final int DIFFERENT = 1;

    private final Console console;

    @Parameters(index = "0", paramLabel = "LEFT", description = "An RDB file")
    private Path left = Path.of("");

    @Parameters(index = "1", paramLabel = "RIGHT", description = "The file to compare it with")
    private Path right = Path.of("");

    @Option(names = "--limit", paramLabel = "COUNT", description = "The maximum number of keys to list. Default: 100")
    private long limit = 100;

    @Mixin
    private JsonOption json = new JsonOption();

    DiffCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() throws IOException {
        if (limit < 0) {
            throw new ToolException("--limit is negative", "give 0 or more");
        }
        DumpDiff diff = new DumpDiff();
        RdbScan.read(left, diff.left(), console);
        RdbScan.read(right, diff.right(), console);
        long count = diff.differences().count();
        List<Difference> listed = diff.differences().limit(limit).toList();
        if (json.isSet()) {
            console.json(Json.object("different_keys", count, "differences", listed));
        } else {
            listed.forEach(difference -> console.line(difference.toString()));
            if (count > listed.size()) {
                console.say(listed.size() + " of " + count + " different keys are listed; raise --limit to see more");
            }
        }
        return count == 0 ? ExitStatus.SUCCESS : DIFFERENT;
    }
}
