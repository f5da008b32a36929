package io.cairn.server.command.json;

import io.cairn.engine.types.json.Document;
import io.cairn.engine.types.json.Items;
import io.cairn.engine.types.json.JsonText;
import io.cairn.engine.types.json.JsonValue;
import io.cairn.engine.types.json.JsonValue.Kind;
import io.cairn.engine.types.json.TextBuffer;
import io.cairn.server.command.Reply;
import java.util.ArrayList;
import java.util.List;

/**
 * Turns the values of a document into replies, and reserves the heap for them.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
final class JsonReplies {
    private final Document document;
    private final Work work;

    JsonReplies(Document document, Work work) {
        this.document = document;
        this.work = work;
    }

    static Reply bulk(TextBuffer text) {
        return new Reply.Bulk(text.bytes(), 0, text.length());
    }

    TextBuffer newText(long capacity) {
        return new TextBuffer(capacity, work::reserve);
    }

    /** Returns a buffer that has room for a value and two more bytes, if its length is known. */
    TextBuffer newText(JsonValue value) {
        return newText((value.equals(document.root()) ? document.length() : value.length()) + 2);
    }

    /** Returns the JSON text of a value. That of a packed document is not even copied. */
    Reply text(JsonValue value) {
        if (value.equals(document.root()) && document.isComplete(value)) {
            work.reserve(value.length());
            return new Reply.Bulk(value.bytes(), value.from(), value.to());
        }
        return bulk(add(newText(value), value));
    }

    TextBuffer add(TextBuffer text, JsonValue value) {
        document.appendText(value, text);
        return text;
    }

    /** Appends an array of the values. */
    TextBuffer addArray(TextBuffer text, List<JsonValue> values) {
        text.add('[');
        for (int i = 0; i < values.size(); i++) {
            add(i == 0 ? text : text.add(','), values.get(i));
        }
        return text.add(']');
    }

    Reply formatted(JsonValue value, Format format) {
        boolean isText = value.isContainer() || value.kind() == Kind.STRING;
        return format == Format.STRING || (format == Format.EXPAND1 && isText) ? text(value) : expanded(value);
    }

    /** Returns a value in the types of RESP3. */
    Reply expanded(JsonValue value) {
        return tree(value, false, 0);
    }

    /** Returns a value in the form of JSON.RESP, which needs only the types of RESP2. */
    Reply resp(JsonValue value) {
        return tree(value, true, 0);
    }

    /** Returns the characters of a string. */
    Reply string(JsonValue value) {
        TextBuffer text = value.isPaged() ? add(newText(document.count(value) + 2), value) : null;
        work.reserve(text == null ? value.length() : text.length());
        return Reply.bulk(
                text == null
                        ? JsonText.unquote(value.bytes(), value.from(), value.to())
                        : JsonText.unquote(text.bytes(), 0, text.length()));
    }

    private Reply tree(JsonValue value, boolean isResp, int depth) {
        work.limitRecursion(depth);
        work.reserve(0);
        work.spend(Comparisons.steps(value));
        return switch (value.kind()) {
            case NULL -> Reply.NULL;
            case BOOLEAN -> isResp ? Reply.simple(Boolean.toString(value.isTrue())) : new Reply.Bool(value.isTrue());
            case INTEGER, NUMBER -> value.isLong() ? Reply.integer(value.asLong()) : Reply.real(value.asDouble());
            case STRING -> string(value);
            case ARRAY, OBJECT -> container(value, isResp, depth);
        };
    }

    private Reply container(JsonValue value, boolean isResp, int depth) {
        boolean isObject = value.kind() == Kind.OBJECT;
        List<Reply> replies = new ArrayList<>();
        if (isResp) {
            replies.add(Reply.simple(isObject ? "{" : "["));
        }
        for (Items items = document.items(value, 0); items.next(); ) {
            if (isObject) {
                replies.add(string(items.name()));
            }
            replies.add(tree(items.value(), isResp, depth + 1));
        }
        return isObject && !isResp ? new Reply.Pairs(replies) : Reply.array(replies);
    }
}
