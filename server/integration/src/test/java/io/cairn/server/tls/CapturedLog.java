package io.cairn.server.tls;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.cairn.testing.peer.Await;
import java.io.IOException;
import java.util.List;
import org.slf4j.LoggerFactory;

/**
 * Captures the log lines of the TLS package in this process.
 *
 * <p><i>Thread-safe.</i>
 */
final class CapturedLog implements AutoCloseable {
    private final Logger logger = (Logger) LoggerFactory.getLogger("io.cairn.server.tls");
    private final ListAppender<ILoggingEvent> lines = new ListAppender<>();

    CapturedLog() {
        lines.start();
        logger.addAppender(lines);
    }

    /** The lines that contain the text. */
    List<String> with(String text) {
        return List.copyOf(lines.list).stream()
                .map(ILoggingEvent::getFormattedMessage)
                .filter(line -> line.contains(text))
                .toList();
    }

    void await(String text) throws IOException {
        Await.awaitText(text, () -> String.join("\n", with("")));
    }

    @Override
    public void close() {
        logger.detachAppender(lines);
    }
}
