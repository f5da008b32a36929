package io.cairn.server.failover;

import io.cairn.testing.nodes.Fault;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/** Collects the pauses of a client, and formats them as a Markdown table. */
final class PauseTable {
    private record Pause(long millis, boolean hasFailedOver) {}

    private final Map<String, List<Pause>> rows = new TreeMap<>();

    /** Adds the longest pause during a fault. Faults to which a shard reacts in the same way share a row. */
    void add(FaultDraw draw, long millis, boolean hasFailedOver) {
        String row;
        if (draw.fault().behaviour() == Fault.Behaviour.IS_SLOW) {
            row = "anything is slow";
        } else if (draw.moment() == FaultDraw.Moment.CATCH_UP) {
            row = "any other fault, while a replica is catching up";
        } else if (draw.moment() == FaultDraw.Moment.FAILOVER) {
            row = "any other fault, during a manual failover";
        } else {
            row = draw.node() + ": " + describe(draw.fault());
        }
        add(row, millis, hasFailedOver);
    }

    void add(String row, long millis, boolean hasFailedOver) {
        rows.computeIfAbsent(row, key -> new ArrayList<>()).add(new Pause(millis, hasFailedOver));
    }

    private static String describe(Fault fault) {
        boolean hangs = fault.behaviour() == Fault.Behaviour.HANGS;
        boolean losesConnections = fault.behaviour() == Fault.Behaviour.LOSES_CONNECTIONS;
        return switch (fault.resource()) {
            case READS, WRITES, SYNCS, VOLUME -> hangs ? "disk calls hang" : "disk calls fail";
            case SPACE, SPARE_SPACE -> "the disk is full";
            case LOG -> "the server log hangs or fails";
            case LOGIN -> "the password differs";
            case PROCESS, MACHINE -> "the process crashes or is suspended";
            case CLIENT_PORT, BUS_PORT, BOTH_PORTS -> losesConnections ? "connections are lost" : "a port is closed";
            default -> losesConnections ? "connections are lost" : "links are cut";
        };
    }

    @Override
    public String toString() {
        StringBuilder text = new StringBuilder("| fault | trials | failovers | median pause | longest pause |\n");
        text.append("|---|---|---|---|---|\n");
        rows.forEach((row, pauses) -> {
            long[] millis = pauses.stream().mapToLong(Pause::millis).sorted().toArray();
            text.append(String.format(
                    Locale.ROOT,
                    "| %s | %d | %d | %.1f s | %.1f s |\n",
                    row,
                    millis.length,
                    pauses.stream().filter(Pause::hasFailedOver).count(),
                    millis[millis.length / 2] / 1000.0,
                    millis[millis.length - 1] / 1000.0));
        });
        return text.toString();
    }
}
