package io.cairn.server.command.json;

import io.cairn.engine.types.json.FloatType;
import io.cairn.engine.types.json.InvalidJsonException;
import io.cairn.engine.types.json.JsonValue;
import io.cairn.engine.types.json.TextParser.Parsed;
import io.cairn.server.command.Call;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Reply;
import io.cairn.server.command.json.DialectRules.Rule;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Objects;

/**
 * JSON.SET and JSON.MERGE, which change the matches of a path or else add one member.
 *
 * <p><i>Immutable.</i>
 */
final class Assignments {
    private static final String NULLS = "it may drop the nulls of a patch that creates a value";

    /** The steps to round the numbers in one byte of text. */
    private static final int ROUNDING_STEPS = 8;

    enum Mode {
        SET,
        IF_ABSENT,
        IF_PRESENT,
        MERGE
    }

    private Assignments() {}

    /** JSON.SET key path value [NX | XX] [FPHA type]. */
    static Reply set(JsonCall json) {
        Call call = json.call;
        Mode mode = Mode.SET;
        FloatType type = null;
        for (int at = 4; at < call.count(); at++) {
            if (mode == Mode.SET && (call.is(at, "nx") || call.is(at, "xx"))) {
                mode = call.is(at, "nx") ? Mode.IF_ABSENT : Mode.IF_PRESENT;
            } else if (call.is(at, "fpha") && json.rules.applies(Rule.ROUNDS_ARRAYS)) {
                type = floatType(call, ++at);
            } else {
                at = skipFormat(call, at);
            }
        }
        if (type != null && type != FloatType.F64 && !json.work.isReplayed()) {
            // Redis keeps the type of such an array, and later computes and compares with it. Cairn has only doubles.
            throw new CommandException("ERR FPHA is supported only with FP64");
        }
        Assignment assignment = Assignment.parse(json, 1);
        return assign(json, type == null ? assignment : rounded(json, assignment, type), mode, "json.set")
                ? Reply.OK
                : Reply.NULL;
    }

    private static FloatType floatType(Call call, int at) {
        if (at == call.count()) {
            throw CommandException.arity("json.set");
        }
        return switch (call.text(at).toLowerCase(Locale.ROOT)) {
            case "fp16" -> FloatType.F16;
            case "bf16" -> FloatType.BF16;
            case "fp32" -> FloatType.F32;
            case "fp64" -> FloatType.F64;
            default -> throw new CommandException("ERR invalid FPHA type");
        };
    }

    private static Assignment rounded(JsonCall json, Assignment assignment, FloatType type) {
        Parsed value = assignment.value();
        json.work.spend((long) value.value().length() * ROUNDING_STEPS);
        try {
            JsonValue rounded = type.roundArrays(value.value(), json.work::reserve);
            json.work.reserve(rounded.length());
            byte[] text = Arrays.copyOfRange(rounded.bytes(), rounded.from(), rounded.to());
            return new Assignment(1, assignment.path(), new Parsed(JsonValue.of(text), value.depth()), text);
        } catch (InvalidJsonException e) {
            throw new CommandException(e.problem());
        }
    }

    /** JSON.MERGE key path patch. */
    static Reply merge(JsonCall json) {
        for (int at = 4; at < json.call.count(); at++) {
            at = skipFormat(json.call, at);
        }
        return assign(json, Assignment.parse(json, 1), Mode.MERGE, "json.merge") ? Reply.OK : Reply.NULL;
    }

    /** Redis accepts the name of the only input format. */
    private static int skipFormat(Call call, int at) {
        if (!call.is(at, "format") || at + 1 == call.count() || !call.is(at + 1, "json")) {
            throw CommandException.syntax();
        }
        return at + 1;
    }

    /** Returns whether the document has changed. */
    static boolean assign(JsonCall json, Assignment assignment, Mode mode, String event) {
        byte[] head = Update.head(json, assignment.keyIndex());
        boolean isRoot = assignment.path().isRoot();
        Update update;
        if (head == null ? mode == Mode.IF_PRESENT : isRoot && mode == Mode.IF_ABSENT) {
            return false;
        } else if (head == null || (isRoot && mode != Mode.MERGE)) {
            if (!isRoot) {
                throw Assignment.notAtRoot();
            }
            update = Update.replacing(json, assignment.keyIndex(), head);
            update.logsAs(assignment.command(json.call));
            json.valkey.differIf(NULLS, () -> mode == Mode.MERGE && hasNull(assignment.value()));
            assignment.applyTo(json, update, List.of(Match.ROOT), false);
        } else {
            update = Objects.requireNonNull(Update.open(json, assignment.keyIndex()));
            update.logsAs(assignment.command(json.call));
            change(json, update, assignment, mode);
        }
        boolean isChanged = update.finish(event);
        json.valkey.differIf("the command has succeeded there, but has no effect here", () -> !isChanged);
        return isChanged;
    }

    private static void change(JsonCall json, Update update, Assignment assignment, Mode mode) {
        List<Match> matches = update.matches(assignment.path());
        json.valkey.differIf(
                "it adds a member to every parent that lacks it",
                () -> mayAddSeveral(assignment.path())
                        && update.matches(assignment.path().parent()).size() > matches.size());
        json.valkey.differIf(NULLS, () -> mode == Mode.MERGE && matches.isEmpty() && hasNull(assignment.value()));
        if (matches.isEmpty() && mode != Mode.IF_PRESENT) {
            JsonValue name = assignment.requireNewName();
            assignment.addTo(json, update, assignment.parents(update), name);
        } else if (mode == Mode.MERGE
                && Match.areNested(Match.sorted(matches))
                && json.rules.applies(Rule.MERGES_ALL)) {
            for (Location location : Location.of(update.document, matches, json.work)) {
                Match match = location.find(update.document); // The patch of an outer match may have removed it.
                if (match != null) {
                    assignment.applyTo(json, update, List.of(match), true);
                }
            }
        } else if (mode != Mode.IF_ABSENT) {
            assignment.applyTo(json, update, Match.outermost(matches), mode == Mode.MERGE);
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
}
