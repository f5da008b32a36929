package io.cairn.server.search.aggregate;

import io.cairn.engine.entry.ByteText;
import io.cairn.server.command.Reply;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The {@linkplain Values values} of a document or a group by their names, in the order of the reply. */
final class Row {
    private static final int OVERHEAD_BYTES = 512;

    private final Map<String, @Nullable Object> values = new LinkedHashMap<>();

    /** The JSON texts that the reply has instead of some values. */
    private final Map<String, String> texts = new HashMap<>();

    private List<String> matchedTerms = List.of();

    @Nullable
    Object get(String name) {
        return values.get(name);
    }

    /** Returns whether the row has a property, even if that is null. */
    boolean has(String name) {
        return values.containsKey(name);
    }

    void put(String name, @Nullable Object value) {
        values.put(name, value);
        texts.remove(name);
    }

    /** Adds a property whose text in the reply differs from the value that the steps use. */
    void put(String name, @Nullable Object value, String text) {
        values.put(name, value);
        texts.put(name, text);
    }

    /** Returns the terms of the query that the document has, if the plan asks for them. */
    List<String> matchedTerms() {
        return matchedTerms;
    }

    void matchedTerms(List<String> terms) {
        matchedTerms = terms;
    }

    long heapBytes() {
        long bytes = OVERHEAD_BYTES + (matchedTerms.isEmpty() ? 0 : Values.heapBytes(matchedTerms));
        for (String text : texts.values()) {
            bytes += Values.heapBytes(text);
        }
        for (Map.Entry<String, @Nullable Object> entry : values.entrySet()) {
            bytes += Values.heapBytes(entry.getKey()) + Values.heapBytes(entry.getValue());
        }
        return bytes;
    }

    Reply reply() {
        List<Reply> fields = new ArrayList<>(2 * values.size());
        values.forEach((name, value) -> {
            fields.add(Reply.bulk(ByteText.bytes(name)));
            fields.add(Values.reply(texts.containsKey(name) ? texts.get(name) : value));
        });
        return new Reply.Pairs(fields);
    }
}
