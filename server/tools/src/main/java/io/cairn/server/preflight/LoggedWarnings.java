package io.cairn.server.preflight;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import java.util.function.Consumer;
import org.slf4j.LoggerFactory;

/**
 * Passes on the warnings that the current thread writes to the server log, until it is closed.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class LoggedWarnings extends AppenderBase<ILoggingEvent> implements AutoCloseable {
    private final ch.qos.logback.classic.Logger logger =
            ((LoggerContext) LoggerFactory.getILoggerFactory()).getLogger("io.cairn");
    private final Thread thread = Thread.currentThread();
    private final Consumer<String> warnings;

    LoggedWarnings(Consumer<String> warnings) {
        this.warnings = warnings;
        start();
        logger.addAppender(this);
    }

    @Override
    protected void append(ILoggingEvent event) {
        if (thread.equals(Thread.currentThread()) && event.getLevel().isGreaterOrEqual(Level.WARN)) {
            warnings.accept(event.getFormattedMessage());
        }
    }

    @Override
    public void close() {
        logger.detachAppender(this);
    }
}
