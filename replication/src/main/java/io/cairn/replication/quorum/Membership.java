package io.cairn.replication.quorum;

import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The quorum configuration that a primary has announced. While a change is in progress, commits and elections need both
 * the previous and the current quorum.
 *
 * <p><i>Immutable.</i>
 *
 * @param epoch the epoch of the primary
 * @param version raised by every change
 * @param current the quorum in effect, or the one that a change leads to
 * @param previous the quorum that a change in progress replaces, or null
 */
public record Membership(
        Epoch epoch, long version, Quorum current, @Nullable Quorum previous) {
    /** The quorums that commits and elections need. */
    public List<Quorum> quorums() {
        return previous == null ? List.of(current) : List.of(current, previous);
    }

    /** Whether writes wait for replicas, which is false once {@code min-replicas-to-ack} has been lowered to 0. */
    public boolean isSynchronous() {
        return current.acks() > 0;
    }

    /** Whether a node is a member of either quorum. */
    public boolean contains(String node) {
        return current.members().contains(node)
                || (previous != null && previous.members().contains(node));
    }

    /** Whether the given nodes alone could elect one of them and commit its writes. */
    public boolean hasQuorumAmong(Set<String> nodes) {
        return current.count(nodes::contains) > current.acks()
                && quorums().stream()
                        .allMatch(quorum ->
                                quorum.count(nodes::contains) >= Math.max(quorum.electionSize(), quorum.writeSize()));
    }

    /** Whether this membership supersedes another. Every membership supersedes null. */
    public boolean isNewerThan(@Nullable Membership other) {
        return other == null || epoch.isAfter(other.epoch) || (epoch.equals(other.epoch) && version > other.version);
    }

    /** Begins a change. */
    Membership changingTo(Quorum next) {
        return new Membership(epoch, version + 1, next, current);
    }

    /** Ends a change, or overrides the current quorum without one. */
    Membership with(Quorum next) {
        return new Membership(epoch, version + 1, next, null);
    }

    /** The same quorums under a new primary. */
    Membership in(Epoch next) {
        return new Membership(next, version + 1, current, previous);
    }

    /** Parses the result of {@link #toString}, or throws an {@link IllegalArgumentException}. */
    public static Membership parse(String text) {
        String[] parts = Words.split(text, "/", 3);
        return new Membership(
                Epoch.parse(parts[0]),
                Words.number(parts[1]),
                Quorum.parse(parts[2]),
                parts.length > 3 ? Quorum.parse(parts[3]) : null);
    }

    static @Nullable Membership parseOptional(String text) {
        return text.equals(Words.ABSENT) ? null : parse(text);
    }

    /** Returns {@code epoch/version/current[/previous]}. */
    @Override
    public String toString() {
        return epoch + "/" + version + "/" + current + (previous == null ? "" : "/" + previous);
    }
}
