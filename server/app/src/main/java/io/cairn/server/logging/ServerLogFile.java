package io.cairn.server.logging;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.FileAppender;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import org.jspecify.annotations.Nullable;

/**
 * Appends to the server's log file and supports log rotation. If the file has been moved or deleted, a new one is
 * created; this is checked before writing a line, at most once per second. A file that was copied and truncated is
 * written from its beginning again.
 *
 * <p><i>Thread-safe.</i>
 */
final class ServerLogFile extends FileAppender<ILoggingEvent> {
    private static final long CHECK_INTERVAL_MILLIS = 1000;

    private volatile long nextCheckMillis;
    private volatile @Nullable Object opened; // the file key of the open file

    /** Forces the check before the next line. */
    void checkNow() {
        nextCheckMillis = 0;
    }

    @Override
    public void openFile(String name) throws IOException {
        super.openFile(name);
        opened = fileKey();
    }

    @Override
    protected void subAppend(ILoggingEvent event) {
        long now = event.getTimeStamp();
        if (now >= nextCheckMillis || now < nextCheckMillis - CHECK_INTERVAL_MILLIS) {
            nextCheckMillis = now + CHECK_INTERVAL_MILLIS;
            reopenIfMoved();
        }
        super.subAppend(event);
    }

    private void reopenIfMoved() {
        streamWriteLock.lock();
        try {
            Object fileKey = fileKey();
            if (fileKey == null || !fileKey.equals(opened)) {
                openFile(getFile());
            }
        } catch (IOException e) {
            addError("could not reopen the log file; still writing to the moved file", e); // retried at the next check
        } finally {
            streamWriteLock.unlock();
        }
    }

    private @Nullable Object fileKey() {
        try {
            return Files.readAttributes(Path.of(getFile()), BasicFileAttributes.class)
                    .fileKey();
        } catch (IOException e) {
            return null;
        }
    }
}
