package io.cairn.server.migrate;

import io.cairn.server.group.GroupSetup;
import io.cairn.server.tool.Console;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The servers and the limits of one migration.
 *
 * @param targets one server or the nodes of a group; the first replicates from the source, and the others from the first
 * @param maxPauseMillis how long the writes may be paused for the targets to catch up
 * @param timeoutMillis how long to wait for a reply or a replication link
 */
record Move(Participant source, List<Participant> targets, long maxPauseMillis, long timeoutMillis)
        implements Closeable {
    /** The remedy for {@link #skippedWrites}. */
    static final String RESYNCHRONIZE = "stop such writes, and start that replica empty";

    /** The target that becomes the primary. */
    Participant successor() {
        return targets.get(0);
    }

    /** The server from which a target replicates before the cut-over. */
    Participant upstreamOf(Participant target) {
        return target.equals(successor()) ? source : successor();
    }

    List<Participant> all() {
        return Stream.concat(Stream.of(source), targets.stream()).toList();
    }

    boolean isToGroup() {
        return targets.size() > 1;
    }

    /**
     * Returns why the successor is known to lack writes of the source, or null. The source may know it by another address, so only
     * the port is compared.
     */
    @Nullable
    String skippedWrites() throws IOException {
        if (successor().isCairn()) {
            return null;
        }
        return source.state().numbered("slave").stream()
                .filter(replica -> replica.has("lacks_command")
                        && replica.number("port") == successor().address().port())
                .map(replica -> "the replica " + replica.text("ip") + ":" + replica.text("port")
                        + " has skipped writes of " + source + ", because it lacks " + replica.text("lacks_command"))
                .findFirst()
                .orElse(null);
    }

    GroupSetup group(Console console) {
        return GroupSetup.of(targets.stream().map(Participant::address).toList(), timeoutMillis / 1000, console);
    }

    /** Closes the connections. They are opened again when needed. */
    @Override
    public void close() throws IOException {
        for (Participant server : all()) {
            server.close();
        }
    }
}
