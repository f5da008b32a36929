package io.cairn.server;

import io.cairn.engine.Engine;
import io.cairn.engine.entry.IndexDefinition;
import io.cairn.engine.purge.PurgeParticipant.Duration;
import io.cairn.engine.purge.PurgeParticipant.Obstacle;
import io.cairn.engine.replay.CommandExecutor;
import io.cairn.server.command.search.SearchEngine;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import io.cairn.server.info.InfoSection;
import io.cairn.server.info.InfoValues;
import io.cairn.server.search.index.Index;
import io.cairn.server.search.index.Index.State;
import io.cairn.server.search.index.Indexes;
import io.cairn.server.search.request.Queries;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;

/**
 * The running indexes of a server and their queries. It is the only class of the server that refers to the search
 * module.
 *
 * <p><i>Thread-safe.</i>
 */
final class SearchModule implements AutoCloseable {
    private final Indexes indexes;
    private final Queries queries;

    SearchModule(Configuration configuration, Engine engine, CommandExecutor executor, Path directory) {
        indexes = new Indexes(engine, executor, directory);
        queries = new Queries(
                indexes,
                engine.context(),
                () -> configuration.number(Directives.SEARCH_TIMEOUT),
                () -> configuration.count(Directives.SEARCH_DIALECT));
        indexes.start(queries::expireCursors);
    }

    SearchEngine queries() {
        return queries;
    }

    /** See {@link Indexes#define}. {@code isLoaded} means that the definitions came with a new keyspace. */
    void define(List<IndexDefinition> definitions, boolean isLoaded) {
        indexes.define(definitions);
        if (isLoaded) {
            indexes.loading();
        }
    }

    List<Obstacle> purge(long offset) throws IOException {
        return queries.purgeCursors(offset)
                ? indexes.purge(offset)
                : List.of(new Obstacle("search cursor", Duration.BRIEF));
    }

    long cacheBytes() {
        return indexes.cacheBytes();
    }

    /** An unsupported index does not count, because it is not ready on any node. */
    boolean hasUnreadyIndex() {
        return indexes.all().stream()
                .map(Index::state)
                .anyMatch(state -> state != State.READY && state != State.UNSUPPORTED);
    }

    /** Adds the fields of the Search section of INFO. */
    void addTo(InfoSection.Fields fields) {
        List<Index> all = indexes.all();
        List<State> states = all.stream().map(Index::state).toList();
        fields.add("search_number_of_indexes", all.size())
                .add("search_indexes_building", count(states, State.BUILDING, State.CATCHING_UP))
                .add("search_indexes_unavailable", count(states, State.FAILED, State.UNSUPPORTED))
                .add(
                        "search_pending_keys",
                        all.stream().mapToLong(Index::pendingKeys).sum())
                .add(
                        "search_disk_bytes",
                        all.stream().mapToLong(Index::diskBytes).sum())
                .add("search_cache_bytes", indexes.cacheBytes())
                .add("search_cursors", queries.cursors())
                .total("search_builds", indexes.builds())
                .total("search_failures", indexes.failures())
                .total("search_wal_read_bytes", indexes.walBytes());
        for (int i = 0; i < all.size(); i++) {
            Index index = all.get(i);
            State state = states.get(i);
            fields.add(
                    "search_index" + i,
                    new InfoValues()
                            .add("name", index.name().replaceAll("[,=]", "?"))
                            .add("state", state.name().toLowerCase(Locale.ROOT))
                            .add("percent", (int) (100 * index.progress()))
                            .add("unready_seconds", index.unreadyMillis() / 1000)
                            .add("durable", index.isComplete() ? 1 : 0)
                            .add("pending_keys", index.pendingKeys())
                            .add("disk_bytes", index.diskBytes())
                            .add("backlog_seconds", index.backlogMillis() / 1000)
                            .add("unaffordable_keys", index.unaffordableKeys())
                            .add("loading", index.isLoading() ? 1 : 0)
                            .add("predecessor", index.predecessor() == null ? 0 : 1));
            String problem = index.problem();
            if (problem != null) {
                fields.add("search_index" + i + "_problem", problem.replaceAll("\\p{Cntrl}", " "));
            }
        }
    }

    private static long count(List<State> states, State one, State other) {
        return states.stream().filter(state -> state == one || state == other).count();
    }

    @Override
    public void close() {
        queries.close();
        indexes.close();
    }
}
