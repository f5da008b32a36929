package io.cairn.server.mistakes;

import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Makes mistakes on one deployment, with writes and ordinary work in between, and checks the invariant after each step. */
final class Operator {
    private static final Logger LOG = LoggerFactory.getLogger(Operator.class);

    /** A step has had its effect if healthy nodes have not changed for this long. A later effect is found after the next step. */
    private static final long QUIET_MILLIS = 160;

    /** The same for nodes with a problem, which may be about to reconnect or to hold an election. */
    private static final long UNHEALTHY_QUIET_MILLIS = Topology.NODE_TIMEOUT_MILLIS * 3 / 2;

    private static final long MAX_SETTLING_MILLIS = 4000;

    /** The nodes are not read at one instant, and notice a problem after a delay, so a violation must last. */
    private static final long VIOLATION_MILLIS = 20_000;

    private static final long POLL_MILLIS = 80;

    private final Random random;
    private final Deployment deployment;
    private final Deployment neighbours;
    private final List<Machine> machines;
    private final Recovery recovery;
    private final List<Invariant> invariants;
    private final List<String> steps = new ArrayList<>();
    private int writes;

    Operator(Testbed testbed, Topology topology, Random random) throws IOException {
        this.random = random;
        deployment = Deployment.create(testbed, topology, random);
        neighbours = Deployment.createNeighbour(testbed, topology, random);
        machines = nextDraw().all();
        recovery = new Recovery(testbed, topology, machines);
        invariants = List.of(new Invariant(deployment, recovery), new Invariant(neighbours, recovery));
    }

    void make(int mistakes) throws IOException {
        try {
            write();
            for (Machine machine : machines) {
                machine.awaitArchived();
            }
            Await.await(
                    "a healthy deployment",
                    () -> deployment.machines().stream().noneMatch(Machine::hasProblem) && deployment.isStatusOk());
            perform(Routines::takeSnapshots, 0);
            for (int i = 0; i < mistakes; i++) {
                write();
                if (random.nextBoolean()) {
                    perform(Routines::draw, QUIET_MILLIS);
                    write();
                }
                perform(Mistakes::draw, UNHEALTHY_QUIET_MILLIS);
                if (random.nextBoolean()) {
                    applyRemedies();
                }
            }
            awaitQuiet(UNHEALTHY_QUIET_MILLIS);
            check();
        } catch (AssertionError | IOException | RuntimeException e) {
            throw new AssertionError(e.getMessage() + report(), e);
        }
    }

    private void applyRemedies() throws IOException {
        if (random.nextBoolean()) {
            write();
        }
        perform(Routines::rejoin, UNHEALTHY_QUIET_MILLIS / 3);
        perform(Routines::claim, 0);
        if (random.nextBoolean()) {
            perform(Routines::deleteCopies, 0);
        }
    }

    private Draw nextDraw() {
        return new Draw(new Random(random.nextLong()), deployment, neighbours);
    }

    private void write() throws IOException {
        int keys = invariants.stream().mapToInt(Invariant::write).sum();
        record("write " + writes++ + " adds " + keys + " keys");
        awaitQuiet(POLL_MILLIS);
    }

    private void perform(Function<Draw, Step> kind, long unhealthyQuietMillis) throws IOException {
        Step step = kind.apply(nextDraw());
        recovery.observe();
        for (Invariant invariant : invariants) {
            invariant.prepareFor(step);
        }
        record(step.description());
        String outcome = step.action().perform();
        if (!outcome.isEmpty()) {
            record("    " + outcome.strip());
        }
        settle(unhealthyQuietMillis);
        check();
    }

    private void record(String line) {
        LOG.info("operator: {}", line);
        steps.add(line);
    }

    /** Waits until the nodes have not changed for a while, and for the given time if one of them has a problem. */
    private void settle(long unhealthyQuietMillis) throws IOException {
        awaitQuiet(Math.min(QUIET_MILLIS, unhealthyQuietMillis));
        if (unhealthyQuietMillis > QUIET_MILLIS && machines.stream().anyMatch(Machine::hasProblem)) {
            awaitQuiet(unhealthyQuietMillis - QUIET_MILLIS);
        }
    }

    private void awaitQuiet(long quietMillis) throws IOException {
        long start = System.nanoTime();
        long[] changed = {start};
        String[] last = {""};
        Await.await("the nodes settle", () -> {
            String state = machines.stream().map(Machine::state).toList().toString();
            if (!state.equals(last[0])) {
                last[0] = state;
                changed[0] = System.nanoTime();
            }
            if (millisSince(changed[0]) >= quietMillis || millisSince(start) >= MAX_SETTLING_MILLIS) {
                return true;
            }
            Thread.sleep(Math.max(POLL_MILLIS, quietMillis / 4));
            return false;
        });
    }

    private void check() throws IOException {
        recovery.observe();
        for (Invariant invariant : invariants) {
            long start = System.nanoTime();
            Await.await("the invariant holds", () -> {
                recovery.failures.clear();
                boolean isLate = millisSince(start) >= VIOLATION_MILLIS;
                String violation = invariant.violation();
                if (violation.isEmpty()) {
                    return true;
                } else if (isLate) {
                    throw new AssertionError(violation);
                }
                Thread.sleep(3 * POLL_MILLIS);
                return false;
            });
        }
    }

    private static long millisSince(long nanos) {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - nanos);
    }

    private String report() {
        return section("steps", steps)
                + section("nodes", machines.stream().map(Machine::describe).toList())
                + section(
                        "failed attempts to recover",
                        recovery.failures.stream().distinct().toList());
    }

    private static String section(String title, List<String> lines) {
        return lines.isEmpty() ? "" : "\n" + title + ":\n  " + String.join("\n  ", lines);
    }
}
