package io.cairn.engine.purge;

import java.util.List;
import java.util.Locale;

/**
 * The state of the latest request for a {@link Purge}.
 *
 * <p><i>Immutable.</i>
 *
 * @param obstacles the names of the obstacles for which it is waiting
 */
public record PurgeStatus(State state, List<String> obstacles) {
    /** See {@link Purge} for the transitions. */
    public enum State {
        NONE,
        IN_PROGRESS,
        HELD,
        OK,
        CANCELLED,
        NO_SPACE,
        ERR;

        /** The name in INFO and in the server log. */
        public String code() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    static PurgeStatus of(State state) {
        return new PurgeStatus(state, List.of());
    }
}
