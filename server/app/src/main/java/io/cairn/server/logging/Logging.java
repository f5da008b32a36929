package io.cairn.server.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import io.cairn.platform.files.LocalFiles;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies {@code logfile} and {@code loglevel} to the server log.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Logging {
    private static final String PATTERN =
            "%d{yyyy-MM-dd HH:mm:ss.SSS} %-5level %thread %logger{0} %replace(%msg){'" + Printable.UNSAFE + "', ' '}%n";

    private Logging() {}

    /** Configures logging. Returns an action that reopens the log file if it has been moved. */
    public static Runnable follow(Configuration configuration) throws IOException {
        Runnable reopen = () -> {};
        if (!(LoggerFactory.getILoggerFactory() instanceof LoggerContext context)) {
            return reopen; // embedded in an application with another logging backend
        }
        ch.qos.logback.classic.Logger root = context.getLogger(Logger.ROOT_LOGGER_NAME);
        if (!configuration.text(Directives.LOGFILE).isEmpty()) {
            ServerLogFile appender = appender(context, configuration.path(Directives.LOGFILE));
            root.detachAndStopAllAppenders();
            root.addAppender(appender);
            reopen = appender::checkNow;
        }
        configuration.follow(Directives.LOGLEVEL, value -> root.setLevel(level(value)));
        return reopen;
    }

    /** Puts a queue in front of the outputs of the log. Returns null if the backend is not Logback. */
    static @Nullable OutputQueue queue(long maxBytes) {
        return LoggerFactory.getILoggerFactory() instanceof LoggerContext context
                ? QueuedAppender.install(context.getLogger(Logger.ROOT_LOGGER_NAME), maxBytes)
                : null;
    }

    static ServerLogFile appender(LoggerContext context, Path file) throws IOException {
        Path directory = file.getParent();
        if (directory != null) {
            LocalFiles.createDirectories(directory);
        }
        // Fail here, because the appender would silently log nothing.
        Files.newOutputStream(file, StandardOpenOption.CREATE, StandardOpenOption.APPEND)
                .close();
        ServerLogFile appender = new ServerLogFile();
        appender.setContext(context);
        appender.setFile(file.toString());
        appender.setAppend(true);
        appender.setEncoder(encoder(context));
        appender.start();
        return appender;
    }

    /** Each line has the time, level, thread, class and message. */
    static PatternLayoutEncoder encoder(LoggerContext context) {
        PatternLayoutEncoder encoder = new PatternLayoutEncoder();
        encoder.setContext(context);
        encoder.setPattern(PATTERN);
        encoder.start();
        return encoder;
    }

    private static Level level(String name) {
        return switch (name) {
            case "debug", "verbose" -> Level.DEBUG;
            case "warning" -> Level.WARN;
            case "nothing" -> Level.OFF;
            default -> Level.INFO;
        };
    }
}
