package io.cairn.server.search.request;

import io.cairn.engine.entry.ByteText;
import io.cairn.engine.entry.IndexDefinition;
import io.cairn.engine.entry.IndexSchema;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.platform.heap.HeapBudget;
import io.cairn.platform.heap.HeapLimit;
import io.cairn.server.command.Call;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Numbers;
import io.cairn.server.command.Reply;
import io.cairn.server.command.search.SearchEngine;
import io.cairn.server.search.aggregate.Aggregation;
import io.cairn.server.search.aggregate.Plan;
import io.cairn.server.search.index.Index;
import io.cairn.server.search.index.Indexes;
import io.cairn.server.search.query.Arguments;
import io.cairn.server.search.query.CommonOptions;
import io.cairn.server.search.query.QueryParser;
import io.cairn.server.search.schema.Field;
import io.cairn.server.search.schema.Schema;
import io.cairn.server.search.view.Contents;
import io.cairn.server.search.view.Heap;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Answers the FT commands from the indexes of a node.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Queries implements SearchEngine, AutoCloseable {
    /** FT.INFO waits for a build only this long, so that it can report the progress. */
    private static final long INFO_WAIT_MILLIS = 1000;

    /** With no more keys than this, FT.INFO waits like a query, because frameworks count right after FT.CREATE. */
    private static final long FEW_KEYS = 10_000;

    /** The heap of a parsed query or expression, per byte of its text. */
    private static final int SYNTAX_FACTOR = 40;

    private final Indexes indexes;
    private final LongSupplier timeoutMillis;
    private final IntSupplier defaultDialect;
    private final Cursors cursors;
    private final Deletions deletions = new Deletions();

    /** Creates the engine. The suppliers give the current values of the directives. */
    public Queries(Indexes indexes, EngineContext context, LongSupplier timeoutMillis, IntSupplier defaultDialect) {
        this.indexes = indexes;
        this.timeoutMillis = timeoutMillis;
        this.defaultDialect = defaultDialect;
        this.cursors = new Cursors(context.clock(), HeapBudget.PROCESS.open(HeapLimit.SEARCH_CURSORS));
    }

    @Override
    public void check(IndexDefinition index) {
        new Schema(index); // the constructor validates it
    }

    @Override
    public void requireNothingToSkip(Call call, @Nullable IndexDefinition former, IndexDefinition index) {
        InitialScan.requireNoEffect(call, former == null ? null : new Schema(former), new Schema(index));
    }

    @Override
    public Reply search(Call call, IndexDefinition index) {
        return answer(call, index, views -> search(call, views));
    }

    private Reply answer(Call call, IndexDefinition index, Function<Views, Reply> query) {
        return new Views(call, indexes, index).answer(timeoutMillis.getAsLong(), query);
    }

    private Reply search(Call call, Views views) {
        SearchRequest request = new SearchRequest(views.schema(), call.args(), options(call, views));
        return query(views, request.options, (view, keys) -> new Search(request, view, keys).run());
    }

    private CommonOptions options(Call call, Views views) {
        call.batch().needs().requireHeap(parsedBytes(call));
        return new CommonOptions(views.schema(), defaultDialect.getAsInt(), timeoutMillis.getAsLong());
    }

    /** Estimates the heap of a parsed command, whose query and JSON paths become syntax trees. */
    private static long parsedBytes(Call call) {
        long bytes = 2 * Call.heapBytes(call.args());
        for (int i = 2; i < call.args().length; i++) {
            byte[] arg = call.arg(i);
            boolean isPath = arg.length > 1 && (arg[0] == '$' || (arg[0] == '@' && arg[1] == '$'));
            bytes += i == 2 || isPath ? (long) SYNTAX_FACTOR * Math.min(arg.length, QueryParser.MAX_BYTES) : 0;
        }
        return bytes;
    }

    private Reply query(Views views, CommonOptions options, Views.Work work) {
        Reply reply = views.require(timeoutMillis.getAsLong(), options.timeoutMillis(), work);
        Index index = views.index();
        if (index != null) {
            index.uses().increment();
        }
        return reply;
    }

    @Override
    public Reply aggregate(Call call, IndexDefinition index) {
        return answer(call, index, views -> aggregate(call, index, views));
    }

    private Reply aggregate(Call call, IndexDefinition index, Views views) {
        Plan plan = new Plan(views.schema(), call.args(), options(call, views));
        return query(views, plan.options(), (view, keys) -> {
            if (plan.hasCursor()) {
                requireNoRetry(call);
            }
            Aggregation aggregation = new Aggregation(plan, view, keys);
            Reply rows = rows(call, aggregation.read(keys, plan.hasCursor() ? plan.rowsPerRead() : Integer.MAX_VALUE));
            if (!plan.hasCursor()) {
                return rows;
            }
            return Reply.array(List.of(
                    rows, Reply.integer(aggregation.hasEnded() ? 0 : openCursor(call, index, views, aggregation))));
        });
    }

    /** A transaction is rolled back and retried as a whole, which would not restore a cursor. */
    private static void requireNoRetry(Call call) {
        if (call.batch().isolation().isActive()) {
            call.batch().needs().requireNoRetry();
        }
    }

    private long openCursor(Call call, IndexDefinition index, Views views, Aggregation aggregation) {
        aggregation.suspend();
        try {
            return cursors.open(index, views.index(), aggregation, parsedBytes(call));
        } catch (RuntimeException | Error e) {
            aggregation.close();
            throw e;
        }
    }

    private static Reply rows(Call call, Aggregation.Page page) {
        Results results = new Results(call.isResp3());
        page.rows().forEach(row -> results.add(Map.of(Results.FIELDS, row)));
        return results.reply(page.total());
    }

    @Override
    public Reply readCursor(Call call, IndexDefinition index) {
        long id = cursorId(call);
        Arguments in = new Arguments(call.args(), 4);
        int count = 0;
        while (in.hasNext()) {
            if (!in.option().equals("COUNT")) {
                throw in.unknown();
            }
            count = (int) in.number(0, Integer.MAX_VALUE);
        }
        requireNoRetry(call);
        Cursors.Cursor cursor = cursors.take(index, id);
        if (cursor == null) {
            throw new CommandException("Cursor not found, id: " + id);
        }
        int rows = count > 0 ? count : cursor.aggregation.plan().rowsPerRead();
        return new Views(call, indexes, index).reading(() -> read(call, cursor, rows));
    }

    /** Any error ends the cursor, because its rows would be incomplete. A retry continues where the attempt stopped. */
    private Reply read(Call call, Cursors.Cursor cursor, int count) throws IOException {
        boolean staysOpen = false;
        try {
            Reply rows = rows(call, cursor.aggregation.resume(call, count));
            staysOpen = !cursor.aggregation.hasEnded();
            return Reply.array(List.of(rows, Reply.integer(staysOpen ? cursor.id : 0)));
        } catch (WouldBlockException e) {
            staysOpen = true;
            throw e;
        } finally {
            if (staysOpen) {
                cursors.putBack(cursor);
            } else {
                cursors.close(cursor);
            }
        }
    }

    @Override
    public Reply deleteCursor(Call call, IndexDefinition index) {
        long id = cursorId(call);
        requireNoRetry(call);
        Cursors.Cursor cursor = cursors.take(index, id);
        if (cursor == null) {
            throw new CommandException("Cursor does not exist");
        }
        cursors.close(cursor);
        return Reply.OK;
    }

    private static long cursorId(Call call) {
        if (!Numbers.isLong(call.arg(3))) {
            throw new CommandException("Bad cursor ID");
        }
        return call.integer(3);
    }

    @Override
    public Reply info(Call call, IndexDefinition index) {
        return answer(call, index, views -> info(call, index, views));
    }

    private Reply info(Call call, IndexDefinition index, Views views) {
        Index known = views.index();
        IndexInfo info = new IndexInfo(index, known, call.isResp3(), cursors.count(index), cursors.count());
        if (known != null && known.state() == Index.State.UNSUPPORTED) {
            return info.ofUnready();
        }
        boolean isBrief =
                call.batch().whole().keys(0) <= FEW_KEYS || (known != null && known.state() == Index.State.READY);
        long waitMillis = isBrief ? timeoutMillis.getAsLong() : INFO_WAIT_MILLIS;
        Reply reply = views.run(
                waitMillis, timeoutMillis.getAsLong(), (view, keys) -> info.of(view, views.isOfPredecessor()));
        return reply == null ? info.ofUnready() : reply;
    }

    @Override
    public Reply tagValues(Call call, IndexDefinition index) {
        return answer(call, index, views -> tagValues(call, views));
    }

    private Reply tagValues(Call call, Views views) {
        Field field = views.schema().field(ByteText.of(call.arg(2)));
        if (field == null || field.kind() != IndexSchema.Kind.TAG) {
            throw new CommandException(field == null ? "No such field" : "Not a tag field");
        }
        return views.require(timeoutMillis.getAsLong(), timeoutMillis.getAsLong(), (view, keys) -> {
            Heap heap = new Heap(call.batch().needs());
            return new Reply.Members(Contents.tags(view, field, heap::add).stream()
                    .map(tag -> Reply.bulk(ByteText.bytes(tag)))
                    .toList());
        });
    }

    @Override
    public void deleteDocuments(Call call, IndexDefinition index) {
        Schema schema = new Views(call, indexes, index).schema();
        InitialScan.requireDeletable(schema);
        deletions.run(call, index, schema);
    }

    /** Closes the cursors that have been idle for too long, or whose index is gone. */
    public void expireCursors() {
        cursors.expire();
    }

    /** Closes the cursors that can have data that was deleted before a purge's offset. Returns whether none is left. */
    public boolean purgeCursors(long offset) {
        return cursors.purge(offset);
    }

    /** Returns the number of open cursors. */
    public int cursors() {
        return cursors.count();
    }

    /** Closes all cursors. No command may be in progress. */
    @Override
    public void close() {
        cursors.closeIdle(cursor -> true);
    }
}
