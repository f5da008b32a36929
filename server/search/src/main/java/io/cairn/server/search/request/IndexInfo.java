package io.cairn.server.search.request;

import static io.cairn.server.command.search.SearchCommands.status;

import io.cairn.engine.entry.ByteText;
import io.cairn.engine.entry.IndexDefinition;
import io.cairn.engine.entry.IndexSchema;
import io.cairn.server.command.Numbers;
import io.cairn.server.command.Reply;
import io.cairn.server.search.index.Index;
import io.cairn.server.search.query.Query;
import io.cairn.server.search.schema.Numerals;
import io.cairn.server.search.schema.SearchErrors;
import io.cairn.server.search.view.Contents;
import io.cairn.server.search.view.Hits;
import io.cairn.server.search.view.View;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The reply of FT.INFO. Some clients read it by position, and node-redis 4 fails if it is too short. The fields up to
 * the stop words therefore have the positions that node-redis 4 expects, and all others follow.
 */
final class IndexInfo {
    private static final List<String> OPTIONS = List.of("NOFREQS", "NOFIELDS", "NOOFFSETS", "NOHL", "MAXTEXTFIELDS");
    private static final List<String> FLAGS = List.of(
            "CASESENSITIVE", "SORTABLE", "UNF", "NOSTEM", "NOINDEX", "WITHSUFFIXTRIE", "INDEXEMPTY", "INDEXMISSING");

    /** These figures describe the data structures of Redis, and are always 0. */
    private static final List<String> UNUSED = List.of(
            "num_terms",
            "num_records",
            "inverted_sz_mb",
            "vector_index_sz_mb",
            "total_inverted_index_blocks",
            "offset_vectors_sz_mb",
            "doc_table_size_mb",
            "sortable_values_size_mb",
            "key_table_size_mb",
            "records_per_doc_avg",
            "bytes_per_record_avg",
            "offsets_per_term_avg",
            "offset_bits_per_record_avg");

    private static final double MEGABYTE = 1 << 20;

    /** The figures that need a view. */
    private record Counts(long documents, long slots, long withoutGraph, Contents.Failures failures) {}

    private final IndexDefinition definition;
    private final IndexSchema declared;
    private final @Nullable Index index;
    private final boolean isResp3;
    private final Reply cursorStatistics;

    IndexInfo(IndexDefinition definition, @Nullable Index index, boolean isResp3, int cursors, int allCursors) {
        this.definition = definition;
        this.index = index;
        this.isResp3 = isResp3;
        try {
            declared = IndexSchema.parse(definition.arguments());
        } catch (IllegalArgumentException e) {
            throw SearchErrors.of("ERR The definition of the index is not supported: " + e.getMessage());
        }
        List<Reply> fields = new ArrayList<>();
        add(fields, "global_idle", Reply.integer(allCursors));
        add(fields, "global_total", Reply.integer(allCursors));
        add(fields, "index_capacity", Reply.integer(Cursors.MAX_PER_INDEX));
        add(fields, "index_total", Reply.integer(cursors));
        cursorStatistics = new Reply.Pairs(fields);
    }

    /** Describes an index that is ready, or whose predecessor is. */
    Reply of(View view, boolean isOfPredecessor) throws IOException {
        long documents = new Hits(view, Query.ALL, false, bytes -> {}).countRest();
        double progress = isOfPredecessor && index != null ? Math.min(index.progress(), 0.99) : 1;
        return of(
                new Counts(documents, view.size(), Contents.withoutGraph(view), Contents.failures(view)),
                progress,
                isOfPredecessor);
    }

    /** Describes an index that is being built, has failed or is not supported. */
    Reply ofUnready() {
        Index known = Objects.requireNonNull(index);
        String problem = known.problem();
        String reason = problem == null ? null : ByteText.of(problem.getBytes(StandardCharsets.UTF_8));
        Counts counts = new Counts(
                known.builtKeys(), known.builtKeys(), known.builtKeys(), new Contents.Failures(0, null, reason));
        return of(counts, Math.min(known.progress(), 0.99), known.state() != Index.State.UNSUPPORTED);
    }

    private Reply of(Counts counts, double progress, boolean isIndexing) {
        List<Reply> fields = new ArrayList<>();
        add(fields, "index_name", status(definition.name()));
        add(fields, "index_options", statuses(OPTIONS.stream().filter(declared.options()::containsKey)));
        add(fields, "index_definition", definition());
        add(
                fields,
                "attributes",
                Reply.array(declared.attributes().stream().map(this::attribute).toList()));
        add(fields, "num_docs", Reply.integer(counts.documents()));
        add(fields, "max_doc_id", Reply.integer(counts.slots()));
        UNUSED.forEach(name -> add(fields, name, Reply.integer(0)));
        add(fields, "hash_indexing_failures", Reply.integer(counts.failures().count()));
        add(fields, "indexing", Reply.integer(isIndexing));
        add(fields, "percent_indexed", Reply.real(progress));
        add(fields, "gc_stats", new Reply.Pairs(List.of()));
        add(fields, "cursor_stats", cursorStatistics);
        if (declared.stopWords() != null) {
            add(
                    fields,
                    "stopwords_list",
                    Reply.array(declared.stopWords().stream()
                            .map(word -> Reply.bulk(ByteText.bytes(word)))
                            .toList()));
        }
        add(fields, "dialect_stats", new Reply.Pairs(List.of()));
        add(
                fields,
                "number_of_uses",
                Reply.integer(index == null ? 0 : index.uses().sum()));
        add(fields, "cleaning", Reply.integer(index != null && index.isMerging()));
        add(fields, "num_docs_pending", Reply.integer(index == null ? 0 : index.pendingKeys()));
        add(fields, "disk_sz_mb", Reply.real(index == null ? 0 : index.diskBytes() / MEGABYTE));
        if (declared.attributes().stream().anyMatch(IndexInfo::hasGraph)) {
            add(fields, "num_docs_without_graph", Reply.integer(counts.withoutGraph()));
        }
        add(fields, "Index Errors", errors(counts.failures()));
        return new Reply.Pairs(fields);
    }

    private Reply definition() {
        Map<String, String> options = declared.options();
        List<Reply> fields = new ArrayList<>();
        add(fields, "key_type", status(declared.isJson() ? "JSON" : "HASH"));
        add(fields, "prefixes", statuses(declared.prefixes().stream()));
        if (options.containsKey("FILTER")) {
            add(fields, "filter", status(options.get("FILTER")));
        }
        if (options.containsKey("LANGUAGE")) {
            add(fields, "default_language", status(options.get("LANGUAGE")));
        }
        add(fields, "default_score", Reply.real(Numerals.parse(options.getOrDefault("SCORE", "1"))));
        return new Reply.Pairs(fields);
    }

    private Reply attribute(IndexSchema.Attribute attribute) {
        Map<String, String> options = attribute.options();
        List<Reply> fields = new ArrayList<>();
        add(fields, "identifier", status(attribute.identifier()));
        add(fields, "attribute", status(attribute.name()));
        add(fields, "type", status(attribute.kind().name()));
        switch (attribute.kind()) {
            case TEXT -> add(fields, "WEIGHT", Reply.real(Numerals.parse(options.getOrDefault("WEIGHT", "1"))));
            case TAG ->
                add(fields, "SEPARATOR", status(options.getOrDefault("SEPARATOR", declared.isJson() ? "" : ",")));
            case VECTOR -> addVector(fields, attribute);
            case NUMERIC, GEO, GEOSHAPE -> {}
        }
        if (isResp3) {
            add(fields, "flags", statuses(FLAGS.stream().filter(attribute::has)));
            return new Reply.Pairs(fields);
        }
        FLAGS.stream().filter(attribute::has).forEach(flag -> fields.add(status(flag)));
        return Reply.array(fields);
    }

    private static void addVector(List<Reply> fields, IndexSchema.Attribute attribute) {
        Map<String, String> options = attribute.options();
        add(fields, "algorithm", status(options.getOrDefault(IndexSchema.ALGORITHM, "")));
        add(fields, "data_type", status(options.getOrDefault("TYPE", "")));
        add(fields, "dim", integer(options.getOrDefault("DIM", "")));
        add(fields, "distance_metric", status(options.getOrDefault("DISTANCE_METRIC", "")));
        if (hasGraph(attribute)) {
            add(fields, "M", integer(options.getOrDefault("M", "16")));
            add(fields, "ef_construction", integer(options.getOrDefault("EF_CONSTRUCTION", "200")));
        }
    }

    private static boolean hasGraph(IndexSchema.Attribute attribute) {
        return "HNSW".equals(attribute.options().get(IndexSchema.ALGORITHM));
    }

    private static Reply errors(Contents.Failures failures) {
        List<Reply> fields = new ArrayList<>();
        add(fields, "indexing failures", Reply.integer(failures.count()));
        add(fields, "last indexing error", status(Objects.requireNonNullElse(failures.reason(), "N/A")));
        add(
                fields,
                "last indexing error key",
                Reply.bulk(ByteText.bytes(Objects.requireNonNullElse(failures.key(), "N/A"))));
        return new Reply.Pairs(fields);
    }

    private static Reply integer(String text) {
        return Reply.integer(Numbers.parseLongOr(ByteText.bytes(text), 0));
    }

    private static Reply statuses(Stream<String> texts) {
        return Reply.array(texts.map(text -> status(text)).toList());
    }

    private static void add(List<Reply> fields, String name, Reply value) {
        fields.add(Reply.simple(name));
        fields.add(value);
    }
}
