package io.cairn.server.command.json;

import io.cairn.engine.types.json.Items;
import io.cairn.engine.types.json.JsonValue;
import io.cairn.engine.types.json.JsonValue.Kind;
import io.cairn.engine.types.json.TextParser.Parsed;
import io.cairn.server.command.Call;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Reply;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;

/**
 * JSON.SET, JSON.MSET and JSON.MERGE, which change the matches of a path or else add one member.
 *
 * <p><i>Immutable.</i>
 */
final class Assignments {
    private static final long[] ROOT = {};
    private static final JsonValue EMPTY_OBJECT = JsonValue.of("{}");
    private static final String NULLS = "it may drop the nulls of a patch that creates a value";

    private enum Mode {
        SET,
        IF_ABSENT,
        IF_PRESENT,
        MERGE
    }

    private record Assignment(int keyIndex, JsonPath path, Parsed value) {}

    private Assignments() {}

    /** JSON.SET key path value [NX | XX]. */
    static Reply set(JsonCall json) {
        Call call = json.call;
        Mode mode = Mode.SET;
        for (int at = 4; at < call.count(); at++) {
            if (mode == Mode.SET && (call.is(at, "nx") || call.is(at, "xx"))) {
                mode = call.is(at, "nx") ? Mode.IF_ABSENT : Mode.IF_PRESENT;
            } else {
                at = skipFormat(call, at);
            }
        }
        return assign(json, parse(json, 1), mode, "json.set") ? Reply.OK : Reply.NULL;
    }

    /** JSON.MERGE key path patch, as in RFC 7396. */
    static Reply merge(JsonCall json) {
        for (int at = 4; at < json.call.count(); at++) {
            at = skipFormat(json.call, at);
        }
        return assign(json, parse(json, 1), Mode.MERGE, "json.merge") ? Reply.OK : Reply.NULL;
    }

    /** Redis accepts the name of the only input format. */
    private static int skipFormat(Call call, int at) {
        if (!call.is(at, "format") || at + 1 == call.count() || !call.is(at + 1, "json")) {
            throw CommandException.syntax();
        }
        return at + 1;
    }

    /** JSON.MSET key path value [key path value ...]. Each must be valid for the document before the command. */
    static Reply mset(JsonCall json) {
        if (json.call.count() % 3 != 1) {
            throw CommandException.arity("json.mset");
        }
        List<Assignment> all = new ArrayList<>();
        for (int at = 1; at < json.call.count(); at += 3) {
            Assignment next = parse(json, at);
            if (!next.path().isRoot()) {
                Update update = Update.open(json, at);
                if (update == null) {
                    throw notAtRoot();
                }
                if (json.first(update.document, next.path()) == null) {
                    nameToAdd(next.path());
                }
            }
            all.add(next);
        }
        all.forEach(assignment -> assign(json, assignment, Mode.SET, "json.mset"));
        return Reply.OK;
    }

    private static Assignment parse(JsonCall json, int keyIndex) {
        Update.head(json, keyIndex); // A cold key aborts the attempt before the value has been parsed.
        return new Assignment(keyIndex, json.path(keyIndex + 1), json.value(keyIndex + 2));
    }

    /** Returns whether the document has changed. */
    private static boolean assign(JsonCall json, Assignment assignment, Mode mode, String event) {
        byte[] head = Update.head(json, assignment.keyIndex());
        boolean isRoot = assignment.path().isRoot();
        Update update;
        if (head == null ? mode == Mode.IF_PRESENT : isRoot && mode == Mode.IF_ABSENT) {
            return false;
        } else if (head == null || (isRoot && mode != Mode.MERGE)) {
            if (!isRoot) {
                throw notAtRoot();
            }
            update = Update.replacing(json, assignment.keyIndex(), head);
            json.valkey.differIf(NULLS, () -> mode == Mode.MERGE && hasNull(assignment.value()));
            update.edit().replace(ROOT, assignment.value().value());
        } else {
            update = Objects.requireNonNull(Update.open(json, assignment.keyIndex()));
            change(json, update, assignment, mode);
        }
        boolean isChanged = update.finish(event);
        json.valkey.differIf("the command has succeeded there, but has no effect here", () -> !isChanged);
        return isChanged;
    }

    private static void change(JsonCall json, Update update, Assignment assignment, Mode mode) {
        Parsed value = assignment.value();
        List<Match> matches = update.matches(assignment.path());
        json.valkey.differIf(
                "it adds a member to every parent that lacks it",
                () -> mayAddSeveral(assignment.path())
                        && update.matches(assignment.path().parent()).size() > matches.size());
        json.valkey.differIf(NULLS, () -> mode == Mode.MERGE && matches.isEmpty() && hasNull(value));
        if (matches.isEmpty() && mode != Mode.IF_PRESENT) {
            JsonValue name = nameToAdd(assignment.path());
            for (Match parent : update.matches(assignment.path().parent())) {
                if (parent.value().kind() == Kind.OBJECT) {
                    json.work.limitDepth(parent.path().length + 1L + value.depth());
                    update.edit().addMember(parent.path(), name, value.value());
                }
            }
        }
        for (Match match : mode == Mode.IF_ABSENT ? List.<Match>of() : Match.outermost(matches)) {
            json.work.limitDepth((long) match.path().length + value.depth());
            json.work.spend(value.value().length() / Work.BYTES_PER_STEP);
            if (mode == Mode.MERGE) {
                merge(update, match.path(), match.value(), value.value());
            } else {
                update.edit().replace(match.path(), value.value());
            }
        }
    }

    private static boolean mayAddSeveral(JsonPath path) {
        return !path.isStatic()
                && path.last() instanceof JsonPath.Names
                && path.steps().stream().noneMatch(JsonPath.Descent.class::isInstance);
    }

    private static boolean hasNull(Parsed patch) {
        return ValkeyEffects.contains(patch.value(), ":null");
    }

    /** Returns the name of the member that a path without matches adds, or throws if it cannot add one. */
    private static JsonValue nameToAdd(JsonPath path) {
        if (!path.isStatic()) {
            throw new CommandException("Err wrong static path");
        }
        if (!(path.last() instanceof JsonPath.Names names)) {
            throw new CommandException("ERR array index out of range");
        }
        return names.names().get(0);
    }

    private static void merge(Update update, long[] path, JsonValue target, JsonValue patch) {
        if (patch.kind() != Kind.OBJECT) {
            update.edit().replace(path, patch);
            return;
        }
        update.edit(); // An empty patch counts as a change too.
        if (target.kind() != Kind.OBJECT) {
            update.edit().replace(path, EMPTY_OBJECT);
        }
        long[] inner = Arrays.copyOf(path, path.length + 1);
        for (Items changes = update.document.items(patch, 0); changes.next(); ) {
            JsonValue object = Objects.requireNonNull(update.document.at(path));
            Items member = update.document.member(object, changes.name());
            Kind kind = changes.value().kind();
            inner[path.length] = member == null ? update.document.count(object) : member.position();
            if (member != null && kind == Kind.NULL) {
                update.edit().remove(inner);
            } else if (member != null) {
                merge(update, inner, member.value(), changes.value());
            } else if (kind == Kind.OBJECT) {
                update.edit().addMember(path, changes.name(), EMPTY_OBJECT);
                merge(update, inner, EMPTY_OBJECT, changes.value());
            } else if (kind != Kind.NULL) {
                update.edit().addMember(path, changes.name(), changes.value());
            } else {
                update.edit(); // The lookup took as long as a change.
            }
        }
    }

    private static CommandException notAtRoot() {
        return new CommandException("ERR new objects must be created at the root");
    }
}
