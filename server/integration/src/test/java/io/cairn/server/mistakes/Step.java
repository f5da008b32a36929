package io.cairn.server.mistakes;

import java.io.IOException;
import java.util.function.BiPredicate;

/**
 * Something that the operator is about to do.
 *
 * @param destroys the places that the operator deletes in this step, as opposed to what the servers do in consequence
 * @param removes the places that leave their deployment, because they are deleted or given to another one
 */
record Step(
        String description, BiPredicate<Machine, Place> destroys, BiPredicate<Machine, Place> removes, Action action) {
    static final BiPredicate<Machine, Place> NOTHING = (machine, place) -> false;

    /** Performs a step. */
    interface Action {
        /** Returns the outcome, for the list of steps. A refusal is an outcome too. */
        String perform() throws IOException;
    }

    /** A step that gives nothing to another deployment. */
    Step(String description, BiPredicate<Machine, Place> destroys, Action action) {
        this(description, destroys, destroys, action);
    }

    /** A step that deletes nothing. */
    Step(String description, Action action) {
        this(description, NOTHING, action);
    }
}
