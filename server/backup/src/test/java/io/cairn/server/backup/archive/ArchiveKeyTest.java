package io.cairn.server.backup.archive;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

final class ArchiveKeyTest {
    /** Existing archives contain these values, which release 2.0.0 has computed. */
    @Test
    void derivesTheIdAndThePseudonymsOfEarlierReleases() {
        byte[] secret = new byte[ArchiveKey.BYTES];
        for (int i = 0; i < secret.length; i++) {
            secret[i] = (byte) i;
        }
        ArchiveKey key = new ArchiveKey(secret);
        assertEquals("4157c773", key.id());
        assertEquals("02af68f09f60875ce94977c9487aeaec36f6e759ba8abfa251861bc3e58bbf0d", key.pseudonym("gr\u00fcn"));
    }
}
