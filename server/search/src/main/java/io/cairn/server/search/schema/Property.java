package io.cairn.server.search.schema;

import io.cairn.engine.entry.ByteText;
import io.cairn.server.command.json.JsonSelector;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What RETURN or LOAD reads from a key: a field of the schema, a field of the hash, or a path.
 *
 * <p><i>Immutable.</i>
 *
 * @param name the name in the reply
 * @param path null for a hash, and for a JSON document if the name is neither a field nor a path
 */
public record Property(
        String name,
        String identifier,
        @Nullable JsonSelector path,
        @Nullable Field field) {
    /** Resolves the arguments {@code name [AS other]...} of an option. A name may begin with {@code @}. */
    public static List<Property> list(Schema schema, List<String> words) {
        List<Property> properties = new ArrayList<>();
        for (int at = 0; at < words.size(); ) {
            String word = words.get(at++);
            String source = word.startsWith("@") && schema.field(word) == null ? word.substring(1) : word;
            boolean isRenamed = at < words.size() && words.get(at).equalsIgnoreCase("AS");
            if (isRenamed && at + 1 == words.size()) {
                throw SearchErrors.of("RETURN path AS name - must be accompanied with NAME");
            }
            properties.add(of(schema, source, isRenamed ? words.get(at + 1) : source));
            at += isRenamed ? 2 : 0;
        }
        return properties;
    }

    /** Resolves a name in a request. */
    public static Property of(Schema schema, String source, String name) {
        Field field = schema.loadedField(source);
        if (field != null) {
            return new Property(name, field.identifier(), field.path(), field);
        }
        boolean isPath = schema.isJson() && source.startsWith("$");
        return new Property(name, source, isPath ? new JsonSelector(ByteText.bytes(source)) : null, null);
    }
}
