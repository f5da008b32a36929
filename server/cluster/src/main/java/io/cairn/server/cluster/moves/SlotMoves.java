package io.cairn.server.cluster.moves;

import static io.cairn.server.command.Reply.addField;

import io.cairn.platform.time.Clock;
import io.cairn.server.command.Reply;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The registry of this node's atomic slot migrations: those in progress, and up to
 * {@code cluster-slot-migration-log-max-len} finished ones. A slot is in at most one migration in progress.
 *
 * <p><i>Thread-safe.</i>
 */
public final class SlotMoves {
    private final Clock clock;
    private final LongSupplier maxEnded;
    private final Deque<SlotMove> newestFirst = new ArrayDeque<>(); // guarded by this

    /**
     * @param maxEnded the number of finished migrations to keep
     */
    public SlotMoves(Clock clock, LongSupplier maxEnded) {
        this.clock = clock;
        this.maxEnded = maxEnded;
    }

    /**
     * Registers a new migration and returns -1. If one of its slots is already migrating, returns that slot instead and
     * registers nothing.
     */
    public synchronized int begin(SlotMove move) {
        BitSet moving = slots();
        moving.and(move.slots());
        if (moving.isEmpty()) {
            newestFirst.addFirst(move);
            forget();
        }
        return moving.nextSetBit(0);
    }

    private void forget() {
        long ended = newestFirst.stream().filter(move -> move.state().isEnd()).count();
        for (Iterator<SlotMove> oldest = newestFirst.descendingIterator(); ended > maxEnded.getAsLong(); ) {
            if (oldest.next().state().isEnd()) {
                oldest.remove();
                ended--;
            }
        }
    }

    /** Returns the migrations in progress in one direction, oldest first. */
    public synchronized List<SlotMove> inProgress(SlotMove.Direction direction) {
        List<SlotMove> found = new ArrayList<>();
        newestFirst.descendingIterator().forEachRemaining(move -> {
            if (move.direction() == direction && !move.state().isEnd()) {
                found.add(move);
            }
        });
        return found;
    }

    /** Returns the slots of all migrations in progress. */
    public synchronized BitSet slots() {
        BitSet moving = new BitSet();
        newestFirst.stream().filter(move -> !move.state().isEnd()).forEach(move -> moving.or(move.slots()));
        return moving;
    }

    /** Returns the migration with the given name, or null. */
    public synchronized @Nullable SlotMove find(String name) {
        return newestFirst.stream()
                .filter(move -> move.name().equals(name))
                .findFirst()
                .orElse(null);
    }

    /** Returns the reply of CLUSTER GETSLOTMIGRATIONS. */
    public synchronized Reply describe() {
        forget();
        List<Reply> all = new ArrayList<>();
        newestFirst.forEach(move -> all.add(describe(move)));
        return Reply.array(all);
    }

    private Reply describe(SlotMove move) {
        List<Reply> fields = new ArrayList<>();
        addField(fields, "name", Reply.bulk(move.name()));
        addField(fields, "operation", Reply.bulk(move.direction().name()));
        addField(fields, "slot_ranges", Reply.bulk(move.ranges()));
        if (!move.target().isEmpty()) { // A replica does not know the nodes.
            addField(fields, "target_node", Reply.bulk(move.target()));
            addField(fields, "source_node", Reply.bulk(move.source()));
        }
        addField(fields, "create_time", seconds(move.createdMillis()));
        addField(fields, "last_update_time", seconds(move.sinceMillis()));
        addField(fields, "last_ack_time", seconds(move.ackMillis()));
        addField(fields, "state", Reply.bulk(move.state().toString()));
        addField(fields, "message", Reply.bulk(move.message()));
        addField(fields, "cow_size", Reply.ZERO); // Cairn does not fork.
        addField(fields, "remaining_repl_size", Reply.integer(move.unsentBytes()));
        return new Reply.Pairs(fields);
    }

    private Reply seconds(long monotonicMillis) {
        return Reply.integer(clock.toWallMillis(monotonicMillis) / 1000);
    }
}
