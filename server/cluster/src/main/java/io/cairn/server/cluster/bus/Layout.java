package io.cairn.server.cluster.bus;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;

/**
 * The wire layout of a bus message. Integers are big-endian and strings are zero-padded. The header:
 *
 * <pre>
 *     0  4 "RCmb"            16  8 current epoch    2168 46 ip              2246 2 second port
 *     4  4 length            24  8 config epoch     2214  2 extensions      2248 2 bus port
 *     8  2 version           32  8 offset           2216 30 reserved        2250 2 flags
 *    10  2 port              40 40 sender                                   2252 1 1: the cluster is down
 *    12  2 type              80 2048 slots, n in byte n/8 as 1 &lt;&lt; n%8       2253 3 marks
 *    14  2 gossip entries  2128 40 primary
 * </pre>
 *
 * <p>Redis and Valkey send zeros in the reserved bytes, and ignore them. Cairn has its {@linkplain Header#protocol protocol
 * number} in byte 2242, and in a standalone group a {@link MemberNote} in the others.
 *
 * <p>The body follows, with sizes in bytes. A heartbeat has gossip entries of 104 bytes, then extensions (4 length
 * including this prefix, a multiple of 8; 2 type; 2 zeros; content). FAIL has a node ID. PUBLISH and PUBLISHSHARD have
 * 4 channel length, 4 message length, the channel and the message. UPDATE has 8 config epoch, 40 node ID, 2048 slots.
 * MODULE has 8 module ID, 4 payload length, 1 subtype and the payload. Cairn's own module ID is "CairnShd": the subtype is
 * 1 from a candidate and otherwise 0, and the payload is the text of a report, a newline, and the text of the open slots.
 */
final class Layout {
    static final int MAGIC = 0x52436d62;
    static final int VERSION = 1;
    static final int HEADER_BYTES = 2256;
    static final int SLOTS = 16_384;
    static final int SLOTS_BYTES = SLOTS / 8;
    static final int ID_BYTES = 40;
    static final int IP_BYTES = 46;
    static final int RESERVED_BYTES = 30;
    static final int PROTOCOL_AT = 2242;
    static final int MARKS_AT = 2253;
    static final int MARKS_BYTES = 3;
    static final int GOSSIP_BYTES = 104;
    static final int UPDATE_BYTES = 8 + ID_BYTES + SLOTS_BYTES;
    static final int PUBLISH_HEAD_BYTES = 8;
    static final int EXTENSION_HEAD_BYTES = 8;
    static final int MODULE_HEAD_BYTES = 13;
    static final long MODULE_ID = 0x436169726e536864L;

    static final int HOSTNAME = 0;
    static final int FORGOTTEN = 2;
    static final int SHARD = 3;

    /** The node IDs that {@code nodes.conf} can store; no others are accepted from peers. */
    private static final Pattern ID = Pattern.compile("[0-9a-z]{40}");

    /** An IP address, or a hostname that was configured in its place. */
    private static final Pattern ADDRESS = Pattern.compile("[!-~&&[^,@\"#]]{0,46}");

    private static final Pattern HOSTNAME_TEXT = Pattern.compile("[0-9a-zA-Z._-]{0,255}");

    private Layout() {}

    static boolean isId(String text) {
        return ID.matcher(text).matches();
    }

    static boolean isAddress(String text) {
        return ADDRESS.matcher(text).matches();
    }

    static boolean isHostname(String text) {
        return HOSTNAME_TEXT.matcher(text).matches();
    }

    /** Reads a zero-padded string. */
    static String text(ByteBuffer in, int bytes) {
        byte[] all = new byte[bytes];
        in.get(all);
        int length = 0;
        while (length < bytes && all[length] != 0) {
            length++;
        }
        return new String(all, 0, length, StandardCharsets.ISO_8859_1);
    }

    static void text(ByteBuffer out, String text, int bytes) {
        byte[] all = text.getBytes(StandardCharsets.ISO_8859_1);
        if (all.length > bytes) {
            throw new IllegalArgumentException(text + " is longer than " + bytes + " bytes");
        }
        out.put(all).put(new byte[bytes - all.length]);
    }
}
