package io.cairn.server.logging;

import static org.junit.jupiter.api.Assertions.assertEquals;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LoggingEvent;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Tests the log file when logrotate rotates it. */
class ServerLogFileTest {
    private final LoggerContext context = (LoggerContext) LoggerFactory.getILoggerFactory();
    private long millis = 1_000_000;

    @TempDir
    Path directory = Path.of("");

    private Path file = Path.of("");
    private ServerLogFile log = new ServerLogFile();

    @BeforeEach
    void open() throws IOException {
        file = directory.resolve("server.log");
        log = Logging.appender(context, file);
    }

    @AfterEach
    void close() {
        log.stop();
    }

    private void line(String text) {
        LoggingEvent event = new LoggingEvent("test", context.getLogger("test"), Level.INFO, text, null, null);
        event.setTimeStamp(millis);
        log.doAppend(event);
    }

    private static List<String> lines(Path of) throws IOException {
        return Files.readAllLines(of).stream()
                .map(line -> line.substring(line.lastIndexOf(' ') + 1))
                .toList();
    }

    @Test
    void reopensAFileThatWasMovedOrDeleted() throws IOException {
        Path moved = directory.resolve("server.log.1");
        line("one");
        Files.move(file, moved);
        line("two");
        millis += 1000;
        line("three");
        assertEquals(List.of("one", "two"), lines(moved));
        assertEquals(List.of("three"), lines(file));
        Files.delete(file);
        Files.createFile(file); // as "create" in the rule has it
        log.checkNow();
        line("four");
        assertEquals(List.of("four"), lines(file));
    }

    @Test
    void continuesAtTheStartOfATruncatedFile() throws IOException {
        line("one");
        FileChannel.open(file, StandardOpenOption.WRITE, StandardOpenOption.TRUNCATE_EXISTING)
                .close();
        line("two");
        assertEquals(List.of("two"), lines(file));
    }

    /** Nobody may write there: the log goes on where it was, until that has changed. */
    @Test
    void keepsTheOldFileWhileTheNewOneIsUnwritable() throws IOException {
        Path moved = directory.resolve("server.log.1");
        line("one");
        Files.move(file, moved);
        Files.createDirectory(file);
        log.checkNow();
        line("two");
        Files.delete(file);
        log.checkNow();
        line("three");
        assertEquals(List.of("one", "two"), lines(moved));
        assertEquals(List.of("three"), lines(file));
    }
}
