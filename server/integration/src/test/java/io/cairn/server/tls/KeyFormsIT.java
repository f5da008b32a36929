package io.cairn.server.tls;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.config.ConfigException;
import io.cairn.server.config.TlsDirectives;
import io.cairn.testing.Seeded;
import io.cairn.testing.tls.OpenSslFiles;
import io.cairn.testing.tls.TestAuthority;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.interfaces.ECPrivateKey;
import java.util.List;
import java.util.Random;
import org.bouncycastle.util.io.pem.PemObject;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Keys and certificates in the formats that {@code openssl} writes, and in the encodings that editors save. */
class KeyFormsIT {
    private static final String PASSWORD = "gate";
    private static final String WRONG_PASSWORD = "cannot decrypt the private key: tls-key-file-pass is wrong";

    @TempDir
    private Path directory;

    private OpenSslFiles files;

    @BeforeEach
    void createFiles() {
        files = new OpenSslFiles(directory);
    }

    private PemFile read(String file) {
        return PemFile.read(TlsDirectives.KEY_FILE, directory.resolve(file));
    }

    private byte[] key(String file, String password) {
        PrivateKey key = PrivateKeys.read(read(file), password);
        // Some encodings of an EC key include the public key.
        return key instanceof ECPrivateKey curve ? curve.getS().toByteArray() : key.getEncoded();
    }

    private void assertRefused(String file, String password, String reason) {
        String message = String.valueOf(
                assertThrows(ConfigException.class, () -> key(file, password)).getMessage());
        assertTrue(message.startsWith("tls-key-file " + directory.resolve(file) + ": " + reason), message);
    }

    private void assertDecrypts(String command, String password) throws Exception {
        Files.writeString(directory.resolve("password"), password);
        files.run(command + " -in plain.key -out encrypted.key -passout file:password");
        assertArrayEquals(key("plain.key", ""), key("encrypted.key", password), command);
        assertRefused("encrypted.key", "wrong", WRONG_PASSWORD);
        assertRefused("encrypted.key", "", "the private key is encrypted; set tls-key-file-pass");
    }

    @ParameterizedTest
    @ValueSource(strings = {"RSA", "RSA-PSS", "EC -pkeyopt ec_paramgen_curve:P-384", "ED25519", "ED448"})
    void readsEachKeyType(String algorithm) throws Exception {
        files.key("plain", algorithm);
        assertDecrypts("pkcs8 -topk8", PASSWORD);
        if (algorithm.equals("RSA") || algorithm.startsWith("EC")) {
            files.run("pkey -in plain.key -out traditional.key -traditional");
            assertArrayEquals(key("plain.key", ""), key("traditional.key", ""));
            assertDecrypts("pkey -traditional -aes256", PASSWORD);
        }
    }

    @Test
    void readsEachEncryption() throws Exception {
        files.key("plain", OpenSslFiles.P256);
        assertDecrypts("pkcs8 -topk8 -v1 PBE-SHA1-3DES", PASSWORD);
        for (String command : List.of(
                "pkey -des3",
                "pkey -aes128",
                "pkey -aes192",
                "pkey -camellia256",
                "pkey -aria128",
                "pkcs8 -topk8 -scrypt",
                "pkcs8 -topk8 -v2 aes256 -v2prf hmacWithSHA1",
                "pkcs8 -topk8 -v2 des3 -v2prf hmacWithSHA512",
                "pkey -traditional -des3",
                "pkey -traditional -aes128",
                "pkey -traditional -aes192")) {
            assertDecrypts(command, "p\u00e4ss \u20ac");
        }
        for (String command : List.of("pkey -traditional -camellia128", "pkcs8 -topk8 -v2 aes-128-ofb")) {
            files.run(command + " -in plain.key -out rare.key -passout pass:" + PASSWORD);
            assertRefused("rare.key", PASSWORD, "the private key is encrypted with an unsupported algorithm");
        }
    }

    @Test
    void readsFilesAsEditorsSaveThem() throws Exception {
        files.run("ecparam -name prime256v1 -genkey -out one.key"); // it starts with a block of EC PARAMETERS
        files.certificate("one", null, OpenSslFiles.LEAF);
        files.run("x509 -in one.crt -text -out described.crt");
        byte[] plain = key("one.key", "");
        String certificate = Files.readString(directory.resolve("one.crt"));
        String key = Files.readString(directory.resolve("one.key"));
        String all = certificate + "\nA n\u00f6te\n" + key + Files.readString(directory.resolve("described.crt"));
        for (byte[] content : List.of(
                utf8(all),
                utf8(all.replace("\n", "\r\n")),
                utf8(all.replace('\n', '\r')),
                utf8(all.replaceAll("(?m)^", "    ").replace("\n", " \n")),
                utf8("\uFEFF" + certificate + "\uFEFF" + certificate + "\uFEFF" + key),
                utf8(certificate.strip() + certificate.strip() + key.strip()),
                utf8(all + certificate.replaceAll("(?m)^", "# ")),
                all.getBytes(StandardCharsets.UTF_16),
                all.getBytes(StandardCharsets.UTF_16LE),
                ("\uFEFF" + all.replace("\n", "\r\n")).getBytes(StandardCharsets.UTF_16LE))) {
            Files.write(directory.resolve("all.pem"), content);
            assertArrayEquals(plain, key("all.pem", ""));
            assertEquals(2, read("all.pem").certificates().size());
        }
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    @Test
    void namesTheCauseOfARefusal() throws Exception {
        files.key("good", OpenSslFiles.P256);
        String key = Files.readString(directory.resolve("good.key"));
        Path file = directory.resolve("bad.key");
        assertRefused("missing.key", "", "no such file");
        Files.writeString(file, key.substring(0, key.length() - 40));
        assertRefused("bad.key", "", "PEM block 1 is truncated or corrupt");
        Files.writeString(file, key.replace("\nMI", "\nM!"));
        assertRefused("bad.key", "", "PEM block 1 is truncated or corrupt");
        Files.writeString(file, key.replace("\nMI", "\nAA"));
        assertRefused("bad.key", "", "the private key is corrupt");
        Files.writeString(file, key.replace("\n", "\\n"));
        assertRefused("bad.key", "", "malformed BEGIN line");
        files.run("pkey -in good.key -outform DER -out bad.key");
        assertRefused("bad.key", "", "expected a private key, found no PEM block");
        files.run("pkey -in good.key -pubout -out bad.key");
        assertRefused("bad.key", "", "expected a private key, found PUBLIC KEY");
        files.key("bad", "X25519");
        assertRefused("bad.key", "", "unsupported key algorithm");
        Files.createDirectory(directory.resolve("directory.key"));
        assertRefused("directory.key", "", "cannot read the file: Is a directory");
    }

    /** A corrupt file is either still readable or refused with its name; no other exception escapes. */
    @Seeded(runs = 1, longRuns = 30)
    void refusesCorruptFilesCleanly(long seed) throws Exception {
        Random random = new Random(seed);
        files.certificate("plain", null, OpenSslFiles.CA);
        files.run("pkey -in plain.key -traditional -out traditional.key");
        files.run("pkcs8 -topk8 -iter 1 -in plain.key -out encrypted.key -passout pass:" + PASSWORD);
        int refused = 0;
        for (String name : List.of("plain.crt", "plain.key", "traditional.key", "encrypted.key")) {
            PemObject block = read(name).blocks().get(0);
            for (int i = 0; i < 150; i++) {
                byte[] content = block.getContent().clone();
                content[random.nextInt(content.length)] = (byte) random.nextInt(256);
                byte[] text = utf8(TestAuthority.pem(block.getType(), content));
                if (i % 3 == 0) {
                    text[random.nextInt(text.length)] = (byte) random.nextInt(256);
                }
                Files.write(directory.resolve("fuzzed"), text);
                try {
                    if (read("fuzzed").certificates().isEmpty()) {
                        key("fuzzed", PASSWORD);
                    }
                } catch (ConfigException e) {
                    assertTrue(String.valueOf(e.getMessage()).contains("fuzzed: "), e.getMessage());
                    refused++;
                }
            }
        }
        assertTrue(refused > 0);
    }
}
