package io.cairn.server.search.index;

import io.cairn.engine.entry.ByteText;
import io.cairn.engine.keyspace.DbKey;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.batch.DryRun;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.batch.RowPrefetcher;
import io.cairn.engine.keyspace.lock.LockMode;
import io.cairn.engine.rows.LargeRows;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.server.command.Call;
import io.cairn.server.command.Caller;
import io.cairn.server.command.ScanPosition;
import io.cairn.server.search.schema.Document;
import io.cairn.server.search.schema.Schema;
import io.cairn.server.search.schema.StoredKey;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads the current documents of keys in short batches of its own. Nothing counts as expired, so the result depends on
 * no clock, and the access statistics are not changed.
 *
 * <p><i>Confined to one thread at a time.</i>
 */
final class DocumentReader {
    private static final int BATCH_KEYS = 64;
    private static final int BATCH_BYTES = LargeRows.THRESHOLD_BYTES;

    /** Gives JSON paths the limits of a client, so that a search that reads the same key gets the same document. */
    private static final Caller CLIENT = new Caller() {
        @Override
        public int protocol() {
            return 2;
        }

        @Override
        public long rememberCursor(int db, ScanPosition position, long from) {
            throw new UnsupportedOperationException("the indexer runs no command");
        }

        @Override
        public @Nullable ScanPosition recallCursor(int db, long cursor) {
            throw new UnsupportedOperationException("the indexer runs no command");
        }
    };

    private final RowPrefetcher prefetcher;
    private final CommittableBatch batch;
    private final Call call;

    DocumentReader(EngineContext context) {
        batch = new CommittableBatch(context, true);
        call = callIn(batch);
        prefetcher = new RowPrefetcher(context);
    }

    private static Call callIn(CommandBatch batch) {
        return new Call(batch, 0, new byte[][] {ByteText.bytes("indexer")}, CLIENT);
    }

    /** Loads the rows that {@link #read} will need. On a fast disk, the {@link Readers} are enough. */
    void prefetch(Schema schema, List<String> keys) {
        if (!prefetcher.isDiskSlow()) {
            return;
        }
        prefetcher.loadForScan(keys.stream()
                .map(key -> new DryRun(DryRun.ALL, dry -> {
                    dry.mode().quiet(true);
                    new StoredKey(callIn(dry), schema, key).loadFields();
                }))
                .toList());
    }

    private void begin() {
        batch.begin();
        batch.mode().importing(true);
        batch.mode().quiet(true);
    }

    /** Advances a scan. It has no keys for an outdated index, whose keyspace may have been replaced. */
    @Nullable
    List<String> next(PrefixScan source, PendingWrites pending) {
        begin();
        try {
            return pending.isOutdated() ? List.of() : source.next(batch);
        } finally {
            batch.abandon();
        }
    }

    /** Reads the first few keys. The result is empty if the index is outdated, or a long-running batch holds the first. */
    List<Document> read(Schema schema, PendingWrites pending, List<String> keys) {
        List<Document> documents = read(schema, pending, keys, false);
        return documents.isEmpty() ? read(schema, pending, keys, true) : documents;
    }

    private List<Document> read(Schema schema, PendingWrites pending, List<String> keys, boolean waitsForFirst) {
        List<Document> documents = new ArrayList<>();
        begin();
        try {
            if (pending.isOutdated()
                    || (waitsForFirst
                            && batch.tryLockAll(List.of(new DbKey(0, ByteText.bytes(keys.get(0)))), LockMode.SHARED)
                                    != null)) {
                return documents;
            }
            for (long bytes = 0; documents.size() < Math.min(keys.size(), BATCH_KEYS) && bytes < BATCH_BYTES; ) {
                Document document = new StoredKey(call, schema, keys.get(documents.size())).document();
                documents.add(document);
                bytes += document.heapBytes();
            }
            return documents;
        } catch (WouldBlockException locked) {
            return documents;
        } finally {
            batch.abandon();
        }
    }
}
