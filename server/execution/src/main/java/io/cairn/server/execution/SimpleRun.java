package io.cairn.server.execution;

import io.cairn.engine.keyspace.ack.Dependency;
import io.cairn.engine.keyspace.batch.BatchNeeds;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.platform.time.Stopwatch;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.Flag;
import io.cairn.server.command.Reply;
import io.cairn.server.session.Session;
import org.jspecify.annotations.Nullable;

/**
 * Executes a <em>run</em>: consecutive {@linkplain CommandTable.Entry#isSimple simple} commands that one client has
 * pipelined, and that share one admission and one batch.
 *
 * <p>Most checks of {@link Admission}, {@link Pause} and {@link Worker} depend only on the node, the session and the
 * flags of a command. Once a simple command has passed them and succeeded, the following ones with the same flags skip
 * them. That is correct for these reasons:
 *
 * <ul>
 *   <li>A simple command does not change its session, and any other command ends the run.
 *   <li>A commit ends the run, and neither the role nor a pause changes while a batch is open.
 *   <li>All requests of a run had arrived when it was admitted, so any other change is concurrent with them.
 * </ul>
 *
 * <p>The checks that depend on the arguments are made for each command: arity, permissions, size, key locks and the
 * cluster slot. A run never refuses a command and never waits. It leaves that command to the {@link Worker} instead,
 * without an effect.
 *
 * <p>The slow log and the latency histograms need the duration of each command, so the end of one command is also the
 * start of the next. The wall clock is read only by a command that needs it.
 *
 * <p><i>Confined to the client's event loop thread.</i>
 */
public final class SimpleRun {
    private final Worker worker;
    private final CommittableBatch batch;
    private final Admission admission;
    private final Recipient client;

    private int admittedKinds; // one bit for each combination of flags
    private long cycle; // of the batch in which they were admitted
    private @Nullable Dependency outer;
    private long beganNanos;

    /** Creates the runs of a client, which share the batch of {@code worker}. */
    public SimpleRun(Worker worker, Admission admission, Recipient client) {
        this.worker = worker;
        this.batch = worker.batch();
        this.admission = admission;
        this.client = client;
    }

    /** Notes that a command is about to pass admission, which counts only until the open batch commits. */
    public void admitting() {
        if (cycle != batch.cycle()) {
            cycle = batch.cycle();
            reset();
        }
    }

    /** Notes that the worker has executed that command. */
    public void executed(CommandTable.Entry entry, Reply reply) {
        admittedKinds = entry.isSimple() && !(reply instanceof Reply.Error) ? admittedKinds | kind(entry) : 0;
    }

    /** Forgets all admissions, because the client was refused, or has new requests. */
    public void reset() {
        admittedKinds = 0;
    }

    private static int kind(CommandTable.Entry entry) {
        int flags =
                (entry.is(Flag.READONLY) ? 1 : 0) | (entry.is(Flag.WRITE) ? 2 : 0) | (entry.is(Flag.DENYOOM) ? 4 : 0);
        return 1 << flags;
    }

    private boolean isAdmitted(CommandTable.Entry entry) {
        return entry.isSimple() && (admittedKinds & kind(entry)) != 0 && cycle == batch.cycle();
    }

    /** Begins a run if {@code first} may be part of one. If it returns true, the caller must call {@link #end}. */
    public boolean begin(CommandTable.Entry first) {
        Session session = client.session();
        // ASKING applies to one command, and a subscriber gets the events of each command directly after its reply.
        if (!isAdmitted(first)
                || session.slots().isAsking()
                || session.subscriptions().any()) {
            return false;
        }
        outer = batch.dependencies().switchTo(session.dependency());
        beganNanos = Stopwatch.nanos();
        return true;
    }

    /** Executes and answers the next command. Returns false, without an effect, if it cannot be part of the run. */
    public boolean tryExecute(CommandTable.Entry entry, byte[][] args, @Nullable RequestWait waited) {
        Session session = client.session();
        if (!isAdmitted(entry)
                || args.length > BatchNeeds.ROWS_ON_LOOP_MAX
                || session.isClosing()
                || !admission.acceptsArguments(session, entry, args)) {
            return false;
        }
        CostMeter meter = CostMeter.ofThread();
        CostMeter.Start start = meter.start(batch, beganNanos);
        Reply reply = worker.runSimple(session, entry, args);
        if (reply == null) {
            return false;
        }
        worker.answer(client, reply, entry.is(Flag.WRITE));
        beganNanos = Stopwatch.nanos();
        meter.serve(waited);
        worker.recorder().ran(batch, session, entry, args, reply, meter.end(start, batch, beganNanos));
        return true;
    }

    /** Ends the run. Its replies must not be sent before. */
    public void end() {
        batch.dependencies().switchTo(outer);
    }
}
