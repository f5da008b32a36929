package io.cairn.engine.types.element;

import io.cairn.engine.keyspace.Limits;
import io.cairn.engine.keyspace.batch.HeapReservation;
import java.util.Arrays;
import java.util.Iterator;
import java.util.NoSuchElementException;
import org.jspecify.annotations.Nullable;

/**
 * An insertion-ordered set of byte strings.
 *
 * <p>It tracks whether it has always qualified as an intset. Redis computes a result in a set and stores that set, and
 * a set that has stopped being an intset does not convert back when members are removed.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class MemberSet implements Iterable<byte[]> {
    private static final int INITIAL_CAPACITY = 16;
    private static final int FREE = -1;

    private final @Nullable HeapReservation reservation;
    // In insertion order. A removed member leaves a null.
    private byte[] @Nullable [] members = new byte[INITIAL_CAPACITY][];
    private int[] hashes = new int[INITIAL_CAPACITY];
    private int[] slots =
            new int[2 * INITIAL_CAPACITY]; // member index + 1, or 0 if free; smaller than an object per member
    private int indexed; // number of members that have a hash and a slot
    private int places;
    private int size;
    private boolean hadNonInteger;
    private int peakSize;

    /** Creates a set for a small number of members. */
    public MemberSet() {
        this.reservation = null;
    }

    /** Creates a set whose members are charged to a heap reservation. */
    public MemberSet(HeapReservation reservation) {
        this.reservation = reservation;
    }

    /** Adds a member and returns false if it was already present. */
    public boolean add(byte[] member) {
        int hash = MemberHash.of(member);
        if (find(hash, member) != FREE) {
            return false;
        }
        addNew(member);
        if (places <= hashes.length) {
            hashes[indexed] = hash;
            place(indexed++);
        }
        return true;
    }

    /** Adds a member that is known to be absent. */
    public void addNew(byte[] member) {
        if (places == members.length) {
            members = Arrays.copyOf(members, 2 * places);
        }
        members[places++] = member;
        size++;
        if (reservation != null) {
            reservation.add(member.length);
        }
        hadNonInteger = hadNonInteger || !CanonicalInteger.isCanonical(member);
        peakSize = Math.max(peakSize, size);
    }

    /** Index of the member, or {@link #FREE}. */
    private int find(int hash, byte[] member) {
        index();
        for (int slot = hash & slots.length - 1; slots[slot] != 0; slot = slot + 1 & slots.length - 1) {
            int index = slots[slot] - 1;
            if (hashes[index] == hash && Arrays.equals(members[index], member)) {
                return index;
            }
        }
        return FREE;
    }

    /** Indexes the members added since the last lookup. */
    private void index() {
        if (hashes.length < members.length) {
            hashes = Arrays.copyOf(hashes, members.length);
            slots = new int[2 * members.length];
            for (int index = 0; index < indexed; index++) {
                place(index);
            }
        }
        for (; indexed < places; indexed++) {
            byte[] member = members[indexed];
            if (member != null) {
                hashes[indexed] = MemberHash.of(member);
                place(indexed);
            }
        }
    }

    private void place(int index) {
        int slot = hashes[index] & slots.length - 1;
        while (slots[slot] != 0) {
            slot = slot + 1 & slots.length - 1;
        }
        slots[slot] = index + 1;
    }

    /** Returns whether the set has only ever held integers, and never more than the intset limit. */
    public boolean wasAlwaysIntset(Limits limits) {
        return !hadNonInteger && peakSize <= limits.setMaxIntsetEntries();
    }

    /** Removes a member and returns whether it was present. */
    public boolean remove(byte[] member) {
        int index = find(MemberHash.of(member), member);
        if (index == FREE) {
            return false;
        }
        members[index] = null;
        size--;
        return true;
    }

    /** Number of members. */
    public int size() {
        return size;
    }

    @Override
    public Iterator<byte[]> iterator() {
        return new Iterator<>() {
            private int next;

            @Override
            public boolean hasNext() {
                while (next < places && members[next] == null) {
                    next++;
                }
                return next < places;
            }

            @Override
            public byte[] next() {
                byte[] member = hasNext() ? members[next++] : null;
                if (member == null) {
                    throw new NoSuchElementException();
                }
                return member;
            }
        };
    }
}
