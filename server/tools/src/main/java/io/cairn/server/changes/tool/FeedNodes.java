package io.cairn.server.changes.tool;

import io.cairn.platform.time.Stopwatch;
import io.cairn.server.tool.Console;
import io.cairn.server.tool.ListedNode;
import io.cairn.server.tool.RefusedException;
import io.cairn.server.tool.ServerAddress;
import io.cairn.server.tool.ServerSession;
import io.cairn.snapshot.rdb.RdbException;
import java.io.Closeable;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The connection to the node from which the feed is read. After a failure it tries the given address and, in a standalone
 * group, the other members in turn. Any of them will do, because a position is valid on all.
 *
 * <p><i>Confined to the main thread.</i>
 */
final class FeedNodes implements Closeable {
    /** Work on one connection, which can be repeated on another. */
    interface Request<T> {
        T on(ServerSession session) throws IOException;
    }

    static final int TIMEOUT_MILLIS = 10_000;
    private static final long RETRY_MILLIS = 200;

    /** These outlast an election. Later attempts are slower, because each may make a server start a snapshot. */
    private static final int FAST_RETRIES = 100;

    private static final long SLOW_RETRY_MILLIS = 3_000;
    private static final long LISTING_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final String TEMPORARY_ERROR =
            "(TRYAGAIN|LOADING|BUSY|MASTERDOWN|CLUSTERDOWN|NOMASTERLINK|UNBLOCKED|ERR max number of clients)\\b.*";

    private final ServerAddress given;
    private final Console console;
    private List<ServerAddress> nodes;
    private ServerAddress current;
    private @Nullable ServerSession session;
    private boolean hasConnected;
    private boolean mayList = true;
    private long listedNanos;

    FeedNodes(ServerAddress given, Console console) {
        given.timeout(TIMEOUT_MILLIS);
        this.given = given;
        this.console = console;
        this.nodes = List.of(given);
        this.current = given;
    }

    /** Repeats a request until a node answers it, or refuses it for good. The first connection must succeed. */
    <T> T call(Request<T> request) throws IOException, InterruptedException {
        for (int failures = 0; ; failures++) {
            try {
                T result = request.on(session());
                if (failures > 0) {
                    console.say("continuing on " + current.name());
                }
                return result;
            } catch (IOException e) {
                if (!hasConnected || !isTemporary(e)) {
                    throw e;
                }
                if (failures == 0) {
                    console.say("retrying, because " + e.getMessage());
                }
                moveOn();
                Thread.sleep(failures < FAST_RETRIES ? RETRY_MILLIS : SLOW_RETRY_MILLIS);
            }
        }
    }

    private static boolean isTemporary(IOException e) {
        if (e instanceof RefusedException refused) {
            return refused.error().matches(TEMPORARY_ERROR);
        }
        return !(e instanceof ChangePrinter.OutputException)
                && !(e instanceof RdbException)
                && !RefusedException.isLoginRefusal(e);
    }

    /** Tries a request once on each other member, and stays with the first whose result is useful. Returns null if there is none. */
    <T> @Nullable T askOthers(Request<T> request, Predicate<T> isUseful) throws IOException {
        for (int left = nodes.size() - 1; left > 0; left--) {
            moveOn();
            try {
                T result = request.on(session());
                if (isUseful.test(result)) {
                    return result;
                }
            } catch (IOException e) {
                console.say(current.name() + " cannot continue the feed either: " + e.getMessage());
            }
        }
        moveOn();
        return null;
    }

    /** Makes the next request go to the next member, if there is one. */
    void moveOn() throws IOException {
        close();
        List<String> names = nodes.stream().map(ServerAddress::name).toList();
        current = nodes.get((names.indexOf(current.name()) + 1) % nodes.size());
    }

    private ServerSession session() throws IOException {
        ServerSession open = session;
        if (open == null) {
            open = current.connect();
            session = open;
            hasConnected = true;
        }
        if (mayList && (listedNanos == 0 || Stopwatch.nanos() - listedNanos > LISTING_NANOS)) {
            listMembers(open);
        }
        return open;
    }

    private void listMembers(ServerSession open) throws IOException {
        try {
            Map<String, ServerAddress> all = new LinkedHashMap<>(Map.of(given.name(), given));
            for (ListedNode node : ListedNode.all(open.call("GROUP", "NODES"), current.host())) {
                if (node.hasAddress()) {
                    all.putIfAbsent(node.address(), ServerAddress.of(node.host(), node.port(), given.login()));
                }
            }
            nodes = List.copyOf(all.values());
            listedNanos = Stopwatch.nanos();
        } catch (RefusedException e) {
            if (isTemporary(e) || RefusedException.isLoginRefusal(e)) {
                throw e;
            }
            mayList = false; // The server is in no group, or the user may not ask.
            if (e.error().startsWith("NOPERM")) {
                console.say("only " + given.name()
                        + " will be used; to follow the failovers of a group, allow GROUP NODES");
            }
        }
    }

    /** Closes the connection. The next request opens a new one. */
    @Override
    public void close() throws IOException {
        ServerSession open = session;
        session = null;
        if (open != null) {
            open.close();
        }
    }
}
