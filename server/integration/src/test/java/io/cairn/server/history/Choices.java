package io.cairn.server.history;

import java.util.ArrayList;
import java.util.List;

/**
 * Enumerates the outcomes of a computation that makes binary choices, by running it once for each sequence of answers.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class Choices {
    private final List<Boolean> answers = new ArrayList<>();
    private int asked;

    /** Returns the next answer of the current sequence. */
    boolean either() {
        if (asked == answers.size()) {
            answers.add(false);
        }
        return answers.get(asked++);
    }

    /** Moves to the next sequence, and returns false if all have been tried. */
    boolean next() {
        int last = answers.lastIndexOf(false);
        if (last >= 0) {
            answers.subList(last, answers.size()).clear();
            answers.add(true);
        }
        asked = 0;
        return last >= 0;
    }
}
