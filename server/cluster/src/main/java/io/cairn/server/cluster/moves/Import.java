package io.cairn.server.cluster.moves;

import io.cairn.engine.replay.CommandPrefetcher;
import io.cairn.engine.replay.UnitHeap;
import io.cairn.engine.resp.RequestDecoder;
import io.cairn.engine.resp.RequestTooLargeException;
import io.cairn.platform.time.Clock;
import io.cairn.platform.time.Stopwatch;
import io.cairn.server.cluster.ClusterControl;
import io.cairn.server.cluster.moves.SlotMove.State;
import io.cairn.server.command.Call;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Numbers;
import io.cairn.server.session.Session;
import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The target side of one atomic slot migration, from the source's first message until the link is closed.
 *
 * <pre>
 *   WAITING_FOR_ACK --ACK--> RECEIVING_SNAPSHOT --SNAPSHOT-EOF, send REQUEST-PAUSE--> WAITING_FOR_PAUSED
 *     --PAUSED, wait for the disk and the replicas, send REQUEST-FAILOVER--> FAILOVER_REQUESTED
 *     --FAILOVER-GRANTED--> FAILOVER_GRANTED --this node owns the slots--> over
 *   any --an error, or the link is lost--> CLEANING_UP, over
 * </pre>
 *
 * The owner of the slots at that point determines whether the import has succeeded.
 *
 * <p><i>Confined to the import thread.</i>
 */
final class Import {
    private static final Logger LOG = LoggerFactory.getLogger(Import.class);
    private static final long TIME_SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final long TURN_NANOS = TimeUnit.MICROSECONDS.toNanos(200);
    private static final int INPUT_BYTES = 256 << 10;

    /** The timeout for persisting and replicating the snapshot, of which replicas may have much left to apply. */
    private static final long SNAPSHOT_SAFE_MILLIS = TimeUnit.MINUTES.toMillis(10);

    /** The same timeout while the source has paused writes, which Valkey does for at most ten seconds. */
    private static final long PAUSED_SAFE_MILLIS = 5_000;

    private final SlotMove move;
    private final Session session;
    private final ImportLink link;
    private final ImportedWrites writes;
    private final ClusterControl control;
    private final Clock clock;
    private final Safety safety;
    private final RequestDecoder decoder = RequestDecoder.ofStream();
    private final ByteBuffer input = ByteBuffer.allocate(INPUT_BYTES);
    private final CommandPrefetcher prefetcher;
    private long position; // The number of bytes decoded.
    private int db;
    private volatile long askedMillis; // When the takeover was requested.
    private volatile boolean isUnsafe;
    private boolean isOver;

    /** Waits until everything in the WAL so far is durable and replicated. */
    interface Safety {
        /**
         * @param then called on any thread, with false if the wait timed out
         */
        void await(long maxMillis, Consumer<Boolean> then);
    }

    Import(
            SlotMove move,
            Session session,
            ImportLink link,
            ImportedWrites writes,
            ClusterControl control,
            Clock clock,
            Safety safety) {
        this.move = move;
        this.session = session;
        this.link = link;
        this.writes = writes;
        this.prefetcher = writes.newPrefetcher(() -> input);
        this.control = control;
        this.clock = clock;
        this.safety = safety;
    }

    /** Processes received input for one time slice. Returns whether more may be pending. */
    boolean run() {
        if (writes.isBusyBeside(move)) {
            LockSupport.parkNanos(TURN_NANOS);
            return true;
        }
        long startNanos = Stopwatch.nanos();
        boolean isLast = link.isClosed();
        try {
            for (ByteBuf next = link.take(); next != null; next = link.take()) {
                take(next);
                if (isOver) {
                    return false;
                }
                if (Stopwatch.nanos() - startNanos > TIME_SLICE_NANOS) {
                    writes.commit();
                    return true;
                }
            }
            writes.commit();
            if (isLast) {
                fail("Connection lost to source");
            }
        } catch (RequestTooLargeException e) {
            fail("A command or an element exceeds the heap of the target: raise its memory-budget");
        } catch (CommandException e) {
            fail("Failed to process command during slot migration. " + e.reply());
        } catch (RuntimeException | Error e) {
            LOG.debug("slot import failed move={}", move, e);
            fail("Failed to process command during slot migration. " + e.getMessage());
        } finally {
            writes.abandon();
        }
        return false;
    }

    /** Returns whether the import has finished with its link. */
    boolean isOver() {
        return isOver;
    }

    /** Checks for timeouts. */
    void tick(long timeoutMillis) {
        if (isUnsafe) {
            fail("Timed out waiting for the target's disk or replicas");
        } else if (link.silentMillis() > timeoutMillis) {
            fail("Timed out after too long with no interaction");
        }
    }

    /** Fails the import and closes the link. The source keeps the slots unless it has granted the takeover. */
    void fail(String reason) {
        if (!isOver) {
            LOG.warn("slot import failed move={} source={} reason=\"{}\"", move, move.source(), reason);
            move.end(State.CLEANING_UP, reason, clock.monotonicMillis());
            end();
        }
    }

    private void end() {
        isOver = true;
        decoder.abandon();
        writes.abandon();
        writes.releaseHeap(move);
        link.close();
    }

    private void take(ByteBuf bytes) {
        try {
            while (bytes.isReadable() && !isOver) {
                input.limit(Math.min(input.capacity(), input.position() + bytes.readableBytes()));
                bytes.readBytes(input);
                input.flip();
                for (byte[][] args = decode(); args != null; args = decode()) {
                    take(args);
                    writes.releaseHeap(move);
                    if (isOver) {
                        return;
                    }
                }
                input.compact();
            }
        } finally {
            bytes.release();
        }
    }

    private byte @Nullable [][] decode() {
        int from = input.position();
        decoder.failAbove(UnitHeap.MAX_BYTES / 2);
        byte[][] args = decoder.next(input);
        position += input.position() - from;
        if (args != null || decoder.isWithinRequest()) {
            writes.reserveForCommand(move, decoder.requestHeapBytes());
            decoder.expectAll();
        }
        return args;
    }

    private void take(byte[][] args) {
        if (args.length == 0 || isSkipped(args[0])) {
            return;
        }
        if (args.length >= 3 && Call.is(args[0], "cluster") && Call.is(args[1], "syncslots")) {
            ConsumerTimes times = move.state() == State.RECEIVING_SNAPSHOT ? ConsumerTimes.parse(args) : null;
            if (times == null) {
                handleSyncSlots(args[2]);
            } else {
                writes.run(move, session, db, times.command(), batch -> times.apply(batch, db));
            }
        } else if (args.length == 2 && Call.is(args[0], "select")) {
            db = (int) Numbers.parseLong(args[1]);
        } else if (move.state() == State.WAITING_FOR_ACK || move.state() == State.FAILOVER_REQUESTED) {
            throw new CommandException("Unexpected state machine transition");
        } else {
            if (prefetcher.advance(position, db)) {
                writes.commit();
                prefetcher.await(position);
            }
            writes.run(move, session, db, args, batch -> {});
        }
    }

    /** Transaction boundaries can be skipped, because clients cannot see the keys yet. */
    private static boolean isSkipped(byte[] name) {
        return Call.is(name, "multi") || Call.is(name, "exec") || Call.is(name, "ping");
    }

    private void handleSyncSlots(byte[] word) {
        if (Call.is(word, "ack")) {
            if (move.state() == State.WAITING_FOR_ACK) {
                go(State.RECEIVING_SNAPSHOT);
                link.acknowledge();
            }
            move.heard(clock.monotonicMillis());
        } else if (Call.is(word, "snapshot-eof") && move.state() == State.RECEIVING_SNAPSHOT) {
            db = 0; // Valkey's change stream starts in database 0, possibly without a SELECT.
            go(State.WAITING_FOR_PAUSED);
            writes.commit();
            safety.await(
                    // Waiting now shortens the write pause later.
                    SNAPSHOT_SAFE_MILLIS, isSafe -> ask(isSafe, "REQUEST-PAUSE"));
        } else if (Call.is(word, "paused") && move.state() == State.WAITING_FOR_PAUSED) {
            go(State.FAILOVER_REQUESTED);
            writes.commit();
            writes.requireWanted(move);
            safety.await(PAUSED_SAFE_MILLIS, isSafe -> ask(isSafe, "REQUEST-FAILOVER"));
        } else if (Call.is(word, "failover-granted") && move.state() == State.FAILOVER_REQUESTED) {
            go(State.FAILOVER_GRANTED);
            writes.requireWanted(move);
            control.takeOver(move.slots(), move.source(), askedMillis);
            end();
        } else if (!Call.is(word, "capa")) {
            throw new CommandException("Unexpected state machine transition");
        }
    }

    private void ask(boolean isSafe, String word) {
        if (isSafe) {
            askedMillis = clock.monotonicMillis();
            link.say(word);
        } else {
            isUnsafe = true;
        }
    }

    private void go(State next) {
        move.state(next, clock.monotonicMillis());
    }
}
