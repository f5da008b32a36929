package io.cairn.server.execution;

import io.cairn.server.command.CommandTable;
import org.jspecify.annotations.Nullable;

/**
 * A client command that has passed admission.
 *
 * <p><i>Confined to the thread that owns its session.</i>
 */
public record Request(CommandTable.Entry entry, byte[][] args, RequestWait waited) {
    /** Creates a request, which continues its earlier waits if it has any. */
    public static Request of(CommandTable.Entry entry, byte[][] args, @Nullable RequestWait earlier) {
        return new Request(entry, args, earlier == null ? new RequestWait() : earlier);
    }
}
