package io.cairn.server.net;

import io.cairn.server.command.CommandTable;
import io.cairn.server.execution.RequestWait;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A decoded request that has not yet passed admission.
 *
 * <p><i>Immutable.</i>
 *
 * @param entry the command, or null if it is unknown
 * @param heapBytes heap used by the arguments
 * @param waited null unless the request has been put back after a wait
 */
record ParsedRequest(
        CommandTable.@Nullable Entry entry,
        byte[][] args,
        long heapBytes,
        @Nullable RequestWait waited) {
    private static final Set<String> HTTP_COMMANDS = Set.of("post", "host:");

    /**
     * Whether the request is a line of HTTP. Any web page can make a browser send a request, even to localhost, and its
     * body could contain commands.
     */
    static boolean isHttp(byte[][] args) {
        return args[0].length <= 5
                && HTTP_COMMANDS.contains(new String(args[0], StandardCharsets.US_ASCII).toLowerCase(Locale.ROOT));
    }
}
