package io.cairn.replication.quorum;

/**
 * The term of office of one primary. Epochs are ordered by number and then by node, so no two nodes take the same one.
 *
 * <p><i>Immutable.</i>
 *
 * @param number greater than that of every epoch that the node knew when it chose this one
 * @param node the ID of the node that is, or wants to be, the primary
 */
public record Epoch(long number, String node) implements Comparable<Epoch> {
    /** Precedes every other epoch. */
    public static final Epoch NONE = new Epoch(0, "0");

    /** Returns a later epoch for a candidate. */
    public Epoch next(String candidate) {
        return new Epoch(number + 1, candidate);
    }

    /** Whether this epoch is later than another. */
    public boolean isAfter(Epoch other) {
        return compareTo(other) > 0;
    }

    /** Returns the later of this epoch and another. */
    public Epoch max(Epoch other) {
        return other.isAfter(this) ? other : this;
    }

    @Override
    public int compareTo(Epoch other) {
        return number != other.number ? Long.compare(number, other.number) : node.compareTo(other.node);
    }

    /** Parses the result of {@link #toString}, or throws an {@link IllegalArgumentException}. */
    public static Epoch parse(String text) {
        String[] parts = Words.split(text, ":", 2);
        return new Epoch(Words.number(parts[0]), Words.id(parts[1]));
    }

    /** Returns {@code number:node}. */
    @Override
    public String toString() {
        return number + ":" + node;
    }
}
