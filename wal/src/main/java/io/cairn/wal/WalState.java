package io.cairn.wal;

import io.cairn.platform.files.Directory;
import io.cairn.platform.files.OpenFile;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The WAL's metadata, stored next to the segments in the file {@code identity}.
 *
 * <p>The file is replaced atomically: write {@code identity.tmp}, sync it, rename it, sync the directory. Integers are
 * big-endian:
 *
 * <pre>
 *    0  u32  magic 43 52 4E 49
 *    4  u8   version 2
 *    5  u8   status: 0 creating, 1 open, 2 closed
 *    6  u8   sync policy: 0 always, 1 everysec, 2 no
 *    7  u8   zero
 *    8  u64  start: oldest retained position; segments below it are obsolete
 *   16  u64  durable: position proven durable when this was written; the end of the WAL if closed
 *   24  str  id            str = u8 length, then that many bytes of ASCII
 *    .  str  boot id of the kernel under which the WAL was open
 *    .  u32  number of former ids, newest first; for each:
 *    .  u64  last position valid under it
 *    .  str  former id
 *    .  u32  crc32c of all preceding bytes
 * </pre>
 *
 * <p>Version 1 held only one former id. Its fields after {@code durable} were: the former id's end (i64, -1 if none),
 * the id, the former id (empty if none) and the boot id. It is still read, and is upgraded when the WAL is opened.
 *
 * <p><i>Immutable.</i>
 */
record WalState(Status status, SyncPolicy policy, long start, long durable, WalIdentity identity, String bootId) {
    static final String FILE = "identity";
    static final String TEMPORARY = "identity.tmp";

    private static final Logger LOG = LoggerFactory.getLogger(WalState.class);
    private static final String NO_BOOT = "";

    private static final int MAGIC = 0x43524E49;
    private static final int VERSION = 2;
    private static final int FIXED = 24;
    private static final int CHECKSUM = 4;
    private static final int STRING_MAX = 256;

    /** The life-cycle state of the WAL. */
    enum Status {
        CREATING(0),
        OPEN(1),
        CLOSED(2);

        private final int code;

        Status(int code) {
            this.code = code;
        }

        private static Status of(int code) throws CorruptWalException {
            for (Status status : values()) {
                if (status.code == code) {
                    return status;
                }
            }
            throw corrupt("unknown status " + code);
        }
    }

    private static int code(SyncPolicy policy) {
        return switch (policy) {
            case ALWAYS -> 0;
            case EVERYSEC -> 1;
            case NO -> 2;
        };
    }

    private static SyncPolicy policy(int code) throws CorruptWalException {
        return switch (code) {
            case 0 -> SyncPolicy.ALWAYS;
            case 1 -> SyncPolicy.EVERYSEC;
            case 2 -> SyncPolicy.NO;
            default -> throw corrupt("unknown sync policy " + code);
        };
    }

    /** Reads the file, or returns null if it does not exist. */
    static @Nullable WalState read(Directory directory) throws IOException {
        if (!directory.list().contains(FILE)) {
            return null;
        }
        return parse(content(directory));
    }

    private static ByteBuffer content(Directory directory) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(Math.toIntExact(directory.size(FILE)));
        try (OpenFile file = directory.openRead(FILE)) {
            file.readFully(bytes, 0);
        }
        return bytes.flip();
    }

    /**
     * The format version of a file that {@link #read} has validated. It shows how old the release is that last wrote
     * it.
     */
    static int version(Directory directory) throws IOException {
        return content(directory).get(Integer.BYTES);
    }

    /**
     * Clears the recorded boot id, so that the next start does not rely on the page cache. After a failed sync the
     * kernel may drop the unwritten pages even without a reboot.
     */
    static void distrustPageCache(Directory in, SyncPolicy policy, long start, long durable, WalIdentity identity) {
        try {
            new WalState(Status.OPEN, policy, start, durable, identity, NO_BOOT).write(in);
        } catch (IOException e) {
            LOG.warn("cannot record the failure in the WAL's metadata file reason={}", e.toString());
        }
    }

    /** Replaces the file atomically and durably. */
    void write(Directory directory) throws IOException {
        prepare(directory);
        publish(directory);
    }

    /** The first phase of {@link #write}. If it fails, the old file remains in effect. */
    void prepare(Directory directory) throws IOException {
        try (OpenFile file = directory.create(TEMPORARY)) {
            file.write(encode(), 0);
            file.sync();
        }
    }

    /** The second phase of {@link #write}. If it fails, either file may be in effect. */
    static void publish(Directory directory) throws IOException {
        directory.rename(TEMPORARY, FILE);
        directory.sync();
    }

    ByteBuffer encode() {
        int formers = identity.formers().size();
        ByteBuffer bytes = ByteBuffer.allocate(FIXED + 2 * STRING_MAX + 4 + formers * (8 + STRING_MAX) + CHECKSUM);
        bytes.putInt(MAGIC).put((byte) VERSION).put((byte) status.code).put((byte) code(policy));
        bytes.put((byte) 0).putLong(start).putLong(durable);
        put(bytes, identity.id());
        put(bytes, bootId);
        bytes.putInt(formers);
        for (WalIdentity.Former former : identity.formers()) {
            put(bytes.putLong(former.end()), former.id());
        }
        bytes.putInt(checksum(bytes, bytes.position()));
        return bytes.flip();
    }

    static WalState parse(ByteBuffer bytes) throws IOException {
        int length = bytes.limit();
        if (length < FIXED + CHECKSUM || bytes.getInt() != MAGIC) {
            throw corrupt("header is missing or has a bad magic number");
        }
        int version = Byte.toUnsignedInt(bytes.get());
        if (version > VERSION) {
            throw new WalTooNewException(FILE, version, VERSION);
        }
        if (version < 1 || bytes.getInt(length - CHECKSUM) != checksum(bytes, length - CHECKSUM)) {
            throw corrupt("invalid version or checksum mismatch, version=" + version);
        }
        try {
            Status status = Status.of(bytes.get());
            SyncPolicy policy = policy(bytes.get());
            bytes.get();
            long start = bytes.getLong();
            long durable = bytes.getLong();
            WalIdentity identity;
            String bootId;
            if (version == 1) {
                long previousEnd = bytes.getLong();
                String id = readString(bytes);
                String previous = readString(bytes);
                identity = previous.isEmpty()
                        ? WalIdentity.of(id)
                        : WalIdentity.of(previous).continuedAs(id, previousEnd);
                bootId = readString(bytes);
            } else {
                String id = readString(bytes);
                bootId = readString(bytes);
                identity = new WalIdentity(id, formers(bytes));
            }
            if (bytes.position() != length - CHECKSUM || start < 0 || durable < 0) {
                throw corrupt("fields are inconsistent");
            }
            // Data before the start is not needed, so it can be treated as durable.
            return new WalState(status, policy, start, Math.max(start, durable), identity, bootId);
        } catch (IllegalArgumentException | BufferUnderflowException e) {
            throw corrupt("field out of range: " + e.getMessage());
        }
    }

    private static List<WalIdentity.Former> formers(ByteBuffer bytes) {
        List<WalIdentity.Former> formers = new ArrayList<>();
        for (int left = bytes.getInt(); left > 0; left--) {
            long end = bytes.getLong();
            formers.add(new WalIdentity.Former(readString(bytes), end));
        }
        return formers;
    }

    private static void put(ByteBuffer bytes, String text) {
        byte[] ascii = text.getBytes(StandardCharsets.US_ASCII);
        if (ascii.length > 255) {
            throw new IllegalArgumentException("longer than 255 bytes: " + text);
        }
        bytes.put((byte) ascii.length).put(ascii);
    }

    private static String readString(ByteBuffer bytes) {
        byte[] ascii = new byte[Byte.toUnsignedInt(bytes.get())];
        bytes.get(ascii);
        return new String(ascii, StandardCharsets.US_ASCII);
    }

    private static int checksum(ByteBuffer bytes, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes.duplicate().limit(length).position(0));
        return (int) crc.getValue();
    }

    private static CorruptWalException corrupt(String reason) {
        return new CorruptWalException(FILE, -1, reason);
    }
}
