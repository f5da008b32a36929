package io.cairn.server.command.sortedsets;

import io.cairn.engine.keyspace.batch.HeapReservation;
import io.cairn.engine.types.element.Scored;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.DoubleBinaryOperator;

/**
 * Merges members that occur in several inputs and aggregates their scores.
 *
 * <p>It uses an open-addressing index, because there may be millions of members and map entries would take more memory
 * than the members themselves.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class Union {
    private static final int MIN_SLOTS = 64;

    private final HeapReservation reservation;
    private final List<Scored> members = new ArrayList<>();
    private int[] hashes = new int[MIN_SLOTS / 2]; // by member index
    private int[] slots = new int[MIN_SLOTS]; // member index + 1, or 0 if free; at most half full

    Union(HeapReservation reservation) {
        this.reservation = reservation;
    }

    /** Adds a member, or aggregates its score with the existing one. */
    void add(Scored scored, DoubleBinaryOperator aggregate) {
        int hash = hash(scored);
        int slot = hash & slots.length - 1;
        for (; slots[slot] != 0; slot = slot + 1 & slots.length - 1) {
            int index = slots[slot] - 1;
            Scored known = members.get(index);
            if (hashes[index] == hash && isSame(known, scored)) {
                double score = aggregate.applyAsDouble(known.score(), scored.score());
                members.set(index, new Scored(known.bytes(), known.start(), known.end(), score));
                return;
            }
        }
        reservation.add(scored.end() - scored.start());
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

    /** The members in order of first occurrence. */
    List<Scored> members() {
        return members;
    }
}
