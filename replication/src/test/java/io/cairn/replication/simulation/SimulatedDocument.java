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

    @Override
    public String text() {
        return text;
    }

    @Override
    public boolean isReadableBy(String node) {
        return true;
    }

    @Override
    public void replace(String next, BooleanSupplier isFollowed) throws IOException {
        if (isDiskFull && !next.equals(text)) {
            throw new IOException("the disk is full");
        }
        text = isFollowed.getAsBoolean() ? next : text;
    }
}
