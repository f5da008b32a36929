package io.cairn.server.search.index;

import io.cairn.engine.rows.LargeRows;
import io.cairn.server.search.schema.Document;
import io.cairn.server.search.schema.Schema;
import java.io.Closeable;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The documents of a {@link PrefixScan}, in its order. The {@link Readers} read and analyze the next ones while the
 * indexer writes. A document that was read ahead can be older than one that the indexer has since written for a pending
 * key, so such a key must be {@linkplain #supersede superseded}.
 *
 * <p><i>Confined to the indexer thread</i>, except for the progress.
 */
final class SourceDocuments implements Closeable {
    private static final int CHUNK_KEYS = 64;
    private static final int MIN_CHUNKS = 8;

    /** Analysis multiplies the heap of a document, so a large one is left to the indexer. */
    private static final int MAX_ANALYZED_BYTES = LargeRows.THRESHOLD_BYTES;

    private static final class Chunk {
        final List<String> keys;
        final Set<String> superseded = new HashSet<>();

        @Nullable
        CompletableFuture<List<Document>> read;

        Chunk(List<String> keys) {
            this.keys = keys;
        }
    }

    private final PrefixScan source;
    private final Schema schema;
    private final PendingWrites pending;
    private final Readers readers;
    private final Deque<Chunk> chunks = new ArrayDeque<>();
    private boolean hasAllKeys;
    private boolean isBlocked;

    SourceDocuments(PrefixScan source, Schema schema, PendingWrites pending, Readers readers) {
        this.source = source;
        this.schema = schema;
        this.pending = pending;
        this.readers = readers;
    }

    /** Returns some more documents, possibly none, or null at the end. */
    @Nullable
    List<Document> next(DocumentReader reader) {
        if (!hasAllKeys && chunks.size() < MIN_CHUNKS) {
            add(reader.next(source, pending));
        }
        Chunk first = chunks.poll();
        isBlocked = false;
        if (first == null) {
            return hasAllKeys ? null : List.of();
        }
        CompletableFuture<List<Document>> read = first.read;
        List<Document> documents;
        try {
            readAhead();
            documents = read == null ? reader.read(schema, pending, first.keys) : read.join();
        } finally {
            if (read != null) {
                readers.release();
            }
        }
        if (documents.size() < first.keys.size()) {
            chunks.addFirst(new Chunk(first.keys.subList(documents.size(), first.keys.size())));
            isBlocked = documents.isEmpty();
        }
        return read == null
                ? documents
                : documents.stream()
                        .filter(document -> !first.superseded.contains(document.key()))
                        .toList();
    }

    private void add(@Nullable List<String> keys) {
        hasAllKeys = keys == null;
        for (int from = 0; keys != null && from < keys.size(); from += CHUNK_KEYS) {
            chunks.add(new Chunk(keys.subList(from, Math.min(keys.size(), from + CHUNK_KEYS))));
        }
    }

    private void readAhead() {
        for (Chunk chunk : chunks) {
            if (chunk.read == null) {
                chunk.read = readers.tryStart(reader -> {
                    reader.prefetch(schema, chunk.keys);
                    return analyzed(reader.read(schema, pending, chunk.keys));
                });
                if (chunk.read == null) {
                    return;
                }
            }
        }
    }

    private List<Document> analyzed(List<Document> documents) {
        for (Document document : documents) {
            if (document.heapBytes() <= MAX_ANALYZED_BYTES) {
                schema.textFields().forEach(document::words);
            }
        }
        return documents;
    }

    /** Records that the indexer has written the current documents of keys. */
    void supersede(List<String> keys) {
        Set<String> written = new HashSet<>(keys);
        for (Chunk chunk : chunks) {
            if (chunk.read != null) {
                chunk.keys.stream().filter(written::contains).forEach(chunk.superseded::add);
            }
        }
    }

    /** Returns whether the next key could not be read, because a long-running batch holds it. */
    boolean isBlocked() {
        return isBlocked;
    }

    /** Returns the completed part, between 0 and 1. */
    double progress() {
        return source.progress();
    }

    @Override
    public void close() {
        for (Chunk chunk = chunks.poll(); chunk != null; chunk = chunks.poll()) {
            if (chunk.read != null) {
                readers.release();
            }
        }
    }
}
