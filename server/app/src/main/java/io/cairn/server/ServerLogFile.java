package io.cairn.server;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.FileAppender;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import org.jspecify.annotations.Nullable;

/**
 * The file that is logged to, by its name: where that has been moved away or deleted, lines go to a new one. It is looked for before a
 * line, once a second at most. A file that is copied and then emptied grows from its beginning again.
 *
 * <p><i>Thread-safe.</i>
 */
final class ServerLogFile extends FileAppender<ILoggingEvent> {
    private static final long LOOK_MILLIS = 1000;

    private volatile long lookAtMillis;
    private volatile @Nullable Object opened; // which file it is

    /** Has the file looked for before the next line. */
    void lookNow() {
        lookAtMillis = 0;
    }

    @Override
    public void openFile(String name) throws IOException {
        super.openFile(name);
        opened = present();
    }

    @Override
    protected void subAppend(ILoggingEvent event) {
        long now = event.getTimeStamp();
        if (now >= lookAtMillis || now < lookAtMillis - LOOK_MILLIS) {
            lookAtMillis = now + LOOK_MILLIS;
            follow();
        }
        super.subAppend(event);
    }

    private void follow() {
        streamWriteLock.lock();
        try {
            Object present = present();
            if (present == null || !present.equals(opened)) {
                openFile(getFile());
            }
        } catch (IOException e) {
            addError("the log goes on in the file that was moved away", e); // and this is tried again
        } finally {
            streamWriteLock.unlock();
        }
    }

    private @Nullable Object present() {
        try {
            return Files.readAttributes(Path.of(getFile()), BasicFileAttributes.class)
                    .fileKey();
        } catch (IOException e) {
            return null;
        }
    }
}
