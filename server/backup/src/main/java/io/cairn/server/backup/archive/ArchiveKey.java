package io.cairn.server.backup.archive;

import com.google.crypto.tink.subtle.AesGcmHkdfStreaming;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.HexFormat;
import javax.crypto.KDF;
import javax.crypto.spec.HKDFParameterSpec;

/**
 * A key of 256 bits. This is the only class that uses Tink, so a process without a key never loads that library.
 *
 * <p>The streams have the format and the parameters of Tink's key type {@code AES256_GCM_HKDF_4KB}. Larger segments
 * save little, and delay a process's first files, because the JVM uses the processor's AES instructions only after thousands
 * of calls. They would also make the header of a WAL part more expensive to read.
 *
 * <p><i>Immutable.</i>
 */
final class ArchiveKey {
    static final int BYTES = 32;
    static final int SEGMENT_BYTES = 4096;
    private static final int ID_BYTES = 4;
    private static final String HMAC = "HmacSha256";

    private final byte[] secret;
    private final String id;
    private final AesGcmHkdfStreaming streams;

    ArchiveKey(byte[] secret) {
        this.secret = secret.clone();
        this.id = derive("cairn key id", ID_BYTES);
        try {
            this.streams = new AesGcmHkdfStreaming(secret, HMAC, BYTES, SEGMENT_BYTES, 0);
        } catch (GeneralSecurityException e) {
            throw unsupported(e);
        }
    }

    /** Eight hexadecimal digits that identify the key without revealing it. */
    String id() {
        return id;
    }

    /** 64 hexadecimal digits that stand for a text, and with which nobody without the key can confirm a guess of it. */
    String pseudonym(String text) {
        return derive("cairn name " + text, BYTES);
    }

    private String derive(String purpose, int bytes) {
        HKDFParameterSpec parameters = HKDFParameterSpec.ofExtract()
                .addIKM(secret)
                .thenExpand(purpose.getBytes(StandardCharsets.UTF_8), bytes);
        try {
            return HexFormat.of().formatHex(KDF.getInstance("HKDF-SHA256").deriveData(parameters));
        } catch (GeneralSecurityException e) {
            throw unsupported(e);
        }
    }

    /** The ciphertext is complete when the result has been closed, which also closes {@code to}. */
    OutputStream encrypting(OutputStream to, byte[] associatedData) throws IOException {
        try {
            return streams.newEncryptingStream(to, associatedData);
        } catch (GeneralSecurityException e) {
            throw unsupported(e);
        }
    }

    /** The result returns only bytes that it has authenticated, and fails at a change or at a premature end. */
    InputStream decrypting(InputStream from, byte[] associatedData) throws IOException {
        try {
            return streams.newDecryptingStream(from, associatedData);
        } catch (GeneralSecurityException e) {
            throw unsupported(e);
        }
    }

    /** The length of the plaintext of a stream; negative if the stream is too short to have one. */
    long plaintextBytes(long streamBytes) {
        long segments = Math.max(1, (streamBytes + SEGMENT_BYTES - 1) / SEGMENT_BYTES);
        return streamBytes - streams.getHeaderLength() - segments * streams.getCiphertextOverhead();
    }

    private static IllegalStateException unsupported(GeneralSecurityException e) {
        return new IllegalStateException("this Java runtime lacks AES-GCM or HMAC-SHA-256", e);
    }
}
