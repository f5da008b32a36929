package io.cairn.server.tls;

import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directive;
import io.cairn.server.config.TlsDirectives;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The values of all TLS directives and a checksum of every file that they name. Equal fingerprints mean that a reload
 * would change nothing.
 *
 * <p><i>Immutable.</i>
 */
record TlsFingerprint(List<String> values, Map<Path, String> files) {
    private static final List<Directive> FILES = List.of(
            TlsDirectives.CERT_FILE,
            TlsDirectives.KEY_FILE,
            TlsDirectives.CLIENT_CERT_FILE,
            TlsDirectives.CLIENT_KEY_FILE,
            TlsDirectives.CA_FILE,
            TlsDirectives.CRL_FILE,
            TlsDirectives.DH_FILE);

    static TlsFingerprint of(Configuration configuration) {
        Map<Path, String> files = new HashMap<>();
        for (Directive directive : FILES) {
            if (!configuration.text(directive).isEmpty()) {
                files.put(configuration.path(directive), checksum(configuration.path(directive)));
            }
        }
        if (!configuration.text(TlsDirectives.CA_DIR).isEmpty()) {
            try (Stream<Path> entries = Files.list(configuration.path(TlsDirectives.CA_DIR))) {
                entries.forEach(file -> files.put(file, checksum(file)));
            } catch (IOException e) {
                files.put(configuration.path(TlsDirectives.CA_DIR), e.toString());
            }
        }
        return new TlsFingerprint(
                TlsDirectives.all().stream().map(configuration::text).toList(), files);
    }

    private static String checksum(Path file) {
        if (!Files.isRegularFile(file)) {
            return "not a regular file"; // a pipe can be read only once
        }
        try (InputStream in = Files.newInputStream(file)) {
            return HexFormat.of()
                    .formatHex(MessageDigest.getInstance("SHA-256").digest(in.readNBytes(PemFile.MAX_BYTES)));
        } catch (IOException e) {
            return e.toString();
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java runtime has SHA-256", e);
        }
    }
}
