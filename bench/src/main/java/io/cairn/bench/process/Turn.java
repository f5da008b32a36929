package io.cairn.bench.process;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * What one of several contenders does in a round.
 *
 * <p><i>Confined to the calling thread.</i>
 */
@FunctionalInterface
public interface Turn<C, R> {
    /** Returns the result of a round, whose number counts from 1. */
    R take(C contender, int round) throws IOException, InterruptedException;

    /** Gives each contender a turn per round, in rotating order, and returns the results by contender and round. */
    static <C, R> List<List<R>> rotate(List<C> contenders, int rounds, Turn<C, R> turn)
            throws IOException, InterruptedException {
        List<List<R>> results = new ArrayList<>();
        contenders.forEach(contender -> results.add(new ArrayList<>()));
        for (int round = 0; round < rounds; round++) {
            for (int i = 0; i < contenders.size(); i++) {
                int index = (round + i) % contenders.size();
                results.get(index).add(turn.take(contenders.get(index), round + 1));
            }
        }
        return results;
    }
}
