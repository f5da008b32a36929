package io.cairn.server.cluster.settings;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;

/** The nodes of a group, either simulated or real. */
interface Deployment {
    /** Starts a node, as part of a group or as a single server. */
    void start(Machine machine, boolean isInGroup) throws IOException;

    /** Starts a single server with a password of its own as an argument. */
    void startWithPassword(Machine machine, String password) throws IOException;

    void stop(Machine machine) throws IOException;

    /** Creates a group of the running nodes, or adds the new ones. */
    void createGroup() throws IOException;

    /** Removes a node that is down. */
    void remove(Machine machine) throws IOException;

    /** Removes a running replica, and returns whether it admits a login when it is started again. */
    boolean admitsAfterRemoval(Machine machine, String user, String password) throws IOException;

    void handOver(Machine successor) throws IOException;

    /** Kills the primary, and promotes a successor. */
    void losePrimary(Machine successor) throws IOException;

    /** Runs both calls of {@code cairn group password}. Returns false if the nodes have no ports for it. */
    boolean changePassword(String user, String password) throws IOException;

    Machine primary() throws IOException;

    /** Waits until the running nodes have all changes. */
    void settle() throws IOException;

    /** Runs a command whose words are separated by spaces, and returns its formatted reply or error. */
    String reply(Machine machine, String command) throws IOException;

    boolean admits(Machine machine, String user, String password) throws IOException;

    /** The arguments of a {@code replicaof} that names the node. */
    String address(Machine machine);

    void backUp(Machine machine) throws IOException;

    /** Restores the last backup into the empty directory of a node. */
    void restore(Machine machine) throws IOException;

    /** Like {@link #restore}, for a node that is to join the running group. */
    void restoreAsReplica(Machine machine) throws IOException;

    /** Runs a command that must succeed. */
    default void run(Machine machine, String command) throws IOException {
        String reply = reply(machine, command);
        assertTrue(reply.matches("OK|\\d+"), command + ": " + reply);
    }

    default void restart(Machine machine) throws IOException {
        stop(machine);
        start(machine, true);
        settle();
    }
}
