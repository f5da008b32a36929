package io.cairn.server.migrate;

import io.cairn.server.tool.Console;
import io.cairn.server.tool.InfoFields;
import io.cairn.server.tool.ProgressLine;
import io.cairn.server.tool.ToolException;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Attaches the targets as replicas, and waits until they are close enough to the source for a short pause. */
final class Copy {
    private static final long POLL_MILLIS = 50;
    private static final long MAX_LAG_MILLIS = 500;

    private final Move move;
    private final Console console;
    private final TimeLimit clock = new TimeLimit(Long.MAX_VALUE);
    private final Set<Participant> saved = new HashSet<>();
    private volatile String progress = "";

    Copy(Move move, Console console) {
        this.move = move;
        this.console = console;
    }

    void run() throws IOException, InterruptedException {
        try (ProgressLine line = new ProgressLine(console.messages(), () -> progress)) {
            for (Participant target : move.targets()) {
                if (!target.follows(move.upstreamOf(target))) {
                    target.follow(move.upstreamOf(target));
                    line.line(target + " now replicates from " + move.upstreamOf(target));
                }
                saveRole(target, line);
                if (target.equals(move.successor())) {
                    awaitLink(target); // until then, it refuses replicas
                }
            }
            for (Participant target : move.targets()) {
                awaitSavedCopy(target, line);
            }
        }
    }

    /** Another full resync outdates the file of a Redis or Valkey, so the waits are then repeated. */
    private void awaitSavedCopy(Participant target, ProgressLine line) throws IOException, InterruptedException {
        long resyncs;
        do {
            resyncs = fullResyncs();
            awaitLink(target);
            awaitIndexes(target);
            progress = "waiting for " + target + " to save the data";
            new TargetFiles(target).await();
            awaitOffset(target, line);
        } while (!target.isCairn() && fullResyncs() != resyncs);
    }

    private long fullResyncs() throws IOException {
        return move.source().info("stats").number("sync_full");
    }

    /** An earlier run may have ended between attaching a target and saving its role. */
    private void saveRole(Participant target, ProgressLine line) throws IOException {
        String refusal;
        try {
            refusal = saved.add(target) ? target.saveReplicaRole() : null;
        } catch (IOException e) {
            throw new ToolException(
                    "the role of " + target + " was not saved: " + e.getMessage(),
                    move.source() + " is still the primary, so repeat this command",
                    e);
        }
        if (refusal != null) {
            line.line("warning: " + target + " cannot save its role (" + refusal
                    + "), and may restart as a second primary; keep clients away from it until the cut-over");
        }
    }

    private void awaitLink(Participant target) throws IOException, InterruptedException {
        Participant upstream = move.upstreamOf(target);
        TransferRate rate = new TransferRate();
        TimeLimit deadline = new TimeLimit(move.timeoutMillis());
        while (true) {
            InfoFields state = healthyState(target);
            InfoFields primary = upstream.state();
            if (state.isLinkUp()
                    && state.replicationId().equals(move.source().state().replicationId())) {
                return;
            }
            if (state.isResyncing()) {
                long bytes = state.number("master_sync_read_bytes");
                rate.add(clock.elapsedMillis(), bytes, snapshotBytes(state, upstream));
                progress = rate.ofSnapshot();
            } else {
                progress = "waiting for " + target + " to start its resync";
            }
            if (state.isResyncing()
                    || primary.values().values().stream().anyMatch(value -> value.contains("state=wait_bgsave"))) {
                deadline = new TimeLimit(move.timeoutMillis());
            } else if (deadline.hasPassed()) {
                throw new ToolException(
                        target + " cannot replicate from " + upstream,
                        "check that it reaches that address and trusts its certificate; its server log has the reason");
            }
            Thread.sleep(POLL_MILLIS);
        }
    }

    /** The size of the snapshot, or 0. That of a diskless one is extrapolated from the progress on either side. */
    private static long snapshotBytes(InfoFields replica, Participant primary) throws IOException {
        if (replica.number("master_sync_total_bytes") > 0) {
            return replica.number("master_sync_total_bytes");
        }
        double percent = percent(replica.text("master_sync_perc"));
        if (percent == 0) {
            percent = percent(primary.info("persistence").text("current_fork_perc"));
        }
        return percent == 0 ? 0 : (long) (replica.number("master_sync_read_bytes") * 100 / percent);
    }

    private static double percent(String text) {
        return text.matches("[0-9]+\\.[0-9]+") ? Double.parseDouble(text) : 0;
    }

    private void awaitIndexes(Participant target) throws IOException, InterruptedException {
        progress = "waiting for the search indexes of " + target;
        clock.await(() -> target.info("search").number("search_indexes_building") == 0);
        progress = "";
        if (target.info("search").number("search_indexes_unavailable") > 0) {
            throw new ToolException(
                    target + " has an index that cannot be searched",
                    "see its INFO search, and change or drop that index on the source");
        }
    }

    /** Returns once the target has reached an offset of the source within a fraction of the permitted pause. */
    private void awaitOffset(Participant target, ProgressLine line) throws IOException, InterruptedException {
        TransferRate rate = new TransferRate();
        boolean hasWarned = false;
        while (true) {
            InfoFields goal = move.source().state();
            if (new TimeLimit(Math.min(MAX_LAG_MILLIS, move.maxPauseMillis() / 2))
                    .await(() -> healthyState(target).includes(goal))) {
                return;
            }
            awaitLink(target);
            rate.add(
                    clock.elapsedMillis(),
                    target.state().applied(goal.replicationId()),
                    move.source().state().offset());
            progress = rate.ofStream();
            if (rate.isLosing() && !hasWarned) {
                hasWarned = true;
                line.line("warning: " + move.source() + " writes faster than " + target
                        + " applies; slow down the writers, or give the target more memory or CPUs");
            }
        }
    }

    /** Returns the state of a replica, or fails if waiting for it would not help. */
    private static InfoFields healthyState(Participant target) throws IOException {
        InfoFields state = target.state();
        if (state.isPrimary()) {
            throw new ToolException(target + " is no longer a replica", "repeat this command");
        }
        if (state.isResyncing()) {
            return state;
        }
        String retry = "repeat its REPLICAOF " + state.text("master_host") + " " + state.text("master_port")
                + ", and then this command";
        for (String field : List.of(
                "link_snapshot_rejected", "link_full_remedy", "link_waits_for_disk_bytes", "link_refused_reason")) {
            if (!state.isLinkUp() && state.has(field)) {
                throw new ToolException(
                        target + " cannot complete its resync (" + field + ": " + state.text(field) + ")",
                        "remove the cause, " + retry);
            }
        }
        for (String kind : List.of("apply_stopped", "diverged")) {
            if (state.has(kind + "_command")) {
                throw new ToolException(
                        target + " could not execute " + state.text(kind + "_command") + ": "
                                + state.text(kind + "_reason"),
                        "stop such writes, " + retry);
            }
        }
        return state;
    }
}
