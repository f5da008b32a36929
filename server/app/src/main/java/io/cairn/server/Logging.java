package io.cairn.server;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs where and as much as the configuration says. */
final class Logging {
    private static final String PATTERN = "%d{yyyy-MM-dd HH:mm:ss.SSS} %-5level %thread %logger{0} %msg%n";

    private Logging() {}

    /** Returns what has the log go on in the file of that name, if the present one has been moved away. */
    static Runnable follow(Configuration configuration) throws IOException {
        Runnable reopen = () -> {};
        if (!(LoggerFactory.getILoggerFactory() instanceof LoggerContext context)) {
            return reopen; // embedded in something that logs in its own way
        }
        ch.qos.logback.classic.Logger root = context.getLogger(Logger.ROOT_LOGGER_NAME);
        if (!configuration.text(Directives.LOGFILE).isEmpty()) {
            ServerLogFile appender = appender(context, configuration.path(Directives.LOGFILE));
            root.detachAndStopAllAppenders();
            root.addAppender(appender);
            reopen = appender::lookNow;
        }
        configuration.follow(Directives.LOGLEVEL, value -> root.setLevel(level(value)));
        return reopen;
    }

    static ServerLogFile appender(LoggerContext context, Path file) throws IOException {
        Path folder = file.getParent();
        if (folder != null) {
            Files.createDirectories(folder);
        }
        Files.newOutputStream(file, StandardOpenOption.CREATE, StandardOpenOption.APPEND)
                .close(); // the appender would say nothing, and log nothing
        PatternLayoutEncoder encoder = new PatternLayoutEncoder();
        encoder.setContext(context);
        encoder.setPattern(PATTERN);
        encoder.start();
        ServerLogFile appender = new ServerLogFile();
        appender.setContext(context);
        appender.setFile(file.toString());
        appender.setAppend(true);
        appender.setEncoder(encoder);
        appender.start();
        return appender;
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
