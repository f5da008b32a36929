package io.cairn.server.search.request;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.Engine;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.entry.ByteText;
import io.cairn.engine.entry.IndexDefinition;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.replay.CommandExecutor;
import io.cairn.engine.types.IndexDefinitions;
import io.cairn.server.command.json.JsonCommands;
import io.cairn.server.command.search.SearchCommands;
import io.cairn.server.differential.Node;
import io.cairn.server.search.index.Indexes;
import io.cairn.testing.peer.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.function.ObjIntConsumer;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** The fixture for the rules of search: an empty engine with its indexes, and commands that are written as lines. */
abstract class SearchNode {
    private static final Pattern WORD = Pattern.compile("`([^`]*)`|[^ ]+");

    private Engine engine;
    private Indexes indexes;
    private Queries queries;
    private Node node;

    @BeforeEach
    void open(@TempDir Path directory) throws IOException {
        CommandExecutor executor = new NoReplay();
        engine = Engine.open(EngineOptions.defaults(directory).inMemory(true), executor);
        indexes = new Indexes(engine, executor, directory.resolve("search"));
        queries = new Queries(indexes, engine.context(), () -> Await.PATIENCE_MILLIS, () -> 1);
        indexes.start(queries::expireCursors);
        engine.context()
                .indexes()
                .onDefinitions(() ->
                        indexes.define(IndexDefinitions.all(engine.keyspace().store())));
        node = new Node(engine.context(), new Random(1))
                .with(JsonCommands.commands())
                .with(new SearchCommands(() -> queries, () -> true).commands());
    }

    @AfterEach
    void close() throws IOException {
        node.close();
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
        CommittableBatch batch = node.batch();
        batch.needs().grantHeap(batch.settings().maxHeapBytes());
        batch.exclusively(() -> reply[0] = node.call(args)); // With both, no command has to be retried.
        return reply[0];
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

    /** Stores a definition without the checks for clients, as a replay does. */
    void replay(String name, String arguments) {
        node.batch().exclusively(() -> {
            IndexDefinitions.put(node.batch(), new IndexDefinition(name, List.of(arguments.split(" ")), List.of()));
            node.commit();
        });
    }

    /** Waits until all indexes have all documents in their files. */
    void awaitFiles() throws IOException {
        engine.context().scheduler().awaitIdle("search-indexer");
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

    /** Runs the assertions once while the written keys are pending, and once when they are in the files. */
    void check(Runnable writes, Runnable assertions) throws IOException {
        node.batch().exclusively(() -> {
            writes.run();
            node.commit();
            assertTrue(indexes.all().stream().anyMatch(index -> index.pendingKeys() > 0));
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

    /** The directory is new, so nothing reads the WAL. */
    private static final class NoReplay implements CommandExecutor {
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
            throw new AssertionError("an index has read the WAL");
        }
    }
}
