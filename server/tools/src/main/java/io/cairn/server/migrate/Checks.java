package io.cairn.server.migrate;

import io.cairn.server.tool.Console;
import io.cairn.server.tool.InfoFields;
import io.cairn.server.tool.RefusedException;
import java.io.IOException;
import java.net.InetAddress;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Checks the kinds, roles and settings of the servers, and runs the other checks. It changes nothing. */
final class Checks {
    private final Move move;
    private final Participant source;
    private final Findings findings;
    private final Console console;

    Checks(Move move, Console console) {
        this.move = move;
        this.source = move.source();
        this.findings = new Findings(
                console, move.targets().stream().map(Participant::toString).toList());
        this.console = console;
    }

    /**
     * Prints what it finds, and returns whether the migration may proceed.
     *
     * @param scans whether to read a snapshot of the source
     */
    boolean pass(boolean scans) throws IOException {
        try {
            run(scans);
        } finally {
            findings.print();
        }
        return !findings.hasProblems();
    }

    /** Prints the verdict of the checks so far, and the commands that correct their findings. */
    void printVerdict() throws IOException {
        findings.printVerdict();
    }

    private void run(boolean scans) throws IOException {
        checkServers();
        if (findings.hasProblems()) {
            return; // the other checks assume servers of the right kinds
        }
        checkSource();
        for (Participant target : move.targets()) {
            checkSettings(target);
            checkData(target);
        }
        new AccessChecks(move, findings).run();
        new UserChecks(move, findings).run();
        new SettingsChecks(move, findings).run();
        new CommandChecks(move, findings).run();
        ContentChecks content = new ContentChecks(move, findings);
        content.run();
        if (scans) {
            findings.print();
            console.line(
                    "reading a snapshot of %s%s; --no-scan omits this check",
                    source, source.isCairn() ? "" : ", which makes it fork");
            content.scan(console);
        }
    }

    private void checkServers() throws IOException {
        Set<String> runIds = new HashSet<>();
        Set<Boolean> isLoopback = new HashSet<>();
        for (Participant server : move.all()) {
            InfoFields info = server.info("server");
            isLoopback.add(InetAddress.getByName(server.address().host()).isLoopbackAddress());
            if (!runIds.add(info.text("run_id"))) {
                findings.problem(server + " is given twice", "list each server once");
            } else if (info.text("redis_version").matches("[0-6]\\..*")) {
                findings.problem(server + " is older than Redis 7.0", "upgrade it, or migrate from its files");
            } else if (server.info("cluster").number("cluster_enabled") == 1) {
                findings.problem(server + " is a cluster node", "see \"Replace a cluster\" in docs/start/migration.md");
            } else if (server.info("sentinel").has("sentinel_masters") || isMonitored(server)) {
                findings.problem(
                        server + " belongs to a Sentinel setup, which would undo the cut-over",
                        "see \"With Sentinel\" in docs/start/migration.md");
            } else {
                checkConfigCommand(server);
            }
        }
        if (isLoopback.size() > 1) {
            findings.problem(
                    "only some of the addresses are loopback addresses",
                    "give those at which the servers reach each other");
        }
        if (!source.isCairn() && !move.successor().isCairn()) {
            findings.problem(
                    "neither " + source + " nor " + move.successor() + " is a Cairn server", "check the addresses");
        }
        if (source.info("cluster").isGroup()) {
            findings.problem(
                    source + " is a node of a standalone group",
                    "convert the group to one node first, as in \"Migrate back\" in docs/start/migration.md");
        }
    }

    private void checkConfigCommand(Participant server) throws IOException {
        try {
            server.directive("databases");
        } catch (RefusedException e) {
            findings.problem(
                    server + " refuses CONFIG, which is needed to compare the settings and to save the roles ("
                            + e.error().strip() + ")",
                    "grant +config or remove its rename-command, or see \"Without CONFIG\" in docs/start/migration.md");
        }
    }

    private static boolean isMonitored(Participant server) throws IOException {
        return !Participant.text(
                        server.list("PUBSUB", "NUMSUB", "__sentinel__:hello").get(1))
                .equals("0");
    }

    private void checkSource() throws IOException {
        InfoFields state = source.state();
        if (!state.isPrimary()) {
            findings.problem(source + " is a replica", "give its primary as the source");
        } else if (!state.text("master_failover_state").equals("no-failover")) {
            findings.problem(source + " has a FAILOVER in progress", "wait for its end");
        }
        if (source.directive("replica-read-only").equals("no")) {
            findings.problem(source + " would accept writes as a replica", "set replica-read-only yes");
            findings.fixes().set(source, "replica-read-only", "yes");
        }
        if (source.number("min-replicas-to-ack") > 0) {
            findings.problem(
                    source + " is a member of a quorum, and would refuse its new primary", "set min-replicas-to-ack 0");
        } else if (!state.text("quorum_state").matches("ok|")) {
            findings.problem(
                    source + " waits for the other members of its former quorum",
                    "if it was their primary, run QUORUM FORCE");
        }
        if (source.info("server").text("config_file").isEmpty() && !source.hasCommand("saverole")) {
            findings.warning(
                    source + " has no configuration file, so its new role cannot be saved",
                    "after the cut-over, do not let it restart as a primary");
        }
        if (move.successor().directive("appendonly").equals("yes")
                && source.directive("appendonly").equals("no")
                && !source.isCairn()) {
            findings.warning(
                    source + " has no AOF, so as a replica it never confirms WAITAOF, which the locks of Redisson need",
                    "give all servers the same appendonly");
        }
    }

    private void checkSettings(Participant target) throws IOException {
        InfoFields cluster = target.info("cluster");
        if (cluster.isGroup() != move.isToGroup()) {
            findings.problem(
                    target + (move.isToGroup() ? " lacks" : " has") + " group-enabled yes",
                    "give either one standalone server, or all nodes of a group");
        } else if (move.isToGroup() && !cluster.text("group_state").equals("joining")) {
            findings.problem(
                    target + " has already joined a group",
                    "start the nodes with empty directories; this command creates the group");
        }
        for (String directive : List.of("min-replicas-to-ack", "min-replicas-to-write")) {
            if (target.number(directive) >= move.targets().size()) {
                findings.problem(target + " would have too few replicas to accept writes", "lower its " + directive);
            }
        }
        if (target.directive("backup-follower").equals("yes")) {
            findings.problem(target + " is a backup follower", "give another server");
        }
        if (target.directive("wal").equals("no")) {
            findings.problem(
                    target + " has no WAL, so it cannot have the source as its replica", "start it with wal yes");
        }
        if (!target.isCairn() && target.directive("appendonly").equals("no")) {
            findings.fixes().set(target, "appendonly", "yes");
            String effect = " in a crash, and so would " + source + " as its replica";
            if (target.directive("save").isEmpty()) {
                findings.problem(target + " would lose all data" + effect, "set appendonly yes, or a save point");
            } else {
                findings.warning(target + " would lose its recent writes" + effect, "set appendonly yes");
            }
        }
        if (target.number("databases") < source.number("databases")) {
            findings.problem(
                    target + " has fewer databases than the source",
                    "start it with databases " + source.number("databases"));
        }
    }

    /** A target loses its data when it is attached, so that must be a copy. */
    private void checkData(Participant target) throws IOException {
        InfoFields state = target.state();
        if (state.has("link_refused_reason")) {
            findings.problem(target + " refuses its primary", state.text("link_refused_reason"));
        } else if (!state.isPrimary()) {
            if (!target.follows(source) && !target.follows(move.upstreamOf(target))) {
                findings.problem(target + " is a replica of another server", "start it empty and without replicaof");
            }
        } else if (!isUnchangedCopy(state) && hasData(target)) {
            findings.problem(
                    target + " is a primary with data of its own",
                    "if it has already taken over, stop " + source
                            + " or make that its replica. If its data is an outdated copy, replace that by running REPLICAOF "
                            + move.upstreamOf(target).address().host() + " "
                            + move.upstreamOf(target).address().port() + " on it; otherwise give an empty server");
        }
    }

    private static boolean hasData(Participant target) throws IOException {
        if (target.isCairn() && target.state().offset() == 0) {
            return false; // a new node of a group would hold the reply to FUNCTION LIST
        }
        return target.info("keyspace").hasKeys()
                || target.info("dataset").hasKeys()
                || !target.list("FUNCTION", "LIST").isEmpty()
                || target.info("search").number("search_number_of_indexes") > 0;
    }

    /** A target that restarts during the copy is a primary again if its role was not saved. */
    private boolean isUnchangedCopy(InfoFields target) throws IOException {
        String former = target.text("master_replid2");
        return target.applied(former) == target.offset() && source.state().applied(former) >= target.offset();
    }
}
