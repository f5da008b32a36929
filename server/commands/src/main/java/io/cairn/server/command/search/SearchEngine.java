package io.cairn.server.command.search;

import io.cairn.engine.entry.IndexDefinition;
import io.cairn.server.command.Call;
import io.cairn.server.command.Reply;
import org.jspecify.annotations.Nullable;

/**
 * Validates schemas and answers queries. The caller has resolved the index and checked the permissions.
 *
 * <p><i>Thread-safe.</i>
 */
public interface SearchEngine {
    /** Throws the error reply if a definition is invalid, or uses what is not supported. */
    void check(IndexDefinition index);

    /**
     * Throws the error reply unless SKIPINITIALSCAN has no effect on the current keys. The batch must be exclusive.
     *
     * @param former the definition before FT.ALTER, or null for FT.CREATE
     */
    void requireNothingToSkip(Call call, @Nullable IndexDefinition former, IndexDefinition index);

    /** Runs FT.SEARCH. */
    Reply search(Call call, IndexDefinition index);

    /** Runs FT.AGGREGATE. */
    Reply aggregate(Call call, IndexDefinition index);

    /** Runs FT.CURSOR READ. */
    Reply readCursor(Call call, IndexDefinition index);

    /** Runs FT.CURSOR DEL. */
    Reply deleteCursor(Call call, IndexDefinition index);

    /** Runs FT.INFO. */
    Reply info(Call call, IndexDefinition index);

    /** Runs FT.TAGVALS. */
    Reply tagValues(Call call, IndexDefinition index);

    /** Deletes the keys of an index, in an exclusive batch. Outside a transaction it may commit, and let others run. */
    void deleteDocuments(Call call, IndexDefinition index);
}
