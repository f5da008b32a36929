package io.cairn.replication.simulation;

import io.cairn.replication.peer.SharedDocument;
import java.io.IOException;
import java.util.Objects;
import java.util.function.BooleanSupplier;

/** The shared document of a {@link SimulatedNode}: a list of changes, which survives crashes as a synced file does. */
final class SimulatedDocument implements SharedDocument {
    boolean isDiskFull;
    private String text;

    void add(String change) {
        text = Objects.toString(text, "\n") + change + "\n";
    }

    boolean has(String change) {
        return text != null && text.contains("\n" + change + "\n");
    }

    String text() {
        return text;
    }

    /** Its changes are the lines that it adds to an earlier version, after a plus sign. */
    private record Lines(String text) implements Version {
        @Override
        public String changesSince(Version earlier) {
            return text.startsWith(earlier.text())
                    ? "+" + text.substring(earlier.text().length())
                    : text;
        }
    }

    @Override
    public Version current() {
        return text == null ? null : new Lines(text);
    }

    @Override
    public boolean isReadableBy(String node) {
        return true;
    }

    @Override
    public Version replace(String received, Version previous, BooleanSupplier isFollowed) throws IOException {
        String next = received.startsWith("+") ? previous.text() + received.substring(1) : received;
        if (isDiskFull && !next.equals(text)) {
            throw new IOException("the disk is full");
        }
        text = isFollowed.getAsBoolean() ? next : text;
        return new Lines(next);
    }
}
