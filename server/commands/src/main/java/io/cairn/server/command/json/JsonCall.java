package io.cairn.server.command.json;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.types.json.Document;
import io.cairn.engine.types.json.InvalidJsonException;
import io.cairn.engine.types.json.JsonValue;
import io.cairn.engine.types.json.RoundedNumbers;
import io.cairn.engine.types.json.TextParser;
import io.cairn.server.command.Call;
import io.cairn.server.command.CommandException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One execution of a JSON command: its paths, values and documents, and the {@link Work} that they cause.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
final class JsonCall {
    private static final int PARSED_BYTES_PER_STEP = 8;

    /** The heap of a parsed path for each byte of its text, at worst. */
    private static final int PATH_HEAP_FACTOR = 32;

    final Call call;
    final Work work;
    final DialectRules rules;
    final ValkeyEffects valkey;

    /** The equivalent of the changes so far, which is logged if the result {@linkplain DialectRules depends on the dialect}. */
    final List<byte[][]> plainCommands = new ArrayList<>();

    JsonCall(Call call) {
        this.call = call;
        this.work = new Work(call);
        this.rules =
                new DialectRules(call.batch().mode().jsonDialect(), call.batch().mode());
        this.valkey = new ValkeyEffects(call);
    }

    static CommandException noKey() {
        return new CommandException("ERR could not perform this operation on a key that doesn't exist");
    }

    /** Returns the error for a legacy path without a suitable match. The reason is empty or starts with a space. */
    static CommandException noPath(String reason) {
        return new CommandException("ERR Path does not exist" + reason);
    }

    /** Throws if the command has more than {@code max} arguments, including its name. */
    void requireAtMost(int max, String name) {
        if (call.count() > max) {
            throw CommandException.arity(name);
        }
    }

    /** Parses the path at an index, or returns the legacy root if the arguments end before it. */
    JsonPath path(int index) {
        if (index >= call.count()) {
            return JsonPath.LEGACY_ROOT;
        }
        byte[] text = call.arg(index);
        work.reserve((long) PATH_HEAP_FACTOR * Math.min(text.length, PathParser.MAX_BYTES));
        JsonPath path = PathParser.parse(text, work.isLimited());
        valkey.parsed(text, path);
        return path;
    }

    /** Parses the JSON text at an index. */
    TextParser.Parsed value(int index) {
        byte[] text = call.arg(index);
        work.spend(text.length / PARSED_BYTES_PER_STEP);
        try {
            TextParser.Parsed parsed =
                    TextParser.parse(text, work.isLimited() ? Work.MAX_DEPTH : Integer.MAX_VALUE, work::reserve);
            valkey.differIf("it keeps all digits of a number that is rounded here", () -> RoundedNumbers.occurIn(text));
            return parsed;
        } catch (InvalidJsonException e) {
            throw new CommandException(e.problem());
        }
    }

    /** Opens the document of the key at an index for reading, or returns null if there is none. */
    @Nullable
    Document read(int index) {
        byte[] row = requireJson(call.batch().read(call.db(), call.arg(index)));
        return row == null ? null : open(row);
    }

    Document open(byte[] row) {
        Document document = Document.open(call.batch(), row);
        work.allowFor(document.length());
        return document;
    }

    /** Returns the meta row, which may be null. Throws if it has another type. */
    static byte @Nullable [] requireJson(byte @Nullable [] row) {
        if (row != null && MetaRow.type(row) != ValueType.JSON) {
            throw new CommandException("Existing key has wrong Redis type");
        }
        return row;
    }

    /** Passes each match of a read to a consumer. */
    void forEach(Document document, JsonPath path, Consumer<JsonValue> consumer) {
        new Selection(document, work, rules, false).forEach(path, value -> {
            consumer.accept(value);
            return true;
        });
    }

    /** Returns the first match, or null if there is none. */
    @Nullable
    JsonValue first(Document document, JsonPath path) {
        if (path.isRoot()) {
            return document.root();
        }
        List<JsonValue> found = new ArrayList<>(1);
        new Selection(document, work, rules, false).forEach(path, value -> !found.add(value));
        return found.isEmpty() ? null : found.get(0);
    }
}
