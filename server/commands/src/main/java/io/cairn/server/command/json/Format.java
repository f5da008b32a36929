package io.cairn.server.command.json;

import io.cairn.server.command.Call;
import io.cairn.server.command.CommandException;

/**
 * How JSON.GET and JSON.ARRPOP return a value in RESP3.
 *
 * <p><i>Immutable.</i>
 */
enum Format {
    /** As JSON text. */
    STRING,
    /** Numbers, booleans and null in their RESP3 types, and anything else as JSON text. */
    EXPAND1,
    /** Entirely in RESP3 types. */
    EXPAND;

    static boolean isOne(Call call, int index) {
        return call.is(index, "string")
                || call.is(index, "strings")
                || call.is(index, "expand1")
                || call.is(index, "expand");
    }

    /** Parses the argument after FORMAT. */
    static Format parse(JsonCall json, int index) {
        Call call = json.call;
        if (!call.isResp3() && !json.work.isReplayed()) {
            throw new CommandException("ERR FORMAT argument is not supported on RESP2");
        }
        if (!isOne(call, index)) {
            throw new CommandException("ERR wrong reply format");
        }
        return call.is(index, "expand") ? EXPAND : call.is(index, "expand1") ? EXPAND1 : STRING;
    }
}
