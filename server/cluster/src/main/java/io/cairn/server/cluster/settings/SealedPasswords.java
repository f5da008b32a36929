package io.cairn.server.cluster.settings;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.cairn.server.cluster.settings.SettingsEntries.Entry;
import io.cairn.server.settings.Setting;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.PBEKeySpec;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * Format 4 of the {@link SettingsFile}, in which an unencrypted archive has the password hashes only as ciphertext.
 *
 * <pre>
 *   format 4  := 'cairn-settings 4' LF iterations salt nonce ciphertext LF settings       the last three fields in Base64
 *   settings  := format 2 of {@link SettingsText}, without the hashes
 *   plaintext := ( name hash* LF )*
 * </pre>
 *
 * <p>The cipher is AES-256-GCM, with the settings as associated data. PBKDF2-HMAC-SHA512 derives its key from a secret, so
 * that testing a guess of that secret is slow.
 *
 * <p><i>Immutable.</i>
 */
final class SealedPasswords {
    static final String FORMAT_4 = SettingsText.FORMAT + "4";

    private static final int ITERATIONS = 210_000;
    private static final int SALT_BYTES = 16;
    private static final int NONCE_BYTES = 12;
    private static final int TAG_BITS = 128;
    private static final int KEY_BITS = 256;
    private static final SecureRandom RANDOM = new SecureRandom();

    /** A key with the parameters of its derivation, which takes a fraction of a second. */
    record Key(int iterations, String salt, SecretKeySpec bytes) {
        /** Derives a key with a new salt. An empty secret is not worth a slow function. */
        static Key of(String secret) {
            return of(secret, secret.isEmpty() ? 1 : ITERATIONS, random(SALT_BYTES));
        }

        private static Key of(String secret, int iterations, String salt) {
            PBEKeySpec input = new PBEKeySpec(secret.toCharArray(), decode(salt), iterations, KEY_BITS);
            try {
                byte[] derived = SecretKeyFactory.getInstance("PBKDF2WithHmacSHA512")
                        .generateSecret(input)
                        .getEncoded();
                return new Key(iterations, salt, new SecretKeySpec(derived, "AES"));
            } catch (GeneralSecurityException e) {
                throw new IllegalStateException("PBKDF2 is not available", e);
            }
        }
    }

    private final String text;
    private final int iterations;
    private final String salt;
    private final String nonce;
    private final byte[] ciphertext;
    private final String settings;
    private final SettingsDocument document;

    /** Parses format 4, or throws an {@link IllegalArgumentException}. */
    SealedPasswords(String text) {
        String[] parts = text.split("\n", 3);
        SettingsText.require(parts.length == 3 && parts[0].equals(FORMAT_4), "unknown format");
        String[] fields = parts[1].split(" ", -1);
        SettingsText.require(fields.length == 4, "invalid header");
        this.text = text;
        iterations = Integer.parseInt(fields[0]);
        salt = fields[1];
        nonce = fields[2];
        ciphertext = decode(fields[3]);
        SettingsText.require(
                iterations > 0
                        && iterations <= ITERATIONS
                        && decode(salt).length == SALT_BYTES
                        && decode(nonce).length == NONCE_BYTES
                        && ciphertext.length >= TAG_BITS / Byte.SIZE,
                "invalid header");
        settings = parts[2];
        document = SettingsText.parse(settings).document();
    }

    /** The text of a document in format 4. */
    static String seal(SettingsDocument document, Key key) {
        StringBuilder plaintext = new StringBuilder();
        Map<Setting, Entry> stripped = new HashMap<>();
        document.entries().settings().filter(Setting::isUser).forEach(user -> {
            Entry entry = document.entry(user);
            List<String> passwords = UserRules.passwords(entry.value());
            if (entry.value() != null && !passwords.isEmpty()) {
                plaintext.append(SettingsFields.escape(user.name()) + " " + String.join(" ", passwords) + "\n");
                stripped.put(user, new Entry(entry.revision(), UserRules.withPasswords(entry.value(), List.of())));
            }
        });
        String settings = SettingsText.encode(document.replacing(stripped));
        String nonce = random(NONCE_BYTES);
        try {
            byte[] sealed = cipher(Cipher.ENCRYPT_MODE, key, nonce, settings)
                    .doFinal(plaintext.toString().getBytes(US_ASCII));
            return FORMAT_4 + "\n" + key.iterations() + " " + key.salt() + " " + nonce + " "
                    + Base64.getEncoder().encodeToString(sealed) + "\n" + settings;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("AES-GCM is not available", e);
        }
    }

    String text() {
        return text;
    }

    /** The settings without the passwords. */
    SettingsDocument document() {
        return document;
    }

    /**
     * Returns a later revision of the {@link #document} with the passwords of those users that have not changed since, or
     * null if none of the secrets has sealed them.
     */
    @Nullable
    SettingsDocument restoreTo(SettingsDocument current, List<String> secrets) {
        for (String secret : iterations == 1 ? List.of("") : secrets) {
            String plaintext = open(Key.of(secret, iterations, salt));
            if (plaintext != null) {
                Map<Setting, Entry> restored = new HashMap<>();
                plaintext.lines().map(line -> line.split(" ", 2)).forEach(fields -> {
                    Setting user = Setting.user(SettingsFields.unescape(fields[0]));
                    Entry entry = current.entry(user);
                    if (entry.value() != null && entry.equals(document.entry(user))) {
                        String rules = UserRules.withPasswords(entry.value(), UserRules.passwords(fields[1]));
                        restored.put(user, new Entry(entry.revision(), rules));
                    }
                });
                return current.replacing(restored);
            }
        }
        return null;
    }

    /** Returns null for a wrong key. */
    private @Nullable String open(Key key) {
        try {
            return new String(cipher(Cipher.DECRYPT_MODE, key, nonce, settings).doFinal(ciphertext), US_ASCII);
        } catch (AEADBadTagException e) {
            return null;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("AES-GCM is not available", e);
        }
    }

    private static Cipher cipher(int mode, Key key, String nonce, String settings) throws GeneralSecurityException {
        Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
        cipher.init(mode, key.bytes(), new GCMParameterSpec(TAG_BITS, decode(nonce)));
        cipher.updateAAD(settings.getBytes(US_ASCII));
        return cipher;
    }

    /** Random bytes in Base64. */
    static String random(int length) {
        byte[] bytes = new byte[length];
        RANDOM.nextBytes(bytes);
        return Base64.getEncoder().encodeToString(bytes);
    }

    private static byte[] decode(String base64) {
        return Base64.getDecoder().decode(base64);
    }
}
