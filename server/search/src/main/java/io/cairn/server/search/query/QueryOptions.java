package io.cairn.server.search.query;

import io.cairn.server.search.schema.Analyzer;
import io.cairn.server.search.schema.Field;
import java.util.List;
import java.util.Map;

/**
 * The options of a command that affect how its query is parsed.
 *
 * <p><i>Immutable.</i>
 *
 * @param isVerbatim whether words are not stemmed
 * @param textFields the fields in which a word without a field is looked up
 * @param closeness applies to each intersection that has no such attributes
 */
public record QueryOptions(
        int dialect,
        Map<String, String> parameters,
        Analyzer analyzer,
        boolean isVerbatim,
        List<Field> textFields,
        Closeness closeness,
        Scoring scoring) {}
