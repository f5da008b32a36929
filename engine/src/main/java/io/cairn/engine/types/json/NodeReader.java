package io.cairn.engine.types.json;

import io.cairn.engine.entry.ModuleValue;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Reads version 0 of the RDB encoding, in which RedisJSON 1 saved each node of a tree as fields.
 *
 * <pre>
 *   node := 1 | 2 string | 4 double | 8 integer | 16 ( "1" | "0" ) | 32 count ( 128 name node )* | 64 count node*
 * </pre>
 *
 * <p><i>Immutable.</i>
 */
final class NodeReader {
    private static final int NULL = 1;
    private static final int STRING = 2;
    private static final int DOUBLE = 4;
    private static final int INTEGER = 8;
    private static final int BOOLEAN = 16;
    private static final int OBJECT = 32;
    private static final int ARRAY = 64;
    private static final int MEMBER = 128;

    private NodeReader() {}

    static void read(ModuleValue fields, CanonicalWriter writer) throws IOException {
        Deque<Long> enclosing = new ArrayDeque<>(); // The nodes that the outer containers still have.
        long remaining = 1;
        while (remaining != 0 || !enclosing.isEmpty()) {
            if (remaining-- == 0) {
                writer.end();
                remaining = enclosing.pop();
                continue;
            }
            if (writer.expectsName()) {
                if (integer(fields) != MEMBER) {
                    throw new InvalidJsonException("a member has no name");
                }
                string(fields, writer);
            }
            long kind = integer(fields);
            switch (kind == (int) kind ? (int) kind : 0) {
                case NULL -> writer.scalar("null");
                case STRING -> string(fields, writer);
                case DOUBLE -> writer.real(fields.next(ModuleValue.Real.class).value());
                case INTEGER -> writer.scalar(Long.toString(integer(fields)));
                case BOOLEAN ->
                    writer.scalar(fields.next(ModuleValue.Text.class).bytes().read() == '1' ? "true" : "false");
                case OBJECT, ARRAY -> {
                    writer.begin(kind == OBJECT);
                    enclosing.push(remaining);
                    remaining = integer(fields);
                }
                default -> throw new InvalidJsonException("a node is of the unknown kind " + kind);
            }
        }
    }

    private static long integer(ModuleValue fields) throws IOException {
        return fields.next(ModuleValue.Int.class).value();
    }

    private static void string(ModuleValue fields, CanonicalWriter writer) throws IOException {
        ModuleValue.Text text = fields.next(ModuleValue.Text.class);
        writer.beginString();
        writer.characters(text.bytes(), text.length());
        writer.endString();
    }
}
