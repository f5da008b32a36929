package io.cairn.server.command.sortedsets;

import static io.cairn.server.command.KeySpec.Access.ACCESS;
import static io.cairn.server.command.KeySpec.Access.OW;
import static io.cairn.server.command.KeySpec.Access.RO;
import static io.cairn.server.command.KeySpec.Access.UPDATE;

import io.cairn.engine.keyspace.batch.HeapReservation;
import io.cairn.engine.types.MemberWalk;
import io.cairn.engine.types.element.Scored;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Flag;
import io.cairn.server.command.KeySpec;
import io.cairn.server.command.Reply;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.LongStream;

/**
 * The union, intersection and difference of sorted sets and plain sets, whose members have the score 1.
 *
 * <p>Unions and intersections process their inputs from smallest to largest, as Redis does, because the order affects
 * floating-point sums.
 *
 * <p><i>Immutable.</i>
 */
final class Algebra {
    private static final String[] LOGGED = {Command.AS_CALLED, SortedSetEffects.DELETED, SortedSetEffects.STORED};

    private Algebra() {}

    private enum Operation {
        UNION,
        INTERSECTION,
        DIFFERENCE
    }

    private enum Aggregate {
        SUM,
        MIN,
        MAX,
        COUNT;

        /** What an input contributes for a member. COUNT sums the weights and ignores the scores. */
        double weighted(double score, double weight) {
            return this == COUNT ? weight : score * weight;
        }

        double of(double one, double other) {
            return switch (this) {
                case SUM, COUNT -> zeroIfNan(one + other);
                case MIN -> other < one ? other : one;
                case MAX -> other > one ? other : one;
            };
        }
    }

    static List<Command> commands() {
        return List.of(
                read("zunion", Operation.UNION).build(),
                read("zinter", Operation.INTERSECTION).build(),
                read("zdiff", Operation.DIFFERENCE).build(),
                store("zunionstore", Operation.UNION).logs(LOGGED).build(),
                store("zinterstore", Operation.INTERSECTION).logs(LOGGED).build(),
                store("zdiffstore", Operation.DIFFERENCE).build(),
                SortedSetCalls.declare("zintercard", -3, Algebra::zintercard, Flag.READONLY, Flag.MOVABLEKEYS)
                        .keys(KeySpec.count(1, RO, ACCESS))
                        .build());
    }

    private static Command.Builder read(String name, Operation operation) {
        return SortedSetCalls.declare(name, -3, call -> reply(call, name, operation), Flag.READONLY, Flag.MOVABLEKEYS)
                .keys(KeySpec.count(1, RO, ACCESS));
    }

    private static Command.Builder store(String name, Operation operation) {
        return SortedSetCalls.declare(
                        name, -4, call -> store(call, name, operation), Flag.WRITE, Flag.DENYOOM, Flag.MOVABLEKEYS)
                .keys(KeySpec.one(1, OW, UPDATE), KeySpec.count(2, RO, ACCESS));
    }

    /** The arguments starting at {@code numkeys}. */
    private static final class Inputs {
        private final List<Input> inputs = new ArrayList<>();
        private Aggregate aggregate = Aggregate.SUM;
        private boolean counts; // whether any AGGREGATE option is COUNT
        private boolean withScores;
        private long limit;

        Inputs(Call call, String command, int at, Operation operation, boolean store, boolean countOnly) {
            long keys = call.integer(at);
            if (keys < 1) {
                throw new CommandException("ERR at least 1 input key is needed for '" + command + "' command");
            }
            if (keys > call.count() - at - 1) {
                throw CommandException.syntax();
            }
            int optionsAt = at + 1 + (int) keys;
            for (int i = at + 1; i < optionsAt; i++) {
                inputs.add(Input.of(call, i, store));
            }
            boolean combines = operation != Operation.DIFFERENCE && !countOnly;
            for (int i = optionsAt; i < call.count(); ) {
                int left = call.count() - i;
                if (combines && left > keys && call.is(i, "weights")) {
                    weights(call, i + 1);
                    i += 1 + (int) keys;
                } else if (combines && left > 1 && call.is(i, "aggregate")) {
                    aggregate = aggregate(call, i + 1);
                    counts |= aggregate == Aggregate.COUNT;
                    i += 2;
                } else if (!store && !countOnly && call.is(i, "withscores")) {
                    withScores = true;
                    i++;
                } else if (countOnly && left > 1 && call.is(i, "limit")) {
                    limit = call.atLeast(i + 1, 0, "LIMIT can't be negative");
                    i += 2;
                } else {
                    throw CommandException.syntax();
                }
            }
            long members = limit == 0 ? maxSize(operation) : 0;
            call.batch()
                    .needs()
                    .expectRows(inputs.stream()
                            .mapToLong(input -> input.rowsFor(members))
                            .sum());
        }

        private void weights(Call call, int at) {
            for (int i = 0; i < inputs.size(); i++) {
                double weight = call.doubleOrNan(at + i);
                if (Double.isNaN(weight)) {
                    throw new CommandException("ERR weight value is not a float");
                }
                inputs.set(i, inputs.get(i).weighted(weight));
            }
        }

        private static Aggregate aggregate(Call call, int at) {
            if (call.is(at, "sum")) {
                return Aggregate.SUM;
            }
            if (call.is(at, "min")) {
                return Aggregate.MIN;
            }
            if (call.is(at, "max")) {
                return Aggregate.MAX;
            }
            if (call.is(at, "count")) {
                return Aggregate.COUNT;
            }
            throw CommandException.syntax();
        }

        /** The maximum number of members in the result. */
        long maxSize(Operation operation) {
            LongStream sizes = inputs.stream().mapToLong(Input::size);
            return switch (operation) {
                case UNION -> sizes.sum();
                case INTERSECTION -> sizes.min().orElse(0);
                case DIFFERENCE -> inputs.get(0).size();
            };
        }

        void smallestFirst() {
            inputs.sort(Comparator.comparingLong(Input::size));
        }
    }

    private static Reply reply(Call call, String command, Operation operation) {
        Inputs inputs = new Inputs(call, command, 1, operation, false, false);
        List<Scored> result = result(inputs, operation, call.batch().needs().gather(inputs.maxSize(operation)));
        result.sort(Scored::compare);
        SortedSetCalls.Members members = new SortedSetCalls.Members(call, inputs.withScores, call.isResp3());
        result.forEach(members::add);
        return members.reply();
    }

    private static Reply store(Call call, String command, Operation operation) {
        Inputs inputs = new Inputs(call, command, 2, operation, true, false);
        HeapReservation reservation = call.batch().needs().gather(inputs.maxSize(operation));
        List<Scored> result = result(inputs, operation, reservation);
        boolean replaces = inputs.counts && call.batch().writeHead(call.db(), call.arg(1)) != null;
        Reply stored = RangeCommands.store(call, command, call.arg(1), result);
        if (inputs.counts) { // replicas before Redis 8.8 would reject the option
            SortedSetEffects.stored(call, call.arg(1), replaces, result);
        }
        return stored;
    }

    private static Reply zintercard(Call call) {
        Inputs inputs = new Inputs(call, "zintercard", 1, Operation.INTERSECTION, false, true);
        inputs.smallestFirst();
        long[] count = {0};
        try (Others others = new Others(inputs)) {
            inputs.inputs.get(0).forEachMember(member -> !others.allHave(member) || ++count[0] != inputs.limit);
        }
        return Reply.integer(count[0]);
    }

    private static List<Scored> result(Inputs inputs, Operation operation, HeapReservation reservation) {
        List<Scored> result = new ArrayList<>();
        switch (operation) {
            case UNION -> {
                return unite(inputs, reservation);
            }
            case INTERSECTION ->
                intersect(inputs, scored -> {
                    reservation.add(scored.end() - scored.start());
                    return result.add(scored);
                });
            case DIFFERENCE ->
                subtract(inputs, scored -> {
                    reservation.add(scored.end() - scored.start());
                    result.add(scored);
                });
        }
        return result;
    }

    private static List<Scored> unite(Inputs inputs, HeapReservation reservation) {
        inputs.smallestFirst();
        Union union = new Union(reservation);
        for (Input input : inputs.inputs) {
            input.forEach(scored -> {
                double score = zeroIfNan(inputs.aggregate.weighted(scored.score(), input.weight()));
                union.add(new Scored(scored.bytes(), scored.start(), scored.end(), score), inputs.aggregate::of);
                return true;
            });
        }
        return union.members();
    }

    /** Passes each member of the intersection to {@code visitor} until it returns false. */
    private static void intersect(Inputs inputs, Predicate<Scored> visitor) {
        inputs.smallestFirst();
        Input first = inputs.inputs.get(0);
        try (Others others = new Others(inputs)) {
            first.forEach(scored -> {
                double score = zeroIfNan(inputs.aggregate.weighted(scored.score(), first.weight()));
                for (Input.Scores other : others.scores) {
                    double found = other.of(scored);
                    if (Double.isNaN(found)) {
                        return true;
                    }
                    score = inputs.aggregate.of(score, inputs.aggregate.weighted(found, other.weight()));
                }
                return visitor.test(new Scored(scored.bytes(), scored.start(), scored.end(), score));
            });
        }
    }

    private static void subtract(Inputs inputs, Consumer<Scored> visitor) {
        try (Others others = new Others(inputs)) {
            inputs.inputs.get(0).forEach(scored -> {
                if (!others.anyHas(scored)) {
                    visitor.accept(scored);
                }
                return true;
            });
        }
    }

    /** Looks up the members of the first input in all other inputs. */
    private static final class Others implements AutoCloseable {
        private final List<Input.Scores> scores = new ArrayList<>();

        Others(Inputs inputs) {
            Input first = inputs.inputs.get(0);
            for (Input other : inputs.inputs.subList(1, inputs.inputs.size())) {
                scores.add(other.scoresFor(first, scores.size() < MemberWalk.MAX_OPEN));
            }
        }

        boolean allHave(Scored member) {
            for (Input.Scores other : scores) {
                if (!other.has(member)) {
                    return false;
                }
            }
            return true;
        }

        boolean anyHas(Scored member) {
            for (Input.Scores other : scores) {
                if (other.has(member)) {
                    return true;
                }
            }
            return false;
        }

        @Override
        public void close() {
            scores.forEach(Input.Scores::close);
        }
    }

    private static double zeroIfNan(double score) {
        return Double.isNaN(score) ? 0 : score;
    }
}
