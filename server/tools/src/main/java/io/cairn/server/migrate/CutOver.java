package io.cairn.server.migrate;

import io.cairn.server.tool.Console;
import io.cairn.server.tool.InfoFields;
import io.cairn.server.tool.RefusedException;
import io.cairn.server.tool.ToolException;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Exchanges the roles of the source and its successor, so that at most one of them accepts writes at any time.
 *
 * <ol>
 *   <li>Pause the source's writes, and wait until the successor has applied them. The pause expires by itself, so
 *       safety does not depend on it.
 *   <li><i>Fence</i> the source: make it a replica of port 0, and save that role. It accepts no writes, and no full resync
 *       can replace its data, as one from a restarted successor could. A later run recognizes this state.
 *   <li>Promote the successor if it has the source's final offset. Otherwise promote the source again.
 *   <li>Save the successor's role, make the source its replica, create the group, end the pause, and save the source's role.
 * </ol>
 *
 * <p>The source is never promoted once the successor may have been, by this run or an earlier one.
 */
final class CutOver {
    /** How an attempt has ended. Unless it is complete, the source accepts writes again. */
    enum Outcome {
        COMPLETE,
        SUCCESSOR_LAGS,
        AOF_INCOMPLETE
    }

    private static final String CLIENT_NAME = "cairn-migrate";
    private static final long PAUSE_MARGIN_MILLIS = 2_000;
    private static final long DISCONNECT_MILLIS = 2_000;

    private final Move move;
    private final Participant source;
    private final Participant successor;
    private final Console console;
    private String clientId = "";
    private String runId = "";

    CutOver(Move move, Console console) {
        this.move = move;
        this.source = move.source();
        this.successor = move.successor();
        this.console = console;
    }

    /** Starts at the first step. */
    Outcome attempt() throws IOException, InterruptedException {
        claim();
        if (!source.state().isPrimary()) {
            throw new ToolException(source + " is no longer a primary", "repeat this command");
        }
        TimeLimit pause = new TimeLimit(move.maxPauseMillis());
        InfoFields last;
        boolean mayLackAof;
        try {
            last = pauseAndFence(pause);
            mayLackAof = last != null && new TargetFiles(successor).mayLackAof();
        } catch (IOException e) {
            throw restoredAfter(e);
        }
        if (last == null || mayLackAof) {
            restore();
            return mayLackAof ? Outcome.AOF_INCOMPLETE : Outcome.SUCCESSOR_LAGS;
        }
        try {
            successor.change("REPLICAOF", "NO", "ONE");
        } catch (IOException e) {
            if (e instanceof RefusedException && !successor.state().isPrimary()) {
                throw restoredAfter(e);
            }
            console.say(e.getMessage() + "; trying again");
            promote(last);
        }
        serve();
        console.line("writes were paused for %,d ms", pause.elapsedMillis());
        return Outcome.COMPLETE;
    }

    /** Returns the final state of the source, or null if the successor does not reach it in time. */
    private @Nullable InfoFields pauseAndFence(TimeLimit pause) throws IOException, InterruptedException {
        source.change("CLIENT", "PAUSE", Long.toString(move.maxPauseMillis() + PAUSE_MARGIN_MILLIS), "WRITE");
        if (!awaitSuccessor(source.state(), pause)) {
            return null;
        }
        String skipped = move.skippedWrites(); // a replica no longer lists its former replicas
        if (skipped != null) {
            throw new ToolException(skipped, Move.RESYNCHRONIZE);
        }
        source.change("REPLICAOF", successor.address().host(), "0");
        source.saveDemotion(); // a refusal recurs, and is reported, when the final role is saved
        InfoFields last = source.state();
        if (!awaitSuccessor(last, pause)) {
            return null;
        }
        if (hasSkippedCommands()) {
            throw new ToolException(
                    successor + " has skipped replicated commands (unexpected_error_replies)",
                    "see its server log, stop such writes, and start it empty");
        }
        return last;
    }

    private boolean awaitSuccessor(InfoFields goal, TimeLimit deadline) throws IOException, InterruptedException {
        return deadline.await(() -> successor.state().includes(goal));
    }

    /** Redis and Valkey only count the replicated commands that fail. */
    private boolean hasSkippedCommands() throws IOException {
        return !successor.isCairn() && successor.info("stats").number("unexpected_error_replies") > 0;
    }

    /** Continues after an earlier run has demoted the source. Returns false if the source is the primary again. */
    boolean resume() throws IOException, InterruptedException {
        claim();
        InfoFields last = source.state();
        if (last.isFenced()) {
            String host = last.text("master_host");
            if (!host.equalsIgnoreCase(successor.address().host())) {
                throw new ToolException(
                        source + " was demoted for a server on " + host + ", which may be the primary now",
                        "give the same addresses as before");
            }
            boolean isComplete = awaitSuccessor(last, new TimeLimit(move.maxPauseMillis()))
                    && !hasSkippedCommands()
                    && !new TargetFiles(successor).mayLackAof();
            InfoFields next = successor.state();
            boolean isItsReplica = next.replicationId().equals(last.replicationId())
                    && successor.follows(source)
                    && !next.has("link_refused_reason");
            if (isItsReplica && !isComplete) {
                restore();
                return false;
            }
            if (!isItsReplica && !next.isPrimary()) {
                throw undecidable();
            }
            promote(last);
        } else if (!source.follows(successor)
                || !(successor.state().isPrimary()
                        || successor.info("cluster").text("group_state").equals("ok"))) {
            throw undecidable();
        }
        serve();
        return true;
    }

    /** Promotes a successor that may be a primary already, and may be restarting. */
    private void promote(InfoFields last) throws IOException, InterruptedException {
        if (!new TimeLimit(move.timeoutMillis()).await(this::isSuccessorUp)) {
            throw new ToolException(
                    successor + " does not answer and may have been promoted, so " + source + " stays read-only",
                    "repeat this command when it is back; if it is lost for good, run REPLICAOF NO ONE on " + source);
        }
        if (!successor.state().includes(last)) {
            throw undecidable();
        }
        successor.change("REPLICAOF", "NO", "ONE");
    }

    private boolean isSuccessorUp() {
        try {
            return successor.info("persistence").number("loading") == 0;
        } catch (IOException e) {
            return false; // the caller reports that it does not answer
        }
    }

    private ToolException undecidable() {
        return new ToolException(
                source + " was demoted, but " + successor + " is not a primary that continues its history",
                "check that the targets are those of the earlier run, in the same order. If a server has restarted, run REPLICAOF NO ONE on the one with the newer data, and make the other its replica");
    }

    /** Returns when the successor accepts writes, and the source has released its clients. */
    private void serve() throws IOException, InterruptedException {
        IOException ofSource = null;
        try {
            saveSuccessorRole(); // first, because the two would otherwise restart as replicas of each other
            source.follow(successor);
        } catch (IOException e) {
            ofSource = e; // the group must not depend on the source
        }
        try {
            if (move.isToGroup()) {
                move.group(console).establish();
            }
            if (ofSource != null) {
                throw ofSource;
            }
            source.change("CLIENT", "UNPAUSE");
        } catch (IOException e) {
            throw new ToolException(
                    successor + " is the primary now, but " + e.getMessage(),
                    "repeat this command to complete the migration, and do not let " + source + " restart as a primary",
                    e);
        }
    }

    /** Saves the role of the source, and waits for the replicas of the new primary. Clients are served meanwhile. */
    void finish() throws IOException, InterruptedException {
        String refusal = source.saveDemotion();
        if (refusal != null) {
            console.say("warning: " + source + " cannot save its new role (" + refusal
                    + "), and would restart as a second primary; add \"replicaof "
                    + successor.address().host() + " " + successor.address().port()
                    + "\" to its configuration, or disable its service");
        }
        if (move.isToGroup()) {
            move.group(console).create();
        }
        if (!new TimeLimit(move.timeoutMillis()).await(() -> source.state().isLinkUp())) {
            console.say("warning: " + source + " is read-only, but does not replicate from " + successor
                    + " yet; its server log has the reason");
        }
    }

    /** A group keeps the roles of its nodes itself. */
    private void saveSuccessorRole() throws IOException {
        if (!move.isToGroup() && successor.saveRole() != null) {
            console.say("if the configuration or the command line of " + successor + " has a replicaof, remove it");
        }
    }

    /** Fails if another run is cutting over, because one could restore the source while the other promotes. */
    private void claim() throws IOException, InterruptedException {
        source.call("CLIENT", "SETNAME", CLIENT_NAME);
        clientId = source.call("CLIENT", "ID");
        runId = source.info("server").text("run_id");
        TimeLimit.Condition isAlone = () -> source.call("CLIENT", "LIST")
                        .lines()
                        .filter(client -> client.contains(" name=" + CLIENT_NAME + " "))
                        .count()
                == 1;
        if (!new TimeLimit(DISCONNECT_MILLIS).await(isAlone)) {
            throw new ToolException(
                    "another cut-over of " + source + " is in progress",
                    "wait for it; if its machine has failed, close the client " + CLIENT_NAME + " with CLIENT KILL");
        }
    }

    private ToolException restoredAfter(IOException cause) throws InterruptedException {
        try {
            restore();
            return new ToolException(
                    "the cut-over was abandoned: " + cause.getMessage(), source + " is still the primary", cause);
        } catch (IOException e) {
            return new ToolException(
                    "the cut-over failed: " + cause.getMessage(),
                    source + " may be read-only, so repeat this command: " + e.getMessage(),
                    cause);
        }
    }

    /** Lets the source accept writes again. */
    private void restore() throws IOException, InterruptedException {
        if (!runId.equals(source.info("server").text("run_id"))) {
            throw new ToolException(source + " has restarted", "it may have lost writes that " + successor + " has");
        }
        if (!clientId.equals(source.call("CLIENT", "ID"))) {
            source.call("CLIENT", "KILL", "ID", clientId); // a command of the failed connection must not arrive later
            claim();
            if (!source.state().isPrimary() && successor.state().isPrimary()) {
                throw new ToolException(successor + " is a primary", "another run may have promoted it");
            }
        }
        boolean isFenced = source.state().isFenced();
        if (isFenced) {
            source.change("REPLICAOF", "NO", "ONE");
        }
        source.change("CLIENT", "UNPAUSE");
        if (isFenced && source.saveRole() != null) {
            console.say("if the configuration of " + source + " has a replicaof, remove it");
        }
    }
}
