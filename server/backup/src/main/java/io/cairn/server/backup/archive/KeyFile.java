package io.cairn.server.backup.archive;

import io.cairn.platform.text.TextEncoding;
import io.cairn.server.config.PrivateFile;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The file that {@code archive-key-file} names.
 *
 * <pre>
 *   file = ([key] ['#' comment] LF)*  |  32 bytes that are not text
 *   key  = 64 hexadecimal digits  |  32 bytes in Base64
 * </pre>
 *
 * <p>It tolerates what editors and shells add: spaces, quotes, CR, a byte order mark and UTF-16. Any other line makes the
 * whole file invalid, because skipping it could make an old key the first one. No error quotes the file.
 *
 * <p><i>Immutable.</i>
 */
public final class KeyFile {
    private static final int MAX_BYTES = 64 << 10;
    private static final Pattern HEX = Pattern.compile("[0-9a-fA-F]{64}");
    private static final Pattern BASE64 = Pattern.compile("[A-Za-z0-9+/_-]{42}[AEIMQUYcgkosw048]=");
    private static final Pattern QUOTED = Pattern.compile("([\"'])(.*)\\1");
    private static final String REMEDY = "cairn backup key FILE creates a key file";

    private KeyFile() {}

    /** Reads the keys, of which there is at least one. */
    public static ArchiveKeys read(Path file) throws ArchiveKeyException {
        return parse(file, text(file));
    }

    /**
     * Makes a new random key the first one of a file, which is created if necessary. It keeps the other lines, the owner and
     * the permissions.
     */
    public static ArchiveKeys addKey(Path file) throws IOException {
        boolean exists = Files.exists(file);
        String former = exists ? text(file) : "";
        if (exists) {
            parse(file, former);
        }
        Path target = exists ? file.toRealPath() : file.toAbsolutePath();
        UserPrincipal owner = exists ? Files.getOwner(target) : null;
        byte[] secret = new byte[ArchiveKey.BYTES];
        new SecureRandom().nextBytes(secret);
        String line = HexFormat.of().formatHex(secret) + " # key " + new ArchiveKey(secret).id() + "\n";
        PrivateFile.replace(target, (line + former).getBytes(StandardCharsets.UTF_8));
        if (owner != null && !owner.equals(Files.getOwner(target))) {
            Files.setOwner(target, owner);
        }
        return read(file);
    }

    private static ArchiveKeys parse(Path file, String text) throws ArchiveKeyException {
        List<ArchiveKey> keys = new ArrayList<>();
        List<String> lines = text.lines().toList();
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i).split("#", 2)[0].strip();
            Matcher quoted = QUOTED.matcher(line);
            byte[] secret = decode(quoted.matches() ? quoted.group(2) : line);
            if (secret != null) {
                keys.add(new ArchiveKey(secret));
            } else if (!line.isEmpty()) {
                throw new ArchiveKeyException("line " + (i + 1) + " of the key file " + file
                        + " is not a key, which has 64 hexadecimal digits or 44 characters of Base64; " + REMEDY);
            }
        }
        if (keys.isEmpty()) {
            throw new ArchiveKeyException("the key file " + file + " holds no key; " + REMEDY);
        }
        return new ArchiveKeys(file.toString(), keys, false);
    }

    private static byte @Nullable [] decode(String word) {
        if (HEX.matcher(word).matches()) {
            return HexFormat.of().parseHex(word);
        }
        return BASE64.matcher(word).matches()
                ? Base64.getDecoder().decode(word.replace('-', '+').replace('_', '/'))
                : null;
    }

    private static String text(Path file) throws ArchiveKeyException {
        byte[] bytes = bytes(file);
        if (bytes.length == ArchiveKey.BYTES && !isText(bytes)) {
            return HexFormat.of().formatHex(bytes) + "\n";
        }
        return TextEncoding.decode(bytes);
    }

    /** Tells a short password or a comment from random bytes, which are text once in about a trillion keys. */
    private static boolean isText(byte[] bytes) {
        return new String(bytes, StandardCharsets.UTF_8).matches("[^\\x00-\\x08\\x0E-\\x1F\\x{FFFD}]*");
    }

    private static byte[] bytes(Path file) throws ArchiveKeyException {
        String problem;
        try (InputStream in = Files.newInputStream(file)) {
            byte[] bytes = in.readNBytes(MAX_BYTES + 1);
            if (bytes.length <= MAX_BYTES) {
                return bytes;
            }
            problem = "is too large for a key file";
        } catch (NoSuchFileException e) {
            if (file.toString().matches(".*(" + HEX + "|" + BASE64 + ")")) {
                throw new ArchiveKeyException("archive-key-file takes the name of a file, and not the key itself");
            }
            problem = "does not exist";
        } catch (AccessDeniedException e) {
            problem = "cannot be read by user " + System.getProperty("user.name");
        } catch (IOException e) {
            problem = "cannot be read (" + e.getMessage() + ")";
        }
        throw new ArchiveKeyException("the key file " + file + " " + problem);
    }
}
