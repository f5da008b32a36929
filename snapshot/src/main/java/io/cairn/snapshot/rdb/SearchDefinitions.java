package io.cairn.snapshot.rdb;

import io.cairn.engine.entry.IndexDefinition;
import java.io.IOException;
import java.util.List;

/**
 * Makes index definitions comparable. Cairn saves the arguments of FT.CREATE as they were given, and Redis their effect.
 *
 * <p><i>Thread-safe.</i>
 */
public final class SearchDefinitions {
    private SearchDefinitions() {}

    /** Returns a definition as it is read from the format of Redis, or unchanged if that cannot express it. */
    public static IndexDefinition normalized(IndexDefinition index) throws IOException {
        List<IndexDefinition> read = SearchReader.read(SearchWriter.write(List.of(index)));
        return read.isEmpty() ? index : read.get(0);
    }
}
