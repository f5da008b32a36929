package io.cairn.server.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import java.util.ArrayList;
import java.util.List;

/**
 * Passes log events to other appenders through an {@link OutputQueue}. Logback's own {@code AsyncAppender} neither
 * bounds their size nor counts the events that it drops.
 *
 * <p><i>Thread-safe.</i>
 */
final class QueuedAppender extends UnsynchronizedAppenderBase<ILoggingEvent> {
    private static final int EVENT_BYTES = 256;
    private static final int STACK_TRACE_BYTES = 8 << 10;

    private final Logger logger;
    private final List<Appender<ILoggingEvent>> outputs = new ArrayList<>();
    private final OutputQueue queue;

    private QueuedAppender(Logger logger, long maxBytes) {
        this.logger = logger;
        logger.iteratorForAppenders().forEachRemaining(outputs::add);
        queue = OutputQueue.start("server-log", maxBytes, this::reportDropped);
    }

    /** Puts a queue in front of the appenders of a logger, and returns it. */
    static OutputQueue install(Logger logger, long maxBytes) {
        QueuedAppender appender = new QueuedAppender(logger, maxBytes);
        appender.setContext(logger.getLoggerContext());
        appender.start();
        logger.addAppender(appender);
        appender.outputs.forEach(logger::detachAppender);
        return appender.queue;
    }

    @Override
    protected void append(ILoggingEvent event) {
        event.prepareForDeferredProcessing(); // captures the thread's name and the current values of the arguments
        long bytes = EVENT_BYTES
                + 2L * String.valueOf(event.getFormattedMessage()).length()
                + (event.getThrowableProxy() == null ? 0 : STACK_TRACE_BYTES);
        queue.add(bytes, () -> write(event));
    }

    private void write(ILoggingEvent event) {
        outputs.forEach(output -> output.doAppend(event));
    }

    private void reportDropped(long lines) {
        String message = "dropped log lines because the log was blocked or too slow lines=" + lines;
        Logger source = logger.getLoggerContext().getLogger(QueuedAppender.class);
        write(new LoggingEvent(Logger.FQCN, source, Level.WARN, message, null, null));
    }
}
