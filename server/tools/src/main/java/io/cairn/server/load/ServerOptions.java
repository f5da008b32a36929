package io.cairn.server.load;

import io.cairn.server.tool.ServerAddress;
import io.cairn.server.tool.TemporaryDirectory;
import io.cairn.server.tool.ToolException;
import java.nio.file.Path;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options that apply only with {@code --to-server}. */
final class ServerOptions {
    @Option(
            names = "--db",
            paramLabel = "N",
            description = "The database that receives all keys, which must come from one database. Default: the"
                    + " database of --uri, or else each key keeps its own")
    private @Nullable Integer db;

    @Option(
            names = "--existing",
            paramLabel = "ACTION",
            description = "What happens if the target has keys: refuse the load (default), flush the target first,"
                    + " replace the keys of the same name, or keep them")
    private Existing existing = Existing.REFUSE;

    @Option(
            names = "--whole-keys",
            description = "Confirm for --existing replace that the command files define each of their keys completely,"
                    + " and neither update nor delete keys of the target")
    private boolean hasWholeKeys;

    @Option(
            names = "--swap",
            paramLabel = "M",
            description = "Compare the key count with the files, and then swap the database of --db with this one")
    private @Nullable Integer swap;

    @Option(names = "--no-pacing", description = "Do not yield to clients, compaction and lagging replicas")
    private boolean isUnpaced;

    @Mixin
    private TemporaryDirectory temporary = new TemporaryDirectory();

    @Mixin
    private ServerAddress server = ServerAddress.withDatabase();

    /** Returns what is wrong with the combination of options, or null. */
    @Nullable
    String problem() {
        OptionalInt target = db();
        if (db != null && server.database().orElse(db) != db) {
            return "--db and --uri name different databases";
        }
        if (target.orElse(0) < 0 || swap().orElse(0) < 0) {
            return "a database number cannot be negative";
        }
        if (swap != null && target.orElse(swap) == swap) {
            return "--swap needs --db with another database, which receives the keys first";
        }
        return swap != null && !existing.startsEmpty()
                ? "--swap compares the key count with the files, so the only possible --existing is flush"
                : null;
    }

    /** A URI may spell out database 0 for a cluster. */
    boolean needsDatabases() {
        return db != null || swap != null || server.database().orElse(0) != 0;
    }

    OptionalInt db() {
        return db == null ? server.database() : OptionalInt.of(db);
    }

    OptionalInt swap() {
        return swap == null ? OptionalInt.empty() : OptionalInt.of(swap);
    }

    Existing existing() {
        return existing;
    }

    /** Whether the keys of a command file would replace existing ones, although the operator may mean to update them. */
    boolean refusesCommandFiles() {
        return existing == Existing.REPLACE && !hasWholeKeys;
    }

    boolean isPaced() {
        return !isUnpaced;
    }

    Path temporary() throws ToolException {
        return temporary.path();
    }

    ServerAddress server() {
        return server;
    }
}
