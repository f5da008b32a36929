package io.cairn.server.logging;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LoggingEvent;
import io.cairn.server.Main;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

/** The initial configuration of logging. */
class ConsoleLogTest {
    private final LoggerContext loggers = new LoggerContext();
    private final Logger root = loggers.getLogger(Logger.ROOT_LOGGER_NAME);

    @Test
    void logsNoticesToTheConsole() {
        ConsoleLog.applyDefaults(loggers);
        assertTrue(root.getAppender("CONSOLE").isStarted());
        assertEquals(Level.INFO, loggers.getLogger(Main.class).getEffectiveLevel());
    }

    @Test
    void aMessageCanNeitherControlTheTerminalNorAddALine() {
        LoggingEvent event = new LoggingEvent("", root, Level.INFO, "file={}", null, new Object[] {"a\u001b[31m\r\nb"});
        String line = new String(Logging.encoder(loggers).encode(event), StandardCharsets.UTF_8);
        assertTrue(line.endsWith(" file=a [31m  b\n"), line);
    }

    @Test
    void keepsLibrariesQuietAtTheDebugLevel() {
        ConsoleLog.applyDefaults(loggers);
        root.setLevel(Level.DEBUG);
        assertFalse(loggers.getLogger("software.amazon.awssdk.request").isWarnEnabled());
        assertFalse(loggers.getLogger("io.netty.util").isInfoEnabled());
    }

    @Test
    void prefersAConfigurationFile() {
        new ConsoleLog().configure(loggers);
        assertNotNull(root.getAppender("console"), "the appender of logback-test.xml");
        assertNull(root.getAppender("CONSOLE"));
    }
}
