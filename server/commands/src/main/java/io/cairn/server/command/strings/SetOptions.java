package io.cairn.server.command.strings;

import io.cairn.engine.keyspace.MetaRow;
import io.cairn.server.command.Call;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Expiry;
import io.cairn.server.command.KeySpec;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The options of SET and GETEX.
 *
 * <p>{@code expiry} is the index of the time argument, or 0 if there is none, and {@code unit} is its unit.
 * {@code compared} is the index of the argument that the current value is compared with.
 *
 * <p><i>Immutable.</i>
 */
record SetOptions(
        boolean nx,
        boolean xx,
        boolean get,
        boolean keepTtl,
        boolean persist,
        Expiry.Unit unit,
        int expiry,
        @Nullable Comparison comparison,
        int compared) {
    /** Options of SET. */
    static SetOptions ofSet(Call call) {
        return parse(call, 3, true);
    }

    /** Determines how SET accesses its key. */
    static Set<KeySpec.Access> useOfKey(byte[][] args) {
        boolean compares = false;
        for (int at = 3; at < args.length; at++) {
            if (Call.is(args[at], "get")) {
                return Set.of(KeySpec.Access.RW, KeySpec.Access.ACCESS, KeySpec.Access.UPDATE);
            }
            compares |= Comparison.of(args[at]) != null;
        }
        return Set.of(compares ? KeySpec.Access.RW : KeySpec.Access.OW, KeySpec.Access.UPDATE);
    }

    /** Whether a SET has no option except an expiry time. */
    static boolean isUnconditional(byte[][] args) {
        return args.length == 3
                || (args.length == 5
                        && (Call.is(args[3], "ex")
                                || Call.is(args[3], "px")
                                || Call.is(args[3], "exat")
                                || Call.is(args[3], "pxat")));
    }

    /** Options of GETEX. */
    static SetOptions ofGetex(Call call) {
        return parse(call, 2, false);
    }

    /** Parses the options starting at {@code from}: those of SET if {@code set} is true, otherwise those of GETEX. */
    static SetOptions parse(Call call, int from, boolean set) {
        boolean nx = false;
        boolean xx = false;
        boolean get = false;
        boolean keepTtl = false;
        boolean persist = false;
        Expiry.Unit unit = Expiry.Unit.NONE;
        int expiry = 0;
        Comparison comparison = null;
        int compared = 0;
        for (int at = from; at < call.count(); at++) {
            boolean noExpiry = unit == Expiry.Unit.NONE;
            Expiry.Unit asUnit = Expiry.Unit.of(call, at);
            Comparison asComparison = set ? Comparison.of(call.arg(at)) : null;
            if (set && call.is(at, "nx") && !xx) {
                nx = true;
            } else if (set && call.is(at, "xx") && !nx) {
                xx = true;
            } else if (asComparison != null && !nx && !xx && comparison == null && at + 1 < call.count()) {
                comparison = asComparison;
                compared = ++at;
            } else if (set && call.is(at, "get")) {
                get = true;
            } else if (set && call.is(at, "keepttl") && noExpiry) {
                keepTtl = true;
            } else if (!set && call.is(at, "persist") && noExpiry) {
                persist = true;
            } else if (asUnit != Expiry.Unit.NONE
                    && (noExpiry || unit == asUnit)
                    && !keepTtl
                    && !persist
                    && at + 1 < call.count()) {
                unit = asUnit;
                expiry = ++at;
            } else {
                throw CommandException.syntax();
            }
        }
        return new SetOptions(nx, xx, get, keepTtl, persist, unit, expiry, comparison, compared);
    }

    /** The expiration time, or {@link MetaRow#NO_EXPIRY} if no option sets one. */
    long dueMillis(Call call, String command) {
        return unit == Expiry.Unit.NONE ? MetaRow.NO_EXPIRY : unit.dueMillis(call, expiry, command);
    }
}
