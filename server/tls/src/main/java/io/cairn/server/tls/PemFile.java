package io.cairn.server.tls;

import io.cairn.server.config.ConfigException;
import io.cairn.server.config.Directive;
import java.io.IOException;
import java.io.InputStream;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.bouncycastle.util.encoders.DecoderException;
import org.bouncycastle.util.io.pem.PemObject;
import org.bouncycastle.util.io.pem.PemReader;

/**
 * The PEM blocks of a file that a directive names. Byte order marks, UTF-16, any line ending, indentation and text
 * around the blocks are accepted. Every error is a {@link ConfigException} that names the directive and the file.
 *
 * <p><i>Immutable.</i>
 */
record PemFile(Directive directive, Path path, List<PemObject> blocks) {
    static final String TRUSTED_CERTIFICATE = "TRUSTED CERTIFICATE";

    static final int MAX_BYTES = 64 << 20;
    private static final String BEGIN = "-----BEGIN ";
    private static final Pattern BEGIN_LINE = Pattern.compile("-----BEGIN [^-]+-----");

    static PemFile read(Directive directive, Path path) {
        try (InputStream in = Files.newInputStream(path)) {
            byte[] bytes = in.readNBytes(MAX_BYTES + 1);
            if (bytes.length > MAX_BYTES) {
                throw error(directive, path, "the file is larger than 64 MB");
            }
            return parse(directive, path, bytes);
        } catch (NoSuchFileException e) {
            throw error(directive, path, "no such file");
        } catch (AccessDeniedException e) {
            throw error(directive, path, "permission denied for user " + System.getProperty("user.name"));
        } catch (IOException e) {
            throw error(directive, path, "cannot read the file: " + e.getMessage());
        }
    }

    private static PemFile parse(Directive directive, Path path, byte[] bytes) {
        // PEM is ASCII, so its encodings differ only in other bytes, also if files of several encodings were
        // concatenated.
        String ascii = new String(bytes, StandardCharsets.ISO_8859_1)
                .replaceAll("[\\x00\\x80-\\xFF]", "")
                .replace("-----" + BEGIN, "-----\n" + BEGIN); // files concatenated without a final newline
        List<String> lines = ascii.lines().map(String::strip).toList();
        if (lines.stream()
                .anyMatch(line ->
                        line.startsWith(BEGIN) && !BEGIN_LINE.matcher(line).matches())) {
            throw error(directive, path, "malformed BEGIN line; were the line breaks lost?");
        }
        List<PemObject> blocks = new ArrayList<>();
        try (PemReader reader = new PemReader(new StringReader(String.join("\n", lines)))) {
            for (PemObject block = reader.readPemObject(); block != null; block = reader.readPemObject()) {
                blocks.add(block);
            }
        } catch (IOException | DecoderException e) {
            throw error(
                    directive,
                    path,
                    "PEM block " + (blocks.size() + 1) + " is truncated or corrupt: " + e.getMessage());
        }
        return new PemFile(directive, path, List.copyOf(blocks));
    }

    static ConfigException error(Directive directive, Path path, String reason) {
        return new ConfigException(directive.name() + " " + path + ": " + Certificates.printable(reason));
    }

    ConfigException error(String reason) {
        return error(directive, path, reason);
    }

    /** The error for a file that lacks what its directive expects. */
    ConfigException missing(String expected) {
        return error("expected " + expected + ", found "
                + (blocks.isEmpty()
                        ? "no PEM block (convert DER and PKCS#12 files with openssl)"
                        : blocks.get(0).getType()));
    }

    List<PemObject> blocksOfType(String... types) {
        List<String> wanted = List.of(types);
        return blocks.stream().filter(block -> wanted.contains(block.getType())).toList();
    }

    /** All certificates, in the order of the file. */
    List<X509Certificate> certificates() {
        List<X509Certificate> certificates = new ArrayList<>();
        for (PemObject block : blocksOfType("CERTIFICATE", "X509 CERTIFICATE", TRUSTED_CERTIFICATE)) {
            try {
                certificates.add(Certificates.parse(block.getContent()));
            } catch (CertificateException e) {
                throw error("certificate " + (certificates.size() + 1) + " is corrupt: " + e.getMessage());
            }
        }
        return certificates;
    }
}
