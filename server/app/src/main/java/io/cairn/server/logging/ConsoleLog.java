package io.cairn.server.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.util.DefaultJoranConfigurator;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.spi.ContextAwareBase;
import ch.qos.logback.core.status.NopStatusListener;
import org.slf4j.Logger;

/**
 * The initial configuration of Logback, which finds this class as a service: every program logs to standard output
 * until {@link Logging} applies {@code logfile}. It is code because parsing XML would delay each start.
 *
 * <p><i>Confined to the thread that logs first.</i>
 */
public final class ConsoleLog extends ContextAwareBase implements Configurator {
    /** A configuration file takes precedence if there is one, as with {@code -Dlogback.configurationFile}. */
    @Override
    public ExecutionStatus configure(LoggerContext loggers) {
        DefaultJoranConfigurator file = new DefaultJoranConfigurator();
        file.setContext(loggers);
        if (file.configure(loggers) != ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY) {
            applyDefaults(loggers);
        }
        return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
    }

    static void applyDefaults(LoggerContext loggers) {
        loggers.getStatusManager().add(new NopStatusListener()); // otherwise Logback prints its own warnings
        ConsoleAppender<ILoggingEvent> console = new ConsoleAppender<>();
        console.setContext(loggers);
        console.setName("CONSOLE");
        console.setEncoder(Logging.encoder(loggers));
        console.start();
        loggers.getLogger(Logger.ROOT_LOGGER_NAME).addAppender(console);
        loggers.getLogger(Logger.ROOT_LOGGER_NAME).setLevel(Level.INFO);
        loggers.getLogger("io.netty").setLevel(Level.WARN);
        // Its debug messages quote requests, with their session tokens.
        loggers.getLogger("software.amazon.awssdk").setLevel(Level.ERROR);
    }
}
