package io.cairn.server.locale;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.platform.SystemError;
import io.cairn.server.Main;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.unix.Errors;
import java.io.FileInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The program that {@link SystemErrorIT} runs in a locale. A failed assertion makes the exit status 1. */
final class ErrorClassification {
    private static final int LAST_ERROR_NUMBER = 133;
    private static final Map<Integer, SystemError> LEARNED = Map.of(
            2, SystemError.NO_SUCH_FILE,
            5, SystemError.IO_ERROR,
            22, SystemError.INVALID_ARGUMENT,
            28, SystemError.NO_SPACE);

    private ErrorClassification() {}

    public static void main(String[] args) throws IOException {
        checkFirstUseWithoutDescriptors();
        checkMessagesOfTheJdk();
        checkMessagesOfNetty();
    }

    /** The text of EMFILE must not be learned as that of a missing file. */
    private static void checkFirstUseWithoutDescriptors() throws IOException {
        // Classes cannot be loaded from a directory later.
        assertEquals(5, SystemError.values().length);
        for (String name : List.of("Platform", "ProvokedErrors", "ProvokedErrors$Call")) {
            try {
                Class.forName("io.cairn.platform." + name);
            } catch (ClassNotFoundException e) {
                throw new AssertionError(e);
            }
        }
        List<FileInputStream> open = new ArrayList<>();
        IOException exhausted = assertThrows(IOException.class, () -> {
            while (true) {
                open.add(new FileInputStream("/dev/null"));
            }
        });
        boolean isDataLoss = SystemError.isDataLoss(exhausted);
        for (FileInputStream file : open) {
            file.close();
        }
        assertFalse(isDataLoss);
        assertEquals(List.of(), kinds(exhausted));
    }

    private static void checkMessagesOfTheJdk() {
        IOException missing = assertThrows(IOException.class, () -> new FileInputStream("/proc/missing").close());
        assertEquals(List.of(SystemError.NO_SUCH_FILE), kinds(missing));
        IOException unreadable = assertThrows(IOException.class, () -> Files.readAllBytes(Path.of("/proc/self/mem")));
        assertEquals(List.of(SystemError.IO_ERROR), kinds(unreadable));
        IOException full = assertThrows(
                IOException.class, () -> Files.write(Path.of("/dev/full"), new byte[1], StandardOpenOption.WRITE));
        assertEquals(List.of(SystemError.NO_SPACE), kinds(full));
        assertEquals(List.of(SystemError.NO_SPACE), kinds(new IOException("cannot write (" + full + "); retry")));
        assertTrue(Main.reason(full).contains("free up space"), Main.reason(full));
    }

    /** Netty gets the text of every error number from the C library, and decodes it as RocksDB does. */
    private static void checkMessagesOfNetty() {
        Epoll.ensureAvailability();
        for (int number = 1; number <= LAST_ERROR_NUMBER; number++) {
            IOException failure = new Errors.NativeIoException("write", -number);
            List<SystemError> expected = Stream.ofNullable(LEARNED.get(number)).toList();
            assertEquals(expected, kinds(failure), failure.getMessage());
        }
    }

    private static List<SystemError> kinds(IOException failure) {
        return LEARNED.values().stream()
                .filter(error -> error.isReportedBy(failure))
                .toList();
    }
}
