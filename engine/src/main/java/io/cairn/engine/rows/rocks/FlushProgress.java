package io.cairn.engine.rows.rocks;

import java.util.function.DoubleConsumer;

/**
 * Adds up what the threads of one flush have written, reports that progress periodically, and holds the threads back as
 * the {@link FlushPacer} requires.
 *
 * <p><i>Thread-safe.</i>
 */
final class FlushProgress {
    private static final int REPORTS = 64;

    /** The fraction of a flush's time that is spent writing files; the rest is spent syncing. */
    private static final double WRITING_PART = 0.8;

    private final DoubleConsumer listener;
    private final int rows;
    private final FlushPacer pacer;

    // Guarded by this.
    private int writtenRows;
    private int nextReport;
    private long writtenBytes;

    FlushProgress(DoubleConsumer listener, int rows, FlushPacer pacer) {
        this.listener = listener;
        this.rows = rows;
        this.pacer = pacer;
    }

    /** The number of rows between two reports. */
    int rowsPerReport() {
        return Math.max(1, rows / REPORTS);
    }

    /** Starts the files of a column family. {@link #end} must follow. */
    synchronized void begin() {
        writtenBytes = 0;
        pacer.begin();
    }

    /** Counts further rows and file bytes. A thread that the limit delays keeps the monitor, which delays the others. */
    synchronized void written(int moreRows, long moreBytes) {
        writtenRows += moreRows;
        if (writtenRows >= nextReport) {
            nextReport = writtenRows + rowsPerReport();
            listener.accept(WRITING_PART * writtenRows / rows);
        }
        writtenBytes += moreBytes;
        pacer.written(writtenBytes);
    }

    void end() {
        pacer.end();
    }
}
