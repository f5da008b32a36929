package io.cairn.server.mistakes;

import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

/** The random choices of one step. Each step has its own generator, so that a race in one does not change the next. */
record Draw(Random random, Deployment deployment, Deployment neighbours) {
    Machine neighbour() {
        return neighbours.machines().get(0);
    }

    <T> T of(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    boolean oneIn(int count) {
        return random.nextInt(count) == 0;
    }

    /** Draws a machine of the deployment, with a preference for primaries. */
    Machine machine() {
        Machine any = of(deployment.machines());
        return oneIn(2) ? any : primaryOf(any);
    }

    /** Returns a primary of the machine's shard, or else that machine. */
    Machine primaryOf(Machine member) {
        return deployment.shardOf(member).stream()
                .filter(machine -> machine.node.isPrimary())
                .findFirst()
                .orElse(member);
    }

    /** Draws another machine of the same shard. */
    Machine partnerOf(Machine machine) {
        return otherThan(machine, deployment.shardOf(machine));
    }

    /** Draws any other machine, which may be the neighbour. */
    Machine otherThan(Machine machine) {
        return oneIn(3) ? neighbour() : otherThan(machine, deployment.machines());
    }

    private Machine otherThan(Machine machine, List<Machine> choices) {
        return of(choices.stream().filter(other -> other != machine).toList());
    }

    List<Machine> all() {
        return Stream.concat(deployment.machines().stream(), neighbours.machines().stream())
                .toList();
    }
}
