package io.cairn.server.search.query;

import io.cairn.engine.entry.IndexSchema;
import io.cairn.server.search.schema.Analyzer;
import io.cairn.server.search.schema.Field;
import io.cairn.server.search.schema.Schema;
import io.cairn.server.search.schema.SearchErrors;
import io.cairn.server.search.schema.Stemmer;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/**
 * Collects the options that FT.SEARCH and FT.AGGREGATE share.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class CommonOptions {
    private static final int MAX_DIALECT = 4;
    private static final int FIRST_MULTI_VALUE_DIALECT = 3;
    private static final Map<String, Scoring> SCORERS = Map.of(
            "BM25STD", Scoring.BM25STD, "BM25", Scoring.BM25STD, "TFIDF", Scoring.TFIDF, "DOCSCORE", Scoring.DOCSCORE);

    private final Schema schema;
    private final Map<String, String> parameters = new HashMap<>();
    private int dialect;
    private long timeoutMillis;
    private boolean isVerbatim;
    private Analyzer analyzer;
    private List<Field> textFields;
    private int slop = -1;
    private boolean isOrdered;
    private String scorer = "BM25STD";

    /** Starts with the defaults of the server and the index. */
    public CommonOptions(Schema schema, int dialect, long timeoutMillis) {
        this.schema = schema;
        this.dialect = dialect;
        this.timeoutMillis = timeoutMillis;
        this.analyzer = schema.analyzer();
        this.textFields = schema.textFields();
    }

    /** Reads the arguments of an option, or throws the error reply if it is none of these. */
    public void parse(String option, Arguments in) {
        switch (option) {
            case "DIALECT" -> dialect = (int) in.number(1, MAX_DIALECT);
            case "TIMEOUT" -> timeoutMillis = in.number(0, Long.MAX_VALUE);
            case "PARAMS" -> parseParameters(in.counted());
            case "VERBATIM" -> isVerbatim = true;
            case "NOSTOPWORDS" -> analyzer = new Analyzer(analyzer.language(), Set.of());
            case "LANGUAGE" -> parseLanguage(in.next());
            case "INFIELDS" -> parseTextFields(in.counted());
            case "SCORER" -> scorer = in.next().toUpperCase(Locale.ROOT);
            case "FORMAT" -> parseFormat(in.next());
            case "SLOP" -> slop = (int) in.number(-1, Integer.MAX_VALUE);
            case "INORDER" -> isOrdered = true;
            case "WITHCOUNT", "WITHOUTCOUNT" -> {} // the total is always exact
            case "EXPLAINSCORE", "EXPANDER", "PAYLOAD" -> throw SearchErrors.unsupported(option);
            default -> throw in.unknown();
        }
    }

    private void parseParameters(List<String> pairs) {
        if (pairs.size() % 2 != 0) {
            throw SearchErrors.of("Parameters must be specified in PARAM VALUE pairs");
        }
        for (int i = 0; i < pairs.size(); i += 2) {
            if (parameters.put(pairs.get(i), pairs.get(i + 1)) != null) {
                throw SearchErrors.of("Duplicate parameter `" + pairs.get(i) + "`");
            }
        }
    }

    private void parseLanguage(String language) {
        new Stemmer(language); // refuses an unknown language
        analyzer = new Analyzer(language, analyzer.stopWords());
    }

    private void parseTextFields(List<String> names) {
        if (!names.isEmpty()) {
            textFields = names.stream()
                    .map(schema::field)
                    .filter(field -> field != null && field.kind() == IndexSchema.Kind.TEXT && !field.has("NOINDEX"))
                    .distinct()
                    .toList();
        }
    }

    private static void parseFormat(String format) {
        if (!format.equalsIgnoreCase("STRING")) {
            throw SearchErrors.unsupported("FORMAT " + format);
        }
    }

    /**
     * Parses the query of the command, once all options are known.
     *
     * @param usesScores whether scores can change the reply. Otherwise any scorer is accepted.
     */
    public Query query(String text, boolean usesScores) {
        Scoring scoring = usesScores ? SCORERS.get(scorer) : Scoring.DOCSCORE;
        if (scoring == null) {
            throw SearchErrors.unsupported("SCORER " + scorer);
        }
        Closeness closeness = new Closeness(slop, isOrdered);
        return QueryParser.parse(
                schema,
                text,
                new QueryOptions(dialect, parameters, analyzer, isVerbatim, textFields, closeness, scoring));
    }

    /** Returns the values of PARAMS by their names. */
    public Map<String, String> parameters() {
        return parameters;
    }

    /** Returns the time limit, or 0 for none. */
    public long timeoutMillis() {
        return timeoutMillis;
    }

    /** Returns whether a JSON path gives the array of all its matches. */
    public boolean isMultiValue() {
        return dialect >= FIRST_MULTI_VALUE_DIALECT && schema.isJson();
    }
}
