package io.cairn.server.net;

import io.cairn.engine.keyspace.EngineContext;
import io.cairn.engine.keyspace.RowFetch;
import io.cairn.engine.types.ElementFetch;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.ElementSpec;
import io.cairn.server.session.Session;
import java.util.Collection;

/**
 * Has the rows that requests will ask for brought near, all at once: one by one, each would have to wait for main memory,
 * which is what reading a row costs.
 *
 * <p>Keys come first, elements second: a key's row tells where its elements are.
 *
 * <p><i>Confined to the event loop thread.</i>
 */
final class RequestFetch {
    /** A client that has sent requests. */
    interface Source {
        /** Its session. */
        Session session();

        /** Requests that are decoded and wait to be run. */
        Iterable<ParsedRequest> ahead();
    }

    /** Who names more elements in one request waits for them one by one. */
    private static final int ELEMENTS_MOST = 64;

    /** No more are run in one turn. */
    private static final int REQUESTS_MOST = Loop.MAX_COMMANDS_PER_TURN;

    private final RowFetch keys;
    private final ElementFetch elements;
    private boolean anyElements;
    private int requests; // whose keys were looked at, and their elements not yet

    RequestFetch(EngineContext handle) {
        keys = new RowFetch(handle);
        elements = new ElementFetch(handle);
    }

    /** Looks at what the decoded requests of clients name, of the first ones if they have sent many. */
    void run(Collection<? extends Source> clients) {
        keys.begin(0);
        elements.begin(0);
        anyElements = false;
        requests = 0;
        for (Source client : clients) {
            if (requests >= REQUESTS_MOST) {
                break;
            }
            keys(client.session().db(), client.ahead());
        }
        keys.run();
        if (anyElements) {
            for (Source client : clients) {
                if (requests <= 0) {
                    break;
                }
                elements(client.session().db(), client.ahead());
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
                keys.add(request.args()[key]);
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
            if (entry == null || named == null) {
                continue;
            }
            byte[][] args = request.args();
            long last = Math.min(named.last(), named.first() + (long) ELEMENTS_MOST * named.step());
            for (int at = named.first(); at < args.length && at <= last; at += named.step()) {
                elements.add(args[entry.onlyKey()], args[at]);
            }
        }
    }
}
