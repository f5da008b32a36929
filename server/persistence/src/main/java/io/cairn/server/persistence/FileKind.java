package io.cairn.server.persistence;

import io.cairn.platform.text.TextEncoding;
import io.cairn.snapshot.rdb.ValkeyLz4Stream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * The format of a data file, detected from its first bytes.
 *
 * <p><i>Immutable.</i>
 *
 * @param form the kind of content
 * @param start the position of the first byte after any byte order mark
 * @param charset the encoding of text lines
 */
record FileKind(Form form, int start, Charset charset) {
    /** The supported file formats. */
    enum Form {
        /** An RDB snapshot, optionally followed by commands. */
        SNAPSHOT,
        /** RESP commands: an append-only file, or input for {@code redis-cli --pipe}. */
        PROTOCOL,
        /** Inline commands, one per line. */
        LINES,
        /** The manifest of a multi-part AOF. */
        MANIFEST
    }

    private static final int PROBE_BYTES = 1 << 16;
    private static final int SHOWN_CHARACTERS = 40;

    private static final Pattern REQUEST = Pattern.compile("\\*[0-9].*", Pattern.DOTALL);
    private static final Pattern COMMAND =
            Pattern.compile("[\"']?[A-Za-z][A-Za-z0-9._|-]*[\"']?(\\s.*)?", Pattern.DOTALL);
    private static final Pattern LISTED = Pattern.compile("file\\s.*\\stype\\s+[bih]\\b.*", Pattern.DOTALL);

    static final String GZIP = "gzip";
    private static final String TAR = "tar";
    private static final String VALKEY_STREAM = "vcs";
    private static final int TAR_MAGIC_POSITION = 257;
    private static final int MAGIC_BYTES = 7;
    private static final Map<String, String> PACKED = Map.of(
            "\u001f\u008b",
            GZIP,
            "(\u00b5/\u00fd",
            "zstd",
            "PK\3\4",
            "zip",
            "\u00fd7zXZ",
            "xz",
            "BZh",
            "bzip2",
            "\4\"M\u0018",
            "lz4",
            "VCS\1",
            VALKEY_STREAM);

    /**
     * @throws IOException if the format is not supported; the message shows how the file begins
     */
    static FileKind of(Path file) throws IOException {
        byte[] head;
        try (InputStream bytes = Files.newInputStream(file)) {
            head = bytes.readNBytes(PROBE_BYTES);
        }
        String raw = new String(head, StandardCharsets.ISO_8859_1);
        if (!packing(raw).isEmpty()) {
            throw new IOException("file " + file + " " + unpackingAdvice(packing(raw)));
        }
        if (isSnapshot(raw)) {
            return new FileKind(Form.SNAPSHOT, 0, StandardCharsets.ISO_8859_1);
        }
        FileKind kind = marked(head);
        String text = new String(head, kind.start, head.length - kind.start, kind.charset);
        if (text.indexOf('\n') < 0 && text.strip().indexOf('\r') > 0) {
            throw new IOException(
                    "file " + file + " has CR line endings: convert them to LF, for example with mac2unix");
        }
        int from = firstLine(text);
        String line = text.substring(from).split("\n", 2)[0];
        if (REQUEST.matcher(line).matches()) {
            if (!kind.charset.equals(StandardCharsets.ISO_8859_1)) {
                throw new IOException("file " + file + " has RESP commands in " + kind.charset
                        + ", so its lengths are wrong: recreate it in UTF-8");
            }
            if (from + line.length() < text.length() && !line.endsWith("\r")) {
                throw new IOException("file " + file
                        + " has RESP commands with LF line endings instead of CR LF: recreate it, or try unix2dos");
            }
            return new FileKind(Form.PROTOCOL, kind.start + from, kind.charset);
        }
        if (LISTED.matcher(line).matches()) {
            return new FileKind(Form.MANIFEST, kind.start, kind.charset);
        }
        if (line.isEmpty() || (COMMAND.matcher(line).matches() && line.indexOf('\0') < 0)) {
            return kind;
        }
        throw unknown(file, raw);
    }

    /** Whether bytes, given in ISO 8859-1, begin with the magic number of an RDB. */
    static boolean isSnapshot(String raw) {
        return raw.startsWith("REDIS") || raw.startsWith("VALKEY") || raw.startsWith(ValkeyLz4Stream.MAGIC);
    }

    /** Whether an RDB begins at a position of a file. */
    static boolean isSnapshotAt(Path file, long position) throws IOException {
        try (InputStream bytes = Files.newInputStream(file)) {
            bytes.skipNBytes(position);
            return isSnapshot(new String(bytes.readNBytes(MAGIC_BYTES), StandardCharsets.ISO_8859_1));
        }
    }

    /** The name of the compression or archive format with which bytes begin, or an empty string. */
    static String packing(String raw) {
        for (Map.Entry<String, String> packed : PACKED.entrySet()) {
            if (raw.startsWith(packed.getKey()) && !isSnapshot(raw)) {
                return packed.getValue();
            }
        }
        boolean isTar =
                raw.startsWith("ustar\0", TAR_MAGIC_POSITION) || raw.startsWith("ustar  \0", TAR_MAGIC_POSITION);
        return isTar && !isSnapshot(raw) && !raw.startsWith("*") ? TAR : "";
    }

    /** The predicate of a message about a file in such a format. */
    static String unpackingAdvice(String packing) {
        return switch (packing) {
            case TAR -> "is a tar archive: unpack it first";
            case VALKEY_STREAM ->
                "is compressed as a whole by Valkey, but not with LZ4: save it again with rdbcompression yes or lz4";
            default -> "is compressed with " + packing + ": decompress it first";
        };
    }

    /** Returns the start of the first line that is neither empty nor a comment, or the end of the text. */
    private static int firstLine(String text) {
        int at = 0;
        while (at < text.length()) {
            if (text.charAt(at) == '#') {
                int end = text.indexOf('\n', at);
                at = end < 0 ? text.length() : end;
            } else if (!Character.isWhitespace(text.charAt(at))) {
                return at;
            }
            at++;
        }
        return text.length();
    }

    /** Commands are binary, so only UTF-16 is decoded. */
    private static FileKind marked(byte[] head) {
        TextEncoding encoding = TextEncoding.of(head);
        boolean isUtf8 = encoding.charset().equals(StandardCharsets.UTF_8);
        return new FileKind(
                Form.LINES, encoding.markBytes(), isUtf8 ? StandardCharsets.ISO_8859_1 : encoding.charset());
    }

    private static IOException unknown(Path file, String raw) {
        String shown =
                raw.substring(0, Math.min(SHOWN_CHARACTERS, raw.length())).replaceAll("[^ -~]", "?");
        return new IOException("file " + file
                + " is not a dump file, an append-only file or a command file: it begins with \"" + shown + "\"");
    }

    /** Opens a reader for a file of this format, at a position that must be a command boundary. */
    CommandReader open(Path file, long position) throws IOException {
        long from = Math.max(start, position);
        return form == Form.LINES
                ? new InlineCommands(file, start, from, charset)
                : CommandReader.ofProtocol(file, from);
    }
}
