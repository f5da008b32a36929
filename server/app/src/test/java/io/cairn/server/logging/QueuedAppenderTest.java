package io.cairn.server.logging;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import ch.qos.logback.core.AppenderBase;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;

/** Tests logging to an output that blocks. */
class QueuedAppenderTest {
    private static final long PATIENCE_MILLIS = 60_000;
    private static final String DROPPED = "dropped log lines because the log was blocked or too slow lines=";

    private final Semaphore writable = new Semaphore(0);
    private final List<ILoggingEvent> written = new CopyOnWriteArrayList<>();
    private final LoggerContext context = new LoggerContext();
    private final Logger log = context.getLogger(Logger.ROOT_LOGGER_NAME);
    private final OutputQueue queue;

    QueuedAppenderTest() {
        context.setMDCAdapter(new LogbackMDCAdapter());
        AppenderBase<ILoggingEvent> output = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent event) {
                writable.acquireUninterruptibly();
                if (event.getMessage().equals("fails")) {
                    throw new OutOfMemoryError("injected");
                }
                written.add(event);
            }
        };
        output.start();
        log.addAppender(output);
        queue = QueuedAppender.install(log, 900); // three short lines
    }

    private List<String> unblock() {
        writable.release(1_000_000);
        assertTrue(queue.flush(PATIENCE_MILLIS));
        return written.stream().map(ILoggingEvent::getFormattedMessage).toList();
    }

    @Test
    void dropsLinesBeyondTheBoundAndReportsThemWithoutAFurtherLine() {
        long before = OutputQueue.droppedLines();
        for (int i = 0; i < 10; i++) {
            log.info("line {}", i);
        }
        assertEquals(7, OutputQueue.droppedLines() - before);
        assertFalse(queue.flush(10));
        assertEquals(List.of("line 0", "line 1", "line 2", DROPPED + 7), unblock());
    }

    @Test
    void keepsAFatalErrorAlthoughTheQueueIsFull() {
        for (int i = 0; i < 4; i++) {
            log.info("line {}", i);
        }
        queue.removeBound();
        log.error("fatal", new IllegalStateException());
        assertEquals(List.of("line 0", "line 1", "line 2", DROPPED + 1, "fatal"), unblock());
    }

    @Test
    void capturesTheThreadAndTheArgumentsOfALineThatIsLargerThanTheBound() {
        StringBuilder argument = new StringBuilder("x".repeat(1000));
        log.info("{}", argument);
        argument.setLength(0);
        assertEquals(List.of("x".repeat(1000)), unblock());
        assertEquals(Thread.currentThread().getName(), written.get(0).getThreadName());
    }

    @Test
    void continuesAfterAFailedWrite() {
        log.info("fails");
        log.info("next");
        assertEquals(List.of("next"), unblock());
    }

    @Test
    void writesOrCountsEveryLineOfConcurrentThreads() throws InterruptedException {
        unblock();
        List<Thread> threads = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            threads.add(new Thread(() -> {
                for (int line = 0; line < 1000; line++) {
                    log.info("line");
                }
            }));
        }
        threads.forEach(Thread::start);
        for (Thread thread : threads) {
            thread.join();
        }
        assertEquals(
                4000,
                unblock().stream()
                        .mapToInt(line -> line.equals("line") ? 1 : Integer.parseInt(line.substring(DROPPED.length())))
                        .sum());
    }
}
