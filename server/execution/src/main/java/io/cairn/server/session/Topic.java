package io.cairn.server.session;

import java.util.Arrays;

/**
 * The target of a subscription: a channel, a channel pattern, a shard channel, or all commands (MONITOR).
 *
 * <p><i>Immutable.</i>
 */
public record Topic(Kind kind, byte[] name) {
    /** Kinds of topics; the same name under two kinds is two topics. */
    public enum Kind {
        CHANNEL,
        PATTERN,
        SHARD,
        /** Not counted as a subscription, so it does not restrict the client's commands. */
        MONITOR
    }

    /** Every command that runs. */
    public static final Topic COMMANDS = new Topic(Kind.MONITOR, new byte[0]);

    @Override
    public boolean equals(Object other) {
        return other instanceof Topic that && kind == that.kind && Arrays.equals(name, that.name);
    }

    @Override
    public int hashCode() {
        return 31 * kind.ordinal() + Arrays.hashCode(name);
    }
}
