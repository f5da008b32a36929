package io.cairn.server.command.json;

import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.event.Event;
import io.cairn.engine.types.json.Document;
import io.cairn.engine.types.json.DocumentEditor;
import io.cairn.engine.types.json.JsonValue;
import io.cairn.server.command.Call;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The changes of one command to one document. Commands are logged verbatim, as in Redis.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
final class Update {
    /** The steps of one change, which rewrites about a page. */
    private static final int EDIT_STEPS = 512;

    final Document document;
    private final JsonCall json;
    private final byte[] key;
    private final long expireAtMillis;
    private final DocumentEditor editor;
    private boolean isChanged;

    private Update(JsonCall json, int keyIndex, Document document, byte @Nullable [] row) {
        this.json = json;
        this.key = json.call.arg(keyIndex);
        this.document = document;
        this.expireAtMillis = row == null ? MetaRow.NO_EXPIRY : MetaRow.expireAtMillis(row);
        this.editor = new DocumentEditor(document);
    }

    /** Opens the document of the key at an index, or returns null if there is none. */
    static @Nullable Update open(JsonCall json, int keyIndex) {
        byte[] row = JsonCall.requireJson(json.call.batch().write(json.call.db(), json.call.arg(keyIndex)));
        return row == null ? null : new Update(json, keyIndex, json.open(row), row);
    }

    /** Opens the document of the command's key, which must exist. */
    static Update existing(JsonCall json) {
        Update update = open(json, 1);
        if (update == null) {
            throw JsonCall.noKey();
        }
        return update;
    }

    /** Returns the head of the meta row of the key at an index, or null. It does not read the document. */
    static byte @Nullable [] head(JsonCall json, int keyIndex) {
        return JsonCall.requireJson(json.call.batch().writeHead(json.call.db(), json.call.arg(keyIndex)));
    }

    /** Starts a new document, which keeps the TTL of the key with the given {@link #head}. */
    static Update replacing(JsonCall json, int keyIndex, byte @Nullable [] head) {
        return new Update(json, keyIndex, Document.create(json.call.batch()), head);
    }

    /** Returns the editor for one change. */
    DocumentEditor edit() {
        json.work.spend(EDIT_STEPS);
        isChanged = true;
        return editor;
    }

    List<Match> matches(JsonPath path) {
        Selection selection = new Selection(document, json.work);
        List<Match> matches = selection.matches(path, Integer.MAX_VALUE);
        if (!selection.isExact()) { // Cairn thus never logs such a command, and a replica of Redis reports it.
            throw new CommandException("ERR a write cannot use a regular expression that Redis may read differently");
        }
        json.valkey.selected(selection);
        return matches;
    }

    /**
     * Changes each suitable match in turn, and returns the results, with a null for each other match. As in Redis, a
     * match is found again by its position, so it may be changed twice, or have been moved by an earlier change.
     */
    <R> List<@Nullable R> each(JsonPath path, Predicate<JsonValue> isSuitable, Function<Match, R> change) {
        List<Match> matches = matches(path);
        json.valkey.changesEach(matches, isSuitable);
        List<@Nullable R> results = new ArrayList<>(matches.size());
        for (Match match : matches) {
            if (!isSuitable.test(match.value())) {
                results.add(null);
                continue;
            }
            JsonValue current = isChanged ? document.at(match.path()) : match.value();
            if (current == null || !isSuitable.test(current)) {
                throw JsonCall.noPath("");
            }
            results.add(change.apply(new Match(match.path(), current)));
        }
        return results;
    }

    /**
     * Returns the reply for the results of {@link #each}: all of them, or for a legacy path the last.
     *
     * @param reason completes the error for a legacy path without a result
     */
    static Reply reply(JsonPath path, List<@Nullable Reply> results, String reason) {
        return path.isLegacy() ? last(results, reason) : all(results);
    }

    static Reply all(List<@Nullable Reply> results) {
        List<Reply> replies = new ArrayList<>(results.size());
        results.forEach(result -> replies.add(result == null ? Reply.NULL : result));
        return Reply.array(replies);
    }

    static <R> R last(List<@Nullable R> results, String reason) {
        for (int i = results.size() - 1; i >= 0; i--) {
            R result = results.get(i);
            if (result != null) {
                return result;
            }
        }
        throw JsonCall.noPath(reason);
    }

    /** Stores the document and publishes the event if anything has changed. Returns whether it has. */
    boolean finish(String event) {
        if (isChanged) {
            store(editor.finish(expireAtMillis), event);
        }
        return isChanged;
    }

    /** Deletes the key. */
    void delete(String event) {
        store(null, event);
    }

    private void store(byte @Nullable [] row, String event) {
        Call call = json.call;
        call.batch().set(call.db(), key, row);
        call.notify(Event.MODULE, event, key);
        call.changed(1);
    }
}
