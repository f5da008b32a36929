package io.cairn.server.command.hashes;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.types.hash.HashEdit;
import io.cairn.engine.types.hash.Hashes;
import io.cairn.server.command.Call;

/**
 * Helpers shared by the hash commands.
 *
 * <p><i>Immutable.</i>
 */
final class HashCalls {
    private HashCalls() {}

    /** Opens the hash at the first argument for editing. */
    static HashEdit edit(Call call) {
        return Hashes.edit(call.batch(), call.db(), call.arg(1), call.write(1, ValueType.HASH));
    }
}
