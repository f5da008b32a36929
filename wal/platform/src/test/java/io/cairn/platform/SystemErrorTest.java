package io.cairn.platform;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import org.junit.jupiter.api.Test;

/** Tests the English texts. The translations need a process of their own, and are tested in {@code SystemErrorIT}. */
class SystemErrorTest {
    @Test
    void onlyAMissingFileOrAnUnreadableSectorIsDataLoss() {
        assertTrue(SystemError.isDataLoss(new NoSuchFileException("000007.sst")));
        assertTrue(SystemError.isDataLoss(new IOException("000007.sst (No such file or directory)")));
        assertTrue(SystemError.isDataLoss(new IOException("While pread: 000007.sst: Input/output error")));
        assertFalse(SystemError.isDataLoss(new IOException("000007.sst: Too many open files")));
        assertFalse(SystemError.isDataLoss(new AccessDeniedException("000007.sst")));
        assertFalse(SystemError.isDataLoss(new IOException()));
    }

    @Test
    void tellsWhetherAMessageContinuesAfterTheError() {
        IOException explained = new IOException("No space left on device: free some disk space");
        assertTrue(SystemError.NO_SPACE.isReportedBy(explained));
        assertFalse(SystemError.NO_SPACE.endsMessageOf(explained));
        assertTrue(SystemError.NO_SPACE.endsMessageOf(new IOException("LOCK: No space left on device")));
    }

    @Test
    void interruptedThreadProvokesTheSameErrors() {
        String ioError = ProvokedErrors.ioError();
        String noSpace = ProvokedErrors.noSpace();
        assertNotNull(ioError);
        assertNotNull(noSpace);
        Thread.currentThread().interrupt();
        try {
            assertEquals(ioError, ProvokedErrors.ioError());
            assertEquals(noSpace, ProvokedErrors.noSpace());
        } finally {
            assertTrue(Thread.interrupted());
        }
    }
}
