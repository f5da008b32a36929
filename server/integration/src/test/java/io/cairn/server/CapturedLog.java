package io.cairn.server;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.cairn.testing.peer.Await;
import java.io.IOException;
import java.util.List;
import org.slf4j.LoggerFactory;

/**
 * Captures the log lines of one package in this process.
 *
 * <p><i>Thread-safe.</i>
 */
public final class CapturedLog implements AutoCloseable {
    private final Logger logger;
    private final ListAppender<ILoggingEvent> lines = new ListAppender<>();

    /** Starts to capture the package with this name, including its subpackages. */
    public CapturedLog(String name) {
        logger = (Logger) LoggerFactory.getLogger(name);
        lines.start();
        logger.addAppender(lines);
    }

    /** The lines that contain the text. */
    public List<String> with(String text) {
        synchronized (lines) { // The appender holds this monitor while it appends.
            return lines.list.stream()
                    .map(ILoggingEvent::getFormattedMessage)
                    .filter(line -> line.contains(text))
                    .toList();
        }
    }

    /** Waits for a line that contains the text. */
    public void await(String text) throws IOException {
        Await.awaitText(text, () -> String.join("\n", with("")));
    }

    @Override
    public void close() {
        logger.detachAppender(lines);
    }
}
