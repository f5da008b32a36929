package io.cairn.engine.entry;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * A search index as it is stored and replicated. The arguments are kept as they were received, so that no option is
 * lost, even one that Cairn does not support. {@link IndexSchema} parses them. All texts are {@link ByteText byte
 * strings}.
 *
 * <pre>
 *   definition := format(1) = 1, text (the name), list (the arguments), list (the aliases)
 *   list       := count(4) text*
 *   text       := length(4) bytes
 * </pre>
 *
 * <p><i>Immutable.</i>
 *
 * @param arguments those of FT.CREATE after the name, followed by those of each FT.ALTER from {@code SCHEMA ADD} on
 */
public record IndexDefinition(String name, List<String> arguments, List<String> aliases) {
    /** A leading argument that marks an index for which Redis has synonyms. */
    public static final String SYNONYMS = "SYNONYMS";

    private static final byte FORMAT = 1;

    /** Copies the lists, and sorts the aliases so that equal definitions have equal bytes. */
    public IndexDefinition {
        arguments = List.copyOf(arguments);
        aliases = aliases.stream().distinct().sorted().toList();
    }

    /** Returns a copy with further arguments. */
    public IndexDefinition altered(List<String> more) {
        return new IndexDefinition(
                name, Stream.concat(arguments.stream(), more.stream()).toList(), aliases);
    }

    /** Returns the definitions before each FT.ALTER, oldest first, followed by this one. */
    public List<IndexDefinition> history() {
        List<IndexDefinition> history = new ArrayList<>();
        for (int at = 1; at + 1 < arguments.size(); at++) {
            if (arguments.get(at).equalsIgnoreCase("SCHEMA")
                    && arguments.get(at + 1).equalsIgnoreCase("ADD")) {
                history.add(new IndexDefinition(name, arguments.subList(0, at), aliases));
            }
        }
        history.add(this);
        return history;
    }

    /** Returns a copy that is marked with {@link #SYNONYMS}. */
    public IndexDefinition withSynonyms() {
        return arguments.indexOf(SYNONYMS) == 0
                ? this
                : new IndexDefinition(name, List.of(SYNONYMS), aliases).altered(arguments);
    }

    /** Returns a copy with the alias. */
    public IndexDefinition withAlias(String alias) {
        return new IndexDefinition(
                name,
                arguments,
                Stream.concat(aliases.stream(), Stream.of(alias)).toList());
    }

    /** Returns a copy without the alias. */
    public IndexDefinition withoutAlias(String alias) {
        return new IndexDefinition(
                name,
                arguments,
                aliases.stream().filter(other -> !other.equals(alias)).toList());
    }

    /** Returns a copy without aliases, which do not affect the contents of the index. */
    public IndexDefinition withoutAliases() {
        return aliases.isEmpty() ? this : new IndexDefinition(name, arguments, List.of());
    }

    /** Returns the stored form. */
    public byte[] encode() {
        int textBytes = Stream.of(List.of(name), arguments, aliases)
                .flatMap(List::stream)
                .mapToInt(text -> Integer.BYTES + text.length())
                .sum();
        ByteBuffer bytes =
                ByteBuffer.allocate(1 + 2 * Integer.BYTES + textBytes).put(FORMAT);
        put(bytes, name);
        for (List<String> list : List.of(arguments, aliases)) {
            bytes.putInt(list.size());
            list.forEach(text -> put(bytes, text));
        }
        return bytes.array();
    }

    private static void put(ByteBuffer bytes, String text) {
        bytes.putInt(text.length()).put(ByteText.bytes(text));
    }

    /**
     * Parses the stored form.
     *
     * @throws IllegalArgumentException if it is invalid or has an unknown format
     */
    public static IndexDefinition decode(byte[] encoded) {
        if (encoded.length == 0 || encoded[0] != FORMAT) {
            throw new IllegalArgumentException("an index definition has an unknown format");
        }
        ByteBuffer bytes = ByteBuffer.wrap(encoded).position(1);
        return new IndexDefinition(text(bytes), list(bytes), list(bytes));
    }

    private static List<String> list(ByteBuffer bytes) {
        List<String> list = new ArrayList<>();
        for (int count = length(bytes); count > 0; count--) {
            list.add(text(bytes));
        }
        return list;
    }

    private static String text(ByteBuffer bytes) {
        byte[] text = new byte[length(bytes)];
        bytes.get(text);
        return ByteText.of(text);
    }

    private static int length(ByteBuffer bytes) {
        int length = bytes.remaining() < Integer.BYTES ? -1 : bytes.getInt();
        if (length < 0 || length > bytes.remaining()) {
            throw new IllegalArgumentException("an index definition is truncated");
        }
        return length;
    }
}
