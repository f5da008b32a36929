package io.cairn.server.heap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.heap.CommandForm.Mark;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.peer.Await;
import java.io.IOException;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/**
 * Runs command forms on one dataset, and compares three servers that have the small heap with a reference. A server is
 * reused until a form needs an unchanged dataset or another reference. Its writes are then repeated in crash recovery.
 *
 * <p><i>Confined to the test's thread.</i>
 */
final class FormRunner {
    private static final String STOPPED = "MB of heap: raise memory-budget";

    private enum Role {
        ALONE,
        TRANSACTION,
        REPLICA,
        REFERENCE
    }

    private final LargeDataset dataset;
    private final DatasetCopies copies;
    private final FormPass pass;
    private final Map<Role, Node> nodes = new EnumMap<>(Role.class);
    private boolean isRedis;

    FormRunner(LargeDataset dataset, DatasetCopies copies, FormPass pass) {
        this.dataset = dataset;
        this.copies = copies;
        this.pass = pass;
    }

    /** Runs a form, and returns a summary of the outcome. A series of forms that are not fresh must end with {@link #finish}. */
    String run(CommandForm form) throws IOException {
        isRedis = !pass.hasLargePrimary() && dataset.content().isInRedis() && !form.is(Mark.CAIRN);
        List<String[]> commands = pass.commands(dataset, form);
        Map<Role, FormReplies> accepted = new EnumMap<>(Role.class);
        for (Role role : primaries()) {
            FormReplies before = probe(node(role));
            FormReplies replies = send(role, commands, role == Role.TRANSACTION);
            if (replies.isRefusal()) {
                assertTrue(pass.mayBeRefused(form), () -> role + " is refused: " + replies);
                replies.assertNamesRemedy();
                if (commands.size() == 1) {
                    probe(node(role)).assertAgree(before, false, role + " after the refusal");
                } else {
                    discard(role); // The earlier commands may have had an effect.
                }
            } else {
                assertEquals(
                        form.is(Mark.FAILS) && !pass.isLoop(), replies.hasError(), () -> role + " returns " + replies);
                accepted.put(role, replies);
            }
        }
        if (accepted.isEmpty() && form.mayBeRefused() && !form.is(Mark.FRESH)) {
            return "refused"; // Such a form changes nothing, so it is not replicated.
        }
        boolean isApplied = compareWithReference(form, commands, accepted);
        if (form.is(Mark.FRESH)) {
            discard(Role.REPLICA);
            discard(Role.REFERENCE);
            if (accepted.containsKey(Role.ALONE)) {
                recover();
            }
            if (accepted.containsKey(Role.TRANSACTION)) {
                discard(Role.TRANSACTION);
            }
        } else if (!isApplied || (accepted.size() < primaries().size() && !form.mayBeRefused())) {
            finish(); // The servers no longer have the same data.
        }
        return "accepted " + accepted.keySet() + (isApplied ? "" : ", stops the replica");
    }

    /** Returns the primaries with the small heap that the pass has. */
    private List<Role> primaries() {
        if (pass.hasLargePrimary()) {
            return List.of();
        }
        return pass.isLoop() ? List.of(Role.ALONE) : List.of(Role.ALONE, Role.TRANSACTION);
    }

    /** Returns whether the replica has applied the form. */
    private boolean compareWithReference(CommandForm form, List<String[]> commands, Map<Role, FormReplies> accepted)
            throws IOException {
        Node replica = node(Role.REPLICA);
        Node reference = node(Role.REFERENCE);
        FormReplies before = probe(replica);
        if (accepted.isEmpty()) {
            FormReplies.skip(reference, commands);
        } else {
            FormReplies expected = send(Role.REFERENCE, commands, form.is(Mark.REPEATED) && !pass.isLoop());
            accepted.forEach((role, replies) -> replies.assertAgree(expected, form.is(Mark.VARIES), role.name()));
        }
        FormReplies after = probe(reference);
        for (Role role : accepted.keySet()) {
            probe(node(role)).assertAgree(after, false, role + " afterwards");
        }
        if (catchesUp(replica, reference)) {
            probe(replica).assertAgree(after, false, "on the replica");
            return true;
        }
        assertTrue(pass.mayStopReplica(form), "the replica stops");
        assertTrue(accepted.isEmpty(), "the replica stops at what a primary with the same heap accepts");
        replica.kill();
        replica.startAsReplicaOf(reference).awaitInfo(STOPPED);
        if (commands.size() == 1) {
            probe(replica).assertAgree(before, false, "on the stopped replica");
        }
        return false;
    }

    private static boolean catchesUp(Node replica, Node primary) throws IOException {
        long end = Long.parseLong(primary.field("master_repl_offset"));
        String[] info = {""};
        Await.await(() -> "offset " + end + " in " + info[0], () -> {
            info[0] = replica.info();
            return info[0].contains(STOPPED) || Long.parseLong(Await.field(info[0], "slave_repl_offset")) >= end;
        });
        assertEquals("0", Await.field(primary.text("INFO", "stats"), "sync_full"), "full resyncs");
        return !info[0].contains(STOPPED);
    }

    private void recover() throws IOException {
        Node primary = node(Role.ALONE);
        FormReplies expected = probe(primary);
        primary.kill();
        nodes.put(Role.ALONE, copies.recover(primary));
        DatasetCopies.discard(primary);
        probe(node(Role.ALONE)).assertAgree(expected, false, "after recovery");
        discard(Role.ALONE);
    }

    /** Checks the recovery of the forms that have run on the current servers, and discards these. */
    void finish() throws IOException {
        if (nodes.containsKey(Role.ALONE)) {
            recover();
        }
        assertEquals("", discardAll());
    }

    /** Discards the servers, and returns the last log line of each that has exited by itself. */
    String discardAll() throws IOException {
        StringBuilder exits = new StringBuilder();
        for (Map.Entry<Role, Node> each : nodes.entrySet()) {
            String log = each.getValue().log().strip();
            if (!each.getValue().isAlive() || log.contains("OutOfMemoryError")) {
                exits.append(" ")
                        .append(each.getKey())
                        .append(" has exited: ")
                        .append(log.substring(log.lastIndexOf('\n') + 1));
            }
            DatasetCopies.discard(each.getValue());
        }
        nodes.clear();
        return exits.toString();
    }

    private void discard(Role role) throws IOException {
        assertTrue(node(role).isRunning());
        DatasetCopies.discard(nodes.remove(role));
    }

    private FormReplies send(Role role, List<String[]> commands, boolean isTransaction) throws IOException {
        return isTransaction ? FormReplies.ofTransaction(node(role), commands) : FormReplies.of(node(role), commands);
    }

    private FormReplies probe(Node node) throws IOException {
        return FormReplies.of(node, dataset.commands(dataset.content().probes));
    }

    private Node node(Role role) throws IOException {
        Node node = nodes.get(role);
        if (node == null) {
            node = switch (role) {
                case ALONE, TRANSACTION -> copies.startPrimary();
                case REPLICA -> copies.startReplica(node(Role.REFERENCE));
                case REFERENCE -> copies.startReference(isRedis);
            };
            nodes.put(role, node);
        }
        return node;
    }
}
