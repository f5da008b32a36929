package io.cairn.server.command.sortedsets;

import io.cairn.engine.keyspace.Gathered;
import io.cairn.engine.types.Scored;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.DoubleBinaryOperator;

/**
 * Members that come more than once, each with what came of its scores.
 *
 * <p>An index with open addressing: there may be millions, and objects for a map's entries would take more than they do.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class Union {
    private static final int FEWEST_SLOTS = 64;

    private final Gathered gathered;
    private final List<Scored> members = new ArrayList<>();
    private int[] hashes = new int[FEWEST_SLOTS / 2]; // of members, by index
    private int[] slots = new int[FEWEST_SLOTS]; // index of a member and 1, 0 if free; at most half are taken

    Union(Gathered gathered) {
        this.gathered = gathered;
    }

    /** Adds a member, or unites its score with the one that it has. */
    void add(Scored scored, DoubleBinaryOperator unite) {
        int hash = hash(scored);
        int slot = hash & slots.length - 1;
        for (; slots[slot] != 0; slot = slot + 1 & slots.length - 1) {
            int index = slots[slot] - 1;
            Scored known = members.get(index);
            if (hashes[index] == hash && isSame(known, scored)) {
                double score = unite.applyAsDouble(known.score(), scored.score());
                members.set(index, new Scored(known.bytes(), known.start(), known.end(), score));
                return;
            }
        }
        gathered.add(scored.end() - scored.start());
        if (members.size() == hashes.length) {
            grow();
            slot = freeSlot(hash);
        }
        hashes[members.size()] = hash;
        members.add(scored);
        slots[slot] = members.size();
    }

    private void grow() {
        hashes = Arrays.copyOf(hashes, 2 * hashes.length);
        slots = new int[2 * slots.length];
        for (int index = 0; index < members.size(); index++) {
            slots[freeSlot(hashes[index])] = index + 1;
        }
    }

    private int freeSlot(int hash) {
        int slot = hash & slots.length - 1;
        while (slots[slot] != 0) {
            slot = slot + 1 & slots.length - 1;
        }
        return slot;
    }

    private static int hash(Scored scored) {
        int hash = 1;
        for (int at = scored.start(); at < scored.end(); at++) {
            hash = 31 * hash + scored.bytes()[at];
        }
        hash *= 0x9E3779B9;
        return hash ^ hash >>> 15;
    }

    private static boolean isSame(Scored one, Scored other) {
        return Arrays.equals(one.bytes(), one.start(), one.end(), other.bytes(), other.start(), other.end());
    }

    /** The members in the order in which they came first. */
    List<Scored> members() {
        return members;
    }
}
