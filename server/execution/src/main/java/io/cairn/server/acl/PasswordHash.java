package io.cairn.server.acl;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Pattern;

/**
 * SHA-256 password hashes in the hexadecimal form in which they are stored and displayed.
 *
 * <p><i>Immutable.</i>
 */
public final class PasswordHash {
    private static final Pattern HASH = Pattern.compile("[0-9a-f]{64}");

    private PasswordHash() {}

    static String of(String password) {
        return of(password.getBytes(StandardCharsets.ISO_8859_1));
    }

    /** Hashes a password. */
    public static String of(byte[] password) {
        try {
            return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(password));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("SHA-256 is not available", e);
        }
    }

    /** Whether a password has one of the hashes. The comparison takes constant time to prevent timing attacks. */
    static boolean isAmong(byte[] password, List<String> hashes) {
        byte[] given = of(password).getBytes(StandardCharsets.US_ASCII);
        boolean isKnown = false;
        for (String hash : hashes) {
            isKnown |= MessageDigest.isEqual(given, hash.getBytes(StandardCharsets.US_ASCII));
        }
        return isKnown;
    }

    /** Validates a hash and returns it. */
    static String checked(String hash) {
        if (!HASH.matcher(hash).matches()) {
            throw new AclException("The password hash must be exactly 64 characters and contain only lowercase"
                    + " hexadecimal characters");
        }
        return hash;
    }
}
