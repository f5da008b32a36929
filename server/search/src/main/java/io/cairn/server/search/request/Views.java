package io.cairn.server.search.request;

import io.cairn.engine.entry.IndexDefinition;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.rows.Need;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.server.command.Call;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Reply;
import io.cairn.server.search.index.Index;
import io.cairn.server.search.index.Indexes;
import io.cairn.server.search.schema.Schema;
import io.cairn.server.search.view.ConflictException;
import io.cairn.server.search.view.Deadline;
import io.cairn.server.search.view.KeyReader;
import io.cairn.server.search.view.View;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Gives one command a view of an index.
 *
 * <p>A query is optimistic. If keys that it has read were written meanwhile, it is repeated, then repeated with the
 * locks of those keys, and at last with the locks of all keys.
 *
 * <p>A query waits for an index that is not ready, without a thread or a lock. A transaction that has itself created
 * the index or swapped the database cannot wait for that, and reads all keys instead. While the index has a
 * predecessor, that answers the queries that neither name nor search an added field.
 */
final class Views {
    private static final int ATTEMPTS_WITHOUT_LOCKS = 2;
    private static final int ATTEMPTS_WITH_SOME_LOCKS = 2;

    /** With no more keys than this, a query waits for an altered index, so that FT.ALTER seems to take effect at once. */
    private static final int FEW_KEYS = 1000;

    /** The work of a command. It may be called again with another view. */
    interface Work {
        Reply run(View view, KeyReader keys) throws IOException;
    }

    /** Work that reads the files of an index. */
    interface Reading {
        Reply run() throws IOException;
    }

    private final Call call;
    private final @Nullable Index index;
    private final IndexDefinition definition;
    private @Nullable Index source; // the index or its predecessor
    private @Nullable Schema schema;

    Views(Call call, Indexes indexes, IndexDefinition definition) {
        this.call = call;
        this.definition = definition;
        this.index = indexes.find(definition);
        this.source = index;
    }

    /**
     * Parses and answers a query, from the predecessor of the index if that is necessary and possible.
     *
     * @param waitMillis see {@link #require}
     */
    Reply answer(long waitMillis, Function<Views, Reply> query) {
        Index former = index == null ? null : index.predecessor();
        if (index == null || former == null || call.batch().whole().isChanged()) {
            return query.apply(this);
        }
        if (call.batch().whole().keys(0) <= FEW_KEYS) {
            if (!canWait()) {
                return query.apply(this);
            }
            await(index, waitMillis);
        }
        source = former;
        schema = former.schema().before(index.schema(), former.hasCurrentLayout());
        try {
            return query.apply(this);
        } catch (Schema.AddedFieldException needsSuccessor) {
            source = index;
            schema = null;
            return query.apply(this);
        }
    }

    /** Returns the index, or null if the current transaction has created or altered it. */
    @Nullable
    Index index() {
        return index;
    }

    /** Returns whether the views are those of the predecessor. */
    boolean isOfPredecessor() {
        return source != index;
    }

    /** Returns the schema, or throws the error reply if the definition is not supported. */
    Schema schema() {
        if (schema == null) {
            schema = index == null ? new Schema(definition) : index.schema();
        }
        return schema;
    }

    /**
     * Runs work on a view, or throws the error reply if there is none.
     *
     * @param waitMillis for how long an index may have been unready until queries fail instead of waiting; 0 for ever
     */
    Reply require(long waitMillis, long timeoutMillis, Work work) {
        Reply reply = run(waitMillis, timeoutMillis, work);
        if (reply == null) {
            throw Objects.requireNonNull(source).unavailable();
        }
        return reply;
    }

    /** Like {@link #require}, but returns null if the index is not ready. */
    @Nullable
    Reply run(long waitMillis, long timeoutMillis, Work work) {
        CommandBatch batch = call.batch();
        KeyReader keys = new KeyReader(
                call, schema(), new Deadline(CommittableBatch.of(batch).context(), timeoutMillis));
        long heldBytes = batch.needs().heldBytes();
        Set<String> contended = new HashSet<>();
        for (int attempt = 1; ; attempt++) {
            try {
                Reply reply = reading(() -> {
                    try (View view = open(keys, waitMillis)) {
                        return view == null ? Reply.SILENT : work.run(view, keys);
                    }
                });
                return reply instanceof Reply.Silent ? null : reply;
            } catch (ConflictException conflict) {
                batch.needs().heldBytes(heldBytes);
                contended.addAll(conflict.keys());
                if (attempt >= ATTEMPTS_WITHOUT_LOCKS + ATTEMPTS_WITH_SOME_LOCKS) {
                    keys.lockAll();
                } else if (attempt >= ATTEMPTS_WITHOUT_LOCKS) {
                    keys.lock(contended);
                }
                keys.deadline().check();
            }
        }
    }

    private @Nullable View open(KeyReader keys, long waitMillis) throws IOException {
        CommandBatch batch = call.batch();
        Index known = source;
        if (known == null || batch.whole().isChanged()) {
            batch.needs().requireExclusive();
            return View.scan(keys);
        }
        View view = View.open(keys, known, canWait());
        if (view != null) {
            return view;
        }
        if (!canWait()) {
            return View.scan(keys);
        }
        await(known, waitMillis);
        return null;
    }

    /** A transaction cannot wait if it may have had effects that must not be repeated. */
    private boolean canWait() {
        return call.batch().needs().mayRetry();
    }

    /** Has the command retried when an index is searchable. It returns only if the index has failed or the time is up. */
    private static void await(Index awaited, long waitMillis) {
        BooleanSupplier isHopeless =
                () -> awaited.problem() != null || (waitMillis > 0 && awaited.unreadyMillis() >= waitMillis);
        if (!isHopeless.getAsBoolean() || awaited.isSearchable() || awaited.isDropped()) {
            throw new WouldBlockException(
                    (Need.Until) () -> awaited.isSearchable() || awaited.isDropped() || isHopeless.getAsBoolean());
        }
    }

    /** Runs work, and has the files verified if it fails unexpectedly, because corrupt bytes can cause any exception. */
    Reply reading(Reading work) {
        try {
            return work.run();
        } catch (CommandException
                | ConflictException
                | WouldBlockException
                | StorageException
                | Schema.AddedFieldException expected) {
            throw expected;
        } catch (IOException | UncheckedIOException e) {
            suspect();
            throw new CommandException("ERR The index cannot be read: " + e.getMessage());
        } catch (RuntimeException | AssertionError | InternalError e) {
            suspect();
            throw e;
        }
    }

    private void suspect() {
        if (source != null) {
            source.suspect();
        }
    }
}
