package io.cairn.server.search.query;

/**
 * The values of the option SCORER.
 *
 * <p><i>Immutable.</i>
 */
public enum Scoring {
    BM25STD,
    TFIDF,
    DOCSCORE
}
