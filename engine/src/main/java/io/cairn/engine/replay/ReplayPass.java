package io.cairn.engine.replay;

import io.cairn.engine.resp.ProtocolException;
import io.cairn.engine.resp.RequestTooLargeException;
import io.cairn.engine.rows.LargeRows;
import io.cairn.platform.time.Stopwatch;
import java.io.Closeable;
import java.io.IOException;
import java.util.function.LongConsumer;

/**
 * One sequential pass of a {@link Replay} over its log. It cannot continue after a failure, because it has read ahead.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class ReplayPass implements Closeable {
    /** Slow commands are committed at this interval, so that the applied offset shows the apply rate. */
    private static final long COMMIT_NANOS = 50_000_000;

    private final ReplayLog.Reader reader;
    private final CommandApplier applier;
    private final CommandLookahead commands;

    /** @param commands the applier's view of the reader */
    ReplayPass(ReplayLog.Reader reader, CommandApplier applier, CommandLookahead commands) {
        this.reader = reader;
        this.applier = applier;
        this.commands = commands;
    }

    /** Returns the position after the last unit that has been executed, which a failure may have left uncommitted. */
    long executed() {
        return applier.executed();
    }

    /** Returns the position up to which everything is committed. */
    long committed() {
        return applier.committed();
    }

    /** Applies and commits the units that begin before a position. */
    void applyUntil(long position) throws IOException {
        long now = 0;
        long committedNanos = Stopwatch.nanos();
        LongConsumer outer = LargeRows.ask(applier::reserveForRow);
        try {
            while (commands.position() < position || applier.isWithinUnit()) {
                byte[][] args = commands.next(applier.db(), applier.spareBytes());
                if (args == null) {
                    if (applier.isWithinUnit()) {
                        throw new ProtocolException("the WAL ends within a transaction");
                    }
                    break;
                }
                now = reader.millisAt(commands.position());
                applier.take(args, commands.position(), now);
                if (!applier.isWithinUnit() && applier.recentNanos() - committedNanos > COMMIT_NANOS) {
                    applier.commit(now);
                    committedNanos = Stopwatch.nanos();
                }
            }
            applier.commit(now);
        } catch (RequestTooLargeException e) {
            applier.commit(now);
            throw applier.tooLarge(new byte[0]);
        } finally {
            LargeRows.ask(outer);
            applier.abandon();
        }
    }

    @Override
    public void close() throws IOException {
        reader.close();
    }
}
