package io.cairn.server.rdb;

import io.cairn.server.tool.Console;
import io.cairn.server.tool.Examples;
import io.cairn.server.tool.ExitStatus;
import io.cairn.server.tool.Json;
import io.cairn.server.tool.JsonOption;
import io.cairn.snapshot.digest.DumpDigest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code cairn rdb digest}. */
@Command(
        name = "digest",
        description = {
            "Verifies RDB files and prints a digest of the contents of each.",
            "Files in which cairn rdb diff --strict finds no difference have the same digest. It does not cover search"
                    + " indexes. Memory use does not grow with the number of keys."
        })
@Examples("cairn rdb digest redis.rdb cairn.rdb")
final class DigestCommand implements Callable<Integer> {
    private final Console console;

    @Parameters(paramLabel = "FILE", arity = "1..*", description = "The RDB files")
    private List<Path> files = List.of();

    @Mixin
    private JsonOption json = new JsonOption();

    DigestCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() throws IOException {
        for (Path file : RdbScan.files(files, console)) {
            DumpDigest digest = DumpDigest.ofAnyServer();
            RdbScan.read(file, digest, console);
            DumpDigest.Sum sum = digest.sum();
            if (json.isSet()) {
                console.json(
                        Json.object("file", file, "keys", sum.keys(), "elements", sum.elements(), "digest", sum.hex()));
            } else {
                console.line("%s %s", file, sum);
            }
        }
        return ExitStatus.SUCCESS;
    }
}
