package io.cairn.server.backup.tool;

import io.cairn.server.backup.restore.Restorer;
import io.cairn.server.tool.Console;
import io.cairn.server.tool.ProgressLine;

/**
 * Shows the progress of a restore or verification.
 *
 * <p><i>Thread-safe.</i>
 */
final class ProgressDisplay implements Restorer.Listener, AutoCloseable {

    private final ProgressLine line;
    private volatile String text = "";

    ProgressDisplay(Console console) {

        this.line = new ProgressLine(console.messages(), () -> text);
    }

    void show(String phase, long done, long total) {
        text = phase + " " + ProgressLine.share(Math.min(1, (double) done / Math.max(1, total)));
    }

    @Override
    public void say(String message) {
        line.line(Console.PROGRAM + ": " + message);
    }

    @Override
    public void copied(long bytes, long ofBytes) {
        show("copying the base backup", bytes, ofBytes);
    }

    @Override
    public void ran(long bytes, long ofBytes) {
        show("replaying the WAL", bytes, ofBytes);
    }

    @Override
    public void close() {
        line.close();
    }
}
