package io.cairn.server.search.view;

import io.cairn.server.search.query.Condition;
import io.cairn.server.search.query.Query;
import io.cairn.server.search.query.Undecided;
import io.cairn.server.search.schema.Document;
import io.cairn.server.search.schema.Field;
import io.cairn.server.search.schema.SearchErrors;
import java.io.IOException;
import java.util.List;
import java.util.function.LongConsumer;

/** Fails the commands whose results would depend on an {@linkplain Document#omitted omitted} field. */
final class Omissions {
    private Omissions() {}

    /** Throws the error reply unless it is known for each document whether it matches a query. */
    static void requireDecided(View view, Query query, LongConsumer reserve) throws IOException {
        if (view.hasOmissions()) {
            requireNoMatch(view, Undecided.of(view.schema(), query), reserve);
        }
    }

    /** Throws the error reply if any document omits a field. */
    static void requireNone(View view, Field field, LongConsumer reserve) throws IOException {
        if (view.hasOmissions()) {
            requireNoMatch(view, new Condition.Omitted(List.of(field)), reserve);
        }
    }

    private static void requireNoMatch(View view, Condition condition, LongConsumer reserve) throws IOException {
        int doc = new Translation(view, reserve).postings(condition).next();
        if (doc >= 0) {
            throw view.omitted(doc);
        }
        for (Document document : view.recent()) {
            if (Condition.matches(condition, document, view.deadline()::check)) {
                throw SearchErrors.omitted(document.key(), document.failure());
            }
        }
    }
}
