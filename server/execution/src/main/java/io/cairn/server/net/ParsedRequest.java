package io.cairn.server.net;

import io.cairn.server.command.CommandTable;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A request as its connection sent it, not yet admitted.
 *
 * <p><i>Immutable.</i>
 *
 * @param entry the command, null if there is none of that name
 * @param heapBytes what the arguments take of the heap
 */
record ParsedRequest(CommandTable.@Nullable Entry entry, byte[][] args, long heapBytes) {
    private static final Set<String> HTTP_WORDS = Set.of("post", "host:");

    /**
     * Whether a line is one of HTTP. A browser sends what any web page has it send, also to its own machine, and the body could
     * hold commands.
     */
    static boolean isHttp(byte[][] args) {
        return args[0].length <= 5
                && HTTP_WORDS.contains(new String(args[0], StandardCharsets.US_ASCII).toLowerCase(Locale.ROOT));
    }
}
