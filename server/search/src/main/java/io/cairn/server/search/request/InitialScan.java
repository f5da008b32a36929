package io.cairn.server.search.request;

import io.cairn.engine.entry.IndexSchema;
import io.cairn.server.command.Call;
import io.cairn.server.command.CommandException;
import io.cairn.server.search.index.PrefixScan;
import io.cairn.server.search.schema.Document;
import io.cairn.server.search.schema.Schema;
import io.cairn.server.search.schema.StoredKey;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The rules for SKIPINITIALSCAN. Each node derives an index from its current keys, and nothing records which of them are
 * older than the index. A client may therefore use the option only where it skips nothing.
 */
final class InitialScan {
    /** The check holds the exclusive lock, so it cannot read a large keyspace. */
    private static final int MAX_KEYS = 10_000;

    private InitialScan() {}

    /** Throws the error reply if the scan would change the index. {@code former} is the schema before FT.ALTER. */
    static void requireNoEffect(Call call, @Nullable Schema former, Schema schema) {
        PrefixScan scan = new PrefixScan(schema);
        for (List<String> keys = scan.next(call.batch()); keys != null; keys = scan.next(call.batch())) {
            if (keys.stream().anyMatch(key -> isChangedByScan(call, former, schema, key))) {
                throw new CommandException("ERR SKIPINITIALSCAN is not supported when there are keys to skip:"
                        + " omit the option to index them");
            }
            if (scan.scanned() > MAX_KEYS) {
                throw new CommandException("ERR SKIPINITIALSCAN is not supported when the prefixes have too many keys"
                        + " to check: omit the option to index them");
            }
        }
    }

    private static boolean isChangedByScan(Call call, @Nullable Schema former, Schema schema, String key) {
        Document document = new StoredKey(call, schema, key).document();
        if (former == null) {
            return document.isIndexed();
        }
        if (!document.isIndexed()) {
            return new StoredKey(call, former, key).document().isIndexed();
        }
        return schema.fields().stream()
                .skip(former.fields().size())
                .anyMatch(added -> document.has(added) || added.has("INDEXMISSING"));
    }

    /** Throws the error reply if an index may have keys that it was to skip. Redis or a release before 2.0 made it. */
    static void requireDeletable(Schema schema) {
        if (schema.declared().options().containsKey(IndexSchema.SKIP_INITIAL_SCAN)) {
            throw new CommandException("ERR DD could delete keys that SKIPINITIALSCAN was to leave out of this index:"
                    + " drop it without DD, or create it again without that option");
        }
    }
}
