package io.cairn.server.net;

import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.batch.RowFetch;
import io.cairn.engine.types.ElementFetch;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.ElementSpec;
import io.cairn.server.session.Session;
import java.util.Collection;
import java.util.List;

/**
 * Prefetches the rows of pending requests into the CPU cache, all at once. Read one by one, each row would wait for
 * main memory, which dominates the cost of a read.
 *
 * <p>Keys are fetched before elements, because a key's row locates its elements.
 *
 * <p>An iteration prefetches for all its clients before it locks any key. Only a long pipeline is prefetched directly
 * before it runs, so that its rows are still in the fastest cache. That does not apply to commands on elements, whose
 * key is often shared by all clients and would stay locked meanwhile.
 *
 * <p><i>Confined to the event loop thread.</i>
 */
final class RequestFetch {
    /** A client that has sent requests. */
    interface Source {
        Session session();

        /** Decoded requests that are waiting to run. */
        Collection<ParsedRequest> ahead();
    }

    /** No more requests than this run in one iteration. */
    private static final int MAX_REQUESTS = Loop.MAX_COMMANDS_PER_ITERATION;

    /** This many cache misses overlap well enough without those of other clients. */
    private static final int LONG_PIPELINE = 8;

    private final RowFetch keys;
    private final ElementFetch elements;
    private boolean anyElements;
    private int requests; // whose keys were fetched, but not yet their elements

    RequestFetch(EngineContext context) {
        keys = new RowFetch(context);
        elements = new ElementFetch(context);
    }

    /** Prefetches at the start of an iteration, up to the request limit. */
    void beforeIteration(Collection<? extends Source> clients) {
        run(clients, false);
    }

    /** Prefetches for a client that is about to run, if {@link #beforeIteration} leaves that client out. */
    void beforeClient(Source client) {
        if (isFetchedLate(client)) {
            run(client);
        }
    }

    /** Prefetches for the decoded requests of one client. */
    void run(Source client) {
        run(List.of(client), true);
    }

    private static boolean isFetchedLate(Source client) {
        if (client.ahead().size() < LONG_PIPELINE) {
            return false;
        }
        CommandTable.Entry first = client.ahead().iterator().next().entry();
        return first != null && first.elements() == null;
    }

    private void run(Collection<? extends Source> clients, boolean isLate) {
        keys.begin(0);
        elements.begin(0);
        anyElements = false;
        requests = 0;
        for (Source client : clients) {
            if (requests >= MAX_REQUESTS) {
                break;
            }
            if (isLate || !isFetchedLate(client)) {
                keys(client.session().db(), client.ahead());
            }
        }
        keys.run();
        if (anyElements) {
            for (Source client : clients) {
                if (requests <= 0) {
                    break;
                }
                if (isLate || !isFetchedLate(client)) {
                    elements(client.session().db(), client.ahead());
                }
            }
            elements.run();
        }
    }

    private void keys(int db, Iterable<ParsedRequest> ahead) {
        keys.select(db);
        for (ParsedRequest request : ahead) {
            requests++;
            CommandTable.Entry entry = request.entry();
            int key = entry == null ? 0 : entry.onlyKey();
            if (entry != null && key > 0 && key < request.args().length) {
                keys.add(request.args()[key], entry.locks());
                anyElements |= entry.elements() != null;
            }
        }
    }

    private void elements(int db, Iterable<ParsedRequest> ahead) {
        elements.select(db);
        for (ParsedRequest request : ahead) {
            requests--;
            CommandTable.Entry entry = request.entry();
            ElementSpec named = entry == null ? null : entry.elements();
            if (entry != null && named != null) {
                named.prefetch(request.args(), entry.onlyKey(), elements);
            }
        }
    }
}
