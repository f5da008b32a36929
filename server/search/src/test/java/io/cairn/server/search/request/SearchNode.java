package io.cairn.server.search.request;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.cairn.engine.Engine;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.entry.ByteText;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.recovery.SnapshotSource;
import io.cairn.engine.replay.CommandExecutor;
import io.cairn.engine.types.IndexDefinitions;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Flag;
import io.cairn.server.command.Reply;
import io.cairn.server.command.json.JsonCommands;
import io.cairn.server.command.search.SearchCommands;
import io.cairn.server.differential.Answers;
import io.cairn.server.differential.Families;
import io.cairn.server.search.index.Index;
import io.cairn.server.search.index.Indexes;
import io.cairn.testing.peer.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.ObjIntConsumer;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** The fixture for the rules of search: an empty engine with its indexes, and commands that are written as lines. */
abstract class SearchNode {
    private static final Pattern WORD = Pattern.compile("`([^`]*)`|[^ ]+");

    private final Map<String, Command> commands = new HashMap<>();
    private Engine engine;
    private Indexes indexes;
    private Queries queries;
    private CommittableBatch batch;

    @BeforeEach
    void open(@TempDir Path directory) throws IOException {
        CommandExecutor executor = new Replay();
        engine = Engine.open(EngineOptions.defaults(directory).inMemory(true), executor, SnapshotSource.NONE);
        indexes = new Indexes(engine, executor, directory.resolve("search"));
        queries = new Queries(indexes, engine.context(), () -> Await.PATIENCE_MILLIS, () -> 1);
        indexes.start(queries::expireCursors);
        engine.context()
                .indexes()
                .onDefinitions(() ->
                        indexes.define(IndexDefinitions.all(engine.keyspace().store())));
        Stream.of(
                        Families.commands(),
                        JsonCommands.commands(),
                        new SearchCommands(() -> queries, () -> true).commands())
                .flatMap(List::stream)
                .forEach(command -> commands.put(command.name(), command));
        batch = new CommittableBatch(engine.context(), true);
    }

    @AfterEach
    void close() throws IOException {
        queries.close();
        indexes.close();
        engine.close();
    }

    /** Runs a line. A word with spaces is in backticks, and each {@code ?} stands for the next value. */
    Object call(String line, Object... values) {
        Iterator<Object> next = List.of(values).iterator();
        byte[][] args = WORD.matcher(line)
                .results()
                .map(word -> word.group().equals("?")
                        ? next.next().toString()
                        : Objects.requireNonNullElse(word.group(1), word.group()))
                .map(ByteText::bytes)
                .toArray(byte[][]::new);
        Object[] reply = new Object[1];
        batch.exclusively(() -> reply[0] = run(args));
        return reply[0];
    }

    private Command command(byte[][] args) {
        return commands.get(ByteText.of(args[0]).toLowerCase(Locale.ROOT));
    }

    private Object run(byte[][] args) {
        CommittableBatch.Mark mark = batch.mark();
        batch.needs().grantHeap(batch.settings().maxHeapBytes());
        batch.beginUnit(command(args).is(Flag.WRITE));
        try {
            Call call = new Call(batch, 0, args, null);
            Reply reply = command(args).handler().run(call);
            call.finish();
            return Answers.of(reply);
        } catch (CommandException e) {
            batch.rollback(mark);
            return "-" + e.reply();
        } finally {
            batch.endUnit();
        }
    }

    /** Returns a reply as text in which bulk strings have no mark. */
    String text(String line, Object... values) {
        return call(line, values).toString().replaceAll("(?<=^|\\[|, )\\$", "");
    }

    void succeed(String line, Object... values) {
        String reply = text(line, values);
        assertFalse(reply.startsWith("-"), reply);
    }

    /** Creates an index, and waits for its build. */
    void create(String definition) throws IOException {
        succeed("FT.CREATE " + definition);
        awaitFiles();
    }

    /** Waits until all indexes have all documents in their files. */
    void awaitFiles() throws IOException {
        Await.await(
                "the indexer",
                () -> indexes.all().stream()
                        .allMatch(index -> index.state() == Index.State.READY && index.pendingKeys() == 0));
    }

    /** Returns a value of FT.INFO. */
    Object info(String index, String name) {
        List<?> fields = (List<?>) call("FT.INFO " + index);
        return fields.get(fields.indexOf("+" + name) + 1);
    }

    /** Returns the keys of a search in their order. */
    List<String> keys(String arguments, Object... values) {
        Object reply = call("FT.SEARCH " + arguments + " NOCONTENT LIMIT 0 10000", values);
        List<?> found = assertInstanceOf(List.class, reply, reply::toString);
        assertEquals(found.size() - 1L, found.get(0), arguments);
        return found.stream().skip(1).map(key -> key.toString().substring(1)).toList();
    }

    /** Runs the assertions once in the transaction of the writes, and once when those are in the files. */
    void check(Runnable writes, Runnable assertions) throws IOException {
        batch.exclusively(() -> {
            writes.run();
            assertions.run();
        });
        awaitFiles();
        assertions.run();
    }

    void check(String writes, Runnable assertions) throws IOException {
        check(() -> writes.lines().forEach(this::succeed), assertions);
    }

    /** Checks lines of the form {@code input # output}. */
    static void assertTable(UnaryOperator<String> function, String table) {
        assertAll(table.lines()
                .map(line -> line.split(" #(?= |$)", 2))
                .map(parts -> () ->
                        assertEquals(parts[1].strip(), function.apply(parts[0]).strip(), parts[0])));
    }

    void assertReplies(String prefix, String table) {
        assertTable(rest -> text(prefix + " " + rest), table);
    }

    /** Finds the keys of logged commands. The directory is new, so none is replayed. */
    private final class Replay implements CommandExecutor {
        @Override
        public void execute(CommandBatch unused, int db, byte[][] args) {
            throw new AssertionError("a command was replayed");
        }

        @Override
        public boolean isExclusive(byte[][] args) {
            return false;
        }

        @Override
        public void keys(int db, byte[][] args, ObjIntConsumer<byte[]> each) {
            if (command(args) != null) {
                command(args).eachKey(db, args, each);
            }
        }
    }
}
