package io.cairn.replication.quorum;

import java.util.Arrays;
import java.util.Collections;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/**
 * The nodes whose acknowledgements count, and how many are needed. Every write quorum has a member in common with every
 * election quorum.
 *
 * <p><i>Immutable.</i>
 *
 * @param acks N, the number of replicas that must have a write
 * @param members the IDs of the primary and its R replicas
 */
public record Quorum(int acks, Set<String> members) {
    /** Makes a sorted copy of the members. */
    public Quorum {
        if (acks < 0 || members.isEmpty()) {
            throw new IllegalArgumentException("invalid quorum acks=" + acks + " members=" + members);
        }
        members = Collections.unmodifiableSet(new TreeSet<>(members));
    }

    /** The size of a write quorum: the primary and N replicas, or all members if there are fewer. */
    public int writeSize() {
        return (int) Math.min(acks + 1L, members.size());
    }

    /** The size of an election quorum, R - N + 1. */
    public int electionSize() {
        return members.size() - writeSize() + 1;
    }

    /** The number of members that satisfy a condition. */
    int count(Predicate<String> condition) {
        return (int) members.stream().filter(condition).count();
    }

    /** The highest offset that a write quorum has reached, given the offset of each member. */
    long reached(ToLongFunction<String> offsets) {
        long[] sorted = new long[members.size()];
        int next = 0;
        for (String member : members) {
            sorted[next++] = offsets.applyAsLong(member);
        }
        Arrays.sort(sorted);
        return sorted[sorted.length - writeSize()];
    }

    /**
     * Whether enough members have adopted a change of the membership. That takes a write quorum, so that every later
     * election learns of the change. Members that are gone take part in no later election and can make up the number,
     * provided that the others are an election quorum, which proves that no later epoch has committed anything.
     */
    boolean accepts(Predicate<String> adopted, Predicate<String> gone) {
        int adopters = count(adopted);
        return adopters >= writeSize() || (adopters >= electionSize() && count(adopted.or(gone)) >= writeSize());
    }

    static Quorum parse(String text) {
        String[] parts = Words.split(text, ":", 2);
        Set<String> members = new TreeSet<>();
        for (String member : Words.split(parts[1], ",", 1)) {
            members.add(Words.id(member));
        }
        return new Quorum((int) Math.min(Words.number(parts[0]), Integer.MAX_VALUE), members);
    }

    /** Returns {@code acks:member,member...}. */
    @Override
    public String toString() {
        return acks + ":" + String.join(",", members);
    }
}
