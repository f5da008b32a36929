package io.cairn.server.mistakes;

import io.cairn.server.mistakes.Machine.Archiving;
import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiPredicate;

/**
 * What must hold for the acknowledged keys of one deployment.
 *
 * <ol>
 *   <li>A key can be recovered after a step, unless the operator has deleted all its copies in that step. This covers
 *       every key that was on two nodes or in an archive, because a step deletes the files of one node at most. The
 *       exception is the stated limit on the number of copies in {@code replaced/}.
 *   <li>While no primary of the deployment returns such a key, {@code cairn status} finds a problem on one of its nodes.
 *       This holds as long as a node of the deployment has a copy. If the operator deletes the last such copy or gives it to
 *       another deployment, it still holds directly after that step, provided that the key is in the {@code archive-dir} of
 *       that node. No server can know of a key that is only in another archive or deployment.
 * </ol>
 */
final class Invariant {
    private static final int KEYS_PER_WRITE = 12;
    private static final int RETAINED_COPIES = 3;

    private final Deployment deployment;
    private final Recovery recovery;
    private final Set<String> recoverable = new TreeSet<>();
    private Set<String> reportable = new TreeSet<>();
    private int writes;

    Invariant(Deployment deployment, Recovery recovery) {
        this.deployment = deployment;
        this.recovery = recovery;
    }

    /** Offers new keys to every node, as clients with any address would, and returns how many were acknowledged. */
    int write() {
        int before = recoverable.size();
        for (Machine machine : deployment.machines()) {
            if (machine.node.isPrimary()) {
                write(machine, machine + ":" + writes + ":");
            }
        }
        writes++;
        return recoverable.size() - before;
    }

    private void write(Machine machine, String prefix) {
        try (RespClient client = new RespClient(machine.node.port(), Recovery.REPLY_MILLIS)) {
            for (int i = 0; i < KEYS_PER_WRITE; i++) {
                client.send("SET", prefix + i, prefix + i);
            }
            client.flush();
            for (int i = 0; i < KEYS_PER_WRITE; i++) {
                if ("OK".equals(client.receive())) {
                    recoverable.add(prefix + i);
                    reportable.add(prefix + i);
                }
            }
        } catch (IOException e) {
            recovery.failures.add("SET on " + machine + ": " + e); // The other writes are in doubt.
        }
    }

    /** Gives up the keys that the operator is about to delete. */
    void prepareFor(Step step) throws IOException {
        BiPredicate<Machine, Place> destroys = step.destroys();
        Set<String> served = served(recoverable);
        reportable.addAll(served);
        reportable = recovery.find(
                reportable,
                (machine, place) -> isOwn(machine)
                        && !place.isInArchive()
                        && !step.removes().test(machine, place));
        served.removeAll(reportable);
        reportable.addAll(recovery.find(
                served,
                (machine, place) -> isOwn(machine)
                        && machine.archiving == Archiving.DIRECTORY
                        && place.isInArchive()
                        && step.removes().test(machine, Place.DIRECTORY)));
        if (destroys != Step.NOTHING) {
            Set<String> nowhereElse = without(recoverable, recovery.find(recoverable, destroys.negate()));
            recoverable.removeAll(recovery.find(nowhereElse, destroys));
        }
    }

    /** Describes how the invariant is violated at this moment, or returns an empty string. */
    String violation() throws IOException {
        Set<String> lost = recovery.lost(recoverable);
        Set<String> earlier = recovery.findEarlier(lost);
        recoverable.removeAll(earlier); // pruning may end that at any time
        lost.removeAll(earlier);
        if (!lost.isEmpty() && isBeyondRetention(lost)) {
            recoverable.removeAll(lost);
        } else if (!lost.isEmpty()) {
            return "no documented step recovers " + summary(lost);
        }
        Set<String> missing = without(reportable, served(reportable));
        return !missing.isEmpty() && deployment.isStatusOk()
                ? "the status of all nodes is ok, but no primary returns " + summary(missing)
                : "";
    }

    /** Returns whether a node retains as many copies as it may, each with at least as many keys as were lost. */
    private boolean isBeyondRetention(Set<String> lost) throws IOException {
        for (Machine machine : recovery.machines) {
            if (machine.list("replaced").size() >= RETAINED_COPIES
                    && recovery.openReplaced(machine).stream().allMatch(copy -> copy.size() >= lost.size())) {
                return true;
            }
        }
        return false;
    }

    private Set<String> served(Set<String> keys) throws IOException {
        return recovery.find(
                keys, (machine, place) -> place == Place.SERVED && isOwn(machine) && machine.node.isPrimary());
    }

    private boolean isOwn(Machine machine) {
        return deployment.machines().contains(machine);
    }

    private static Set<String> without(Set<String> keys, Set<String> others) {
        Set<String> rest = new TreeSet<>(keys);
        rest.removeAll(others);
        return rest;
    }

    /** The name of a key consists of the node that took it, the number of the write, and a counter. */
    private static String summary(Set<String> keys) {
        return keys.size() + " keys of the writes "
                + keys.stream()
                        .map(key -> key.substring(0, key.lastIndexOf(':')))
                        .distinct()
                        .toList();
    }
}
