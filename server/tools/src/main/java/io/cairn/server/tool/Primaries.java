package io.cairn.server.tool;

import io.cairn.engine.entry.SlotRanges;
import io.cairn.platform.time.Stopwatch;
import java.io.Closeable;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * The connections of a tool that writes to a node, a standalone group or a cluster: one to each primary. After a failure
 * that a failover, a restart or a slot migration explains, {@link #retrying} finds the primaries again, through any node
 * that has been listed.
 *
 * <p>A replica outside a group or a cluster is refused, because its primary may be a server that the operator does not
 * mean to change.
 *
 * <p>{@link #status} may be called from any thread.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class Primaries implements Closeable {
    /** Work that may be repeated, although an earlier attempt has had an effect. */
    public interface Attempt<T> {
        T run() throws IOException, InterruptedException;
    }

    /** The nodes have no primary or disagree, which is normal for a short time after a failover or a migration. */
    private static final class UnsettledException extends IOException {
        private static final long serialVersionUID = 1;

        UnsettledException(String message) {
            super(message);
        }
    }

    private static final int FIRST_TIMEOUT_MILLIS = 60_000;
    private static final int MAX_TIMEOUT_MILLIS = 64 * FIRST_TIMEOUT_MILLIS;
    private static final int DISCOVERY_TIMEOUT_MILLIS = 10_000;
    private static final long RETRY_MILLIS = 200;

    /** This outlasts an election with the default node timeout, and a restart. */
    private static final long PATIENCE_SECONDS = 90;

    private static final String TEMPORARY_ERROR =
            "(TRYAGAIN|LOADING|BUSY|MASTERDOWN|CLUSTERDOWN|READONLY|NOREPLICAS|MOVED"
                    + "|UNBLOCKED|ERR max number of clients)\\b.*";

    private final ServerAddress given;
    private final boolean isPaced;
    private final Console console;
    private final Map<String, ServerAddress> known = new LinkedHashMap<>();
    private volatile List<Primary> current = List.of();
    private int timeoutMillis = FIRST_TIMEOUT_MILLIS;
    private int database;
    private boolean hasConnected;
    private boolean isCluster;

    private Primaries(ServerAddress given, int database, boolean isPaced, Console console) {
        this.given = given;
        this.database = database;
        this.isPaced = isPaced;
        this.console = console;
        given.timeout(DISCOVERY_TIMEOUT_MILLIS);
        known.put(given.name(), given);
    }

    /**
     * Finds the primaries. The given server must accept the first connection.
     *
     * @param database the database that each new connection selects
     * @param isPaced false if the pacers never wait
     */
    public static Primaries discover(ServerAddress given, int database, boolean isPaced, Console console)
            throws IOException, InterruptedException {
        Primaries primaries = new Primaries(given, database, isPaced, console);
        return primaries.retrying(() -> primaries);
    }

    /** Sets the reply timeout of the connections that are opened from now on. */
    void timeout(int millis) {
        timeoutMillis = millis;
    }

    /** Closes the connections, and has the next ones select another database. */
    public void select(int db) throws IOException {
        close();
        database = db;
    }

    /** Whether the keys are divided into slots. */
    public boolean isCluster() {
        return isCluster;
    }

    /** The primaries. Each discovery replaces all of them, so call this inside {@link #retrying}. */
    public List<Primary> all() {
        return current;
    }

    /** The owner of a slot; outside a cluster, the only primary. Call this inside {@link #retrying}. */
    public Primary ofSlot(int slot) throws ToolException {
        for (Primary primary : current) {
            if (primary.slots().get(slot)) {
                return primary;
            }
        }
        throw new ToolException("no node owns slot " + slot, "run redis-cli --cluster fix " + given.name());
    }

    /** What slows the work on any primary, or an empty string. */
    public String status() {
        List<Primary> all = current;
        return all.isEmpty()
                ? "waiting for a primary"
                : all.stream()
                        .map(primary -> primary.pacer().status())
                        .filter(status -> !status.isEmpty())
                        .findFirst()
                        .orElse("");
    }

    /**
     * Runs an attempt, and repeats it on new connections while it fails temporarily, for up to {@value #PATIENCE_SECONDS}
     * seconds from the first failure. Other exceptions, such as those of local files, end it at once.
     *
     * <p>One step of SCAN or RM skips all tombstones before the next key, which can take minutes after a very large
     * deletion. An attempt that times out therefore doubles the reply timeout, up to about an hour, and does not count as
     * a failure. A server that hangs still does, because it does not answer on the new connection either.
     */
    public <T> T retrying(Attempt<T> attempt) throws IOException, InterruptedException {
        long failedNanos = 0;
        for (int failures = 0; ; failures++) {
            try {
                if (current.isEmpty()) {
                    connect();
                }
                return attempt.run();
            } catch (IOException e) {
                boolean isSlow = !current.isEmpty() && e.getCause() instanceof SocketTimeoutException;
                close(); // Replies may be outstanding.
                if (!hasConnected || !isTemporary(e)) {
                    throw e;
                }
                boolean waitsLonger = isSlow && timeoutMillis < MAX_TIMEOUT_MILLIS;
                if (waitsLonger) {
                    timeoutMillis *= 2;
                }
                if (failures == 0 || waitsLonger) {
                    failedNanos = Stopwatch.nanos();
                    console.say("retrying, because " + e.getMessage());
                } else if (Stopwatch.nanos() - failedNanos > TimeUnit.SECONDS.toNanos(PATIENCE_SECONDS)) {
                    throw e;
                }
                Thread.sleep(RETRY_MILLIS);
            }
        }
    }

    /** Whether {@link #retrying} repeats an attempt after this failure. */
    public static boolean isTemporary(IOException e) {
        if (e instanceof RefusedException refused) {
            return refused.error().matches(TEMPORARY_ERROR);
        }
        return e instanceof UnsettledException || ToolException.isOfConnection(e);
    }

    /** Asks the known nodes in turn, until one leads to all primaries. */
    private void connect() throws IOException {
        IOException failure = new UnsettledException("no node is known");
        for (ServerAddress node : List.copyOf(known.values())) {
            List<Primary> found = new ArrayList<>();
            try {
                connectThrough(node, found);
                current = List.copyOf(found);
                return;
            } catch (IOException e) {
                close(found);
                if (!isTemporary(e)) {
                    throw e;
                }
                failure = e;
            }
        }
        throw failure;
    }

    private void connectThrough(ServerAddress node, List<Primary> found) throws IOException {
        InfoFields info;
        List<ListedNode> members = List.of();
        try (ServerSession session = node.connect()) {
            info = InfoFields.parse(session.call("INFO", "replication", "cluster"));
            hasConnected = true;
            isCluster = info.number("cluster_enabled") == 1;
            if (isCluster || info.isGroup()) {
                members = ListedNode.all(session.call(info.busCommand(), "NODES"), node.host());
            }
        }
        members.stream().filter(ListedNode::hasAddress).forEach(each -> known.putIfAbsent(each.address(), at(each)));
        if (isCluster) {
            connectToShards(members, found);
        } else if (info.isPrimary()) {
            found.add(Primary.of(node.name(), allSlots(), false, node.connect(), isPaced));
        } else if (!info.isGroup()) {
            throw new ToolException(
                    node.name() + " is a replica of " + info.text("master_host") + ":" + info.text("master_port"),
                    "run the command on the primary");
        } else {
            connectToGroup(members, found);
        }
        for (Primary primary : found) {
            if (database != 0) {
                primary.session().call("SELECT", Integer.toString(database));
            }
            primary.session().timeout(timeoutMillis);
        }
    }

    private void connectToGroup(List<ListedNode> members, List<Primary> found) throws IOException {
        ListedNode listed = members.stream()
                .filter(each -> each.isPrimary()
                        && each.hasAddress()
                        && !each.isFailed()
                        && !each.slots().isEmpty())
                .findFirst()
                .orElseThrow(() -> new UnsettledException("the group has no primary"));
        ServerSession session = at(listed).connect();
        found.add(Primary.of(listed.address(), allSlots(), false, session, isPaced));
        if (!InfoFields.parse(session.call("INFO", "replication")).isPrimary()) {
            throw new UnsettledException(listed.address() + " is no longer the primary");
        }
    }

    /** A primary without slots is included, because it may be importing one. */
    private void connectToShards(List<ListedNode> members, List<Primary> found) throws IOException {
        BitSet assigned = new BitSet();
        BitSet owned = new BitSet();
        for (ListedNode listed : members) {
            assigned.or(listed.slots());
            boolean isGone = listed.isFailed() || !listed.hasAddress();
            if (listed.isPrimary() && !isGone) {
                Primary primary = connectToShard(listed);
                found.add(primary);
                if (owned.intersects(primary.slots())) {
                    throw new UnsettledException("the nodes disagree about the owner of a slot");
                }
                owned.or(primary.slots());
            }
        }
        assigned.andNot(owned);
        if (!assigned.isEmpty() || owned.isEmpty()) {
            throw new UnsettledException("no running primary owns slot " + Math.max(0, assigned.nextSetBit(0)));
        }
    }

    private Primary connectToShard(ListedNode listed) throws IOException {
        ServerSession session = at(listed).connect();
        try {
            ListedNode itself = ListedNode.all(session.call("CLUSTER", "NODES"), listed.host()).stream()
                    .filter(each ->
                            each.isMyself() && each.isPrimary() && each.id().equals(listed.id()))
                    .findFirst()
                    .orElseThrow(() -> new UnsettledException(listed.address() + " is no longer a primary"));
            return Primary.of(listed.address(), itself.slots(), itself.openSlot() != null, session, isPaced);
        } catch (IOException e) {
            session.close();
            throw e;
        }
    }

    private static BitSet allSlots() {
        BitSet all = new BitSet();
        all.set(0, SlotRanges.SLOTS);
        return all;
    }

    private ServerAddress at(ListedNode node) {
        return ServerAddress.of(node.host(), node.port(), given.login());
    }

    /** Closes the connections. The next call of {@link #retrying} finds the primaries again. */
    @Override
    public void close() throws IOException {
        List<Primary> all = current;
        current = List.of();
        close(all);
    }

    private static void close(List<Primary> primaries) throws IOException {
        for (Primary primary : primaries) {
            primary.session().close();
        }
    }
}
