package io.cairn.server.migrate;

import io.cairn.server.tool.RefusedException;
import io.cairn.server.tool.ServerSession;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;

/** Checks that this command and the servers can log in where they will have to. */
final class AccessChecks {
    /** Commands that must not fail in the middle of a cut-over. They are only passed to ACL DRYRUN. */
    private static final List<String> ON_SOURCE = List.of(
            "REPLICAOF NO ONE",
            "CLIENT PAUSE 0 WRITE",
            "CLIENT UNPAUSE",
            "CLIENT ID",
            "CLIENT SETNAME name",
            "CLIENT LIST",
            "CLIENT KILL ID 1");

    private static final List<String> ON_GROUP = List.of("REPLICAOF NO ONE", "GROUP CREATE", "GROUP REPLICATE id");
    private static final List<String> OF_REPLICA = List.of("PSYNC ? -1", "REPLCONF capa eof");

    private final Move move;
    private final Findings findings;

    AccessChecks(Move move, Findings findings) {
        this.move = move;
        this.findings = findings;
    }

    void run() throws IOException {
        Participant source = move.source();
        checkPermissions(source, source.call("ACL", "WHOAMI"), ON_SOURCE);
        checkLogin(move.successor(), source);
        checkLogin(source, move.successor());
        for (Participant target : move.targets()) {
            checkPermissions(
                    target, target.call("ACL", "WHOAMI"), move.isToGroup() ? ON_GROUP : List.of("REPLICAOF NO ONE"));
            for (Participant other : move.targets()) {
                if (!other.equals(target)) {
                    checkLogin(target, other);
                }
            }
        }
    }

    /** Logs in to a primary with the credentials of its future replica. */
    private void checkLogin(Participant replica, Participant primary) throws IOException {
        boolean isSecure = primary.address().isSecure();
        if (replica.directive("tls-replication").equals("yes") != isSecure) {
            findings.problem(
                    replica + " would connect to " + primary + (isSecure ? " without" : " with") + " TLS",
                    "set its tls-replication " + (isSecure ? "yes" : "no"));
        }
        String password = replica.directive("masterauth");
        String user = password.isEmpty() ? "" : replica.directive("masteruser");
        try (ServerSession session = primary.address().connectWithoutLogin()) {
            if (password.isEmpty()) {
                session.call("PING");
            } else if (user.isEmpty()) {
                session.call("AUTH", password);
            } else {
                session.call("AUTH", user, password);
            }
        } catch (RefusedException e) {
            if (!e.error().startsWith("NOPERM")) {
                findings.problem(
                        replica + " cannot log in to " + primary + " (" + e.error() + ")",
                        "make masterauth and masteruser of " + replica + " match requirepass or a user of " + primary);
                findings.fixes().logIn(replica, primary);
                return;
            }
        }
        checkPermissions(primary, user.isEmpty() ? "default" : user, OF_REPLICA);
    }

    private void checkPermissions(Participant server, String user, List<String> commands) throws IOException {
        for (String command : commands) {
            String reply;
            try {
                reply = server.call(Stream.concat(Stream.of("ACL", "DRYRUN", user), Stream.of(command.split(" ", -1)))
                        .toArray(String[]::new));
            } catch (RefusedException e) {
                reply = e.error();
            }
            if (!reply.equals("OK")) {
                findings.problem(
                        "the user " + user + " lacks a command on " + server + " (" + reply + ")",
                        "grant it with ACL SETUSER, or remove its rename-command");
            }
        }
    }
}
