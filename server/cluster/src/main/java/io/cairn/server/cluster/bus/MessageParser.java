package io.cairn.server.cluster.bus;

import io.cairn.replication.quorum.Report;
import io.cairn.server.cluster.bus.BusMessage.Fail;
import io.cairn.server.cluster.bus.BusMessage.Heartbeat;
import io.cairn.server.cluster.bus.BusMessage.Plain;
import io.cairn.server.cluster.bus.BusMessage.Publish;
import io.cairn.server.cluster.bus.BusMessage.ShardState;
import io.cairn.server.cluster.bus.BusMessage.Update;
import io.cairn.server.cluster.bus.Extensions.Forgotten;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.EnumSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Parses one complete bus message. A parse error affects only that message, so the connection stays open. */
final class MessageParser {
    private MessageParser() {}

    /** Signals an invalid message, which is dropped. */
    static final class BadMessageException extends Exception {
        private static final long serialVersionUID = 1;

        BadMessageException(String reason) {
            super(reason, null, false, false);
        }
    }

    /** Returns the message type from a complete header. */
    static BusMessage.Type type(ByteBuffer header) throws BadMessageException {
        int version = header.getShort(8) & 0xffff;
        if (version != Layout.VERSION) {
            throw new BadMessageException("version " + version);
        }
        int type = header.getShort(12) & 0xffff;
        if (type >= BusMessage.Type.values().length) {
            throw new BadMessageException("type " + type);
        }
        return BusMessage.Type.values()[type];
    }

    /** Parses the remaining bytes of the buffer as one message. Returns null for a type that Cairn ignores. */
    static @Nullable BusMessage parse(ByteBuffer in) throws BadMessageException {
        BusMessage.Type type = type(in);
        int entries = in.getShort(14) & 0xffff;
        int extensions = in.getShort(2214) & 0xffff;
        Header header = header(in);
        in.position(Layout.HEADER_BYTES);
        return switch (type) {
            case PING, PONG, MEET -> heartbeat(type, header, in, entries, extensions);
            case FAIL -> {
                requireBytes(in, Layout.ID_BYTES);
                yield new Fail(header, id(in));
            }
            case PUBLISH, PUBLISHSHARD -> publish(type, header, in);
            case UPDATE -> {
                requireBytes(in, Layout.UPDATE_BYTES);
                yield new Update(header, epoch(in.getLong()), id(in), slots(in));
            }
            case AUTH_REQUEST, AUTH_ACK, MFSTART -> {
                requireBytes(in, 0);
                yield new Plain(type, header);
            }
            case MODULE -> shardState(header, in);
        };
    }

    private static @Nullable ShardState shardState(Header header, ByteBuffer in) throws BadMessageException {
        if (in.remaining() < Layout.MODULE_HEAD_BYTES || in.getLong() != Layout.MODULE_ID) {
            return null;
        }
        int bytes = in.getInt();
        int subtype = in.get();
        requireBytes(in, bytes);
        String[] lines = Layout.text(in, bytes).split("\n", -1);
        if ((subtype != 0 && subtype != 1) || lines.length != 2) {
            throw new BadMessageException("shard state of subtype " + subtype + " with " + lines.length + " lines");
        }
        try {
            return new ShardState(header, Report.parse(lines[0]), subtype == 1, OpenSlots.parse(lines[1]));
        } catch (IllegalArgumentException e) {
            throw new BadMessageException("invalid shard state");
        }
    }

    private static void requireBytes(ByteBuffer in, int bytes) throws BadMessageException {
        if (in.remaining() != bytes) {
            throw new BadMessageException(in.remaining() + " bytes after the header, expected " + bytes);
        }
    }

    private static Header header(ByteBuffer in) throws BadMessageException {
        int port = in.getShort(10) & 0xffff;
        long currentEpoch = epoch(in.getLong(16));
        long configEpoch = epoch(in.getLong(24));
        long offset = in.getLong(32);
        in.position(40);
        String sender = id(in);
        BitSet slots = slots(in);
        String primary = Layout.text(in, Layout.ID_BYTES);
        if (!primary.isEmpty() && !Layout.isId(primary)) {
            throw new BadMessageException("invalid primary ID");
        }
        String ip = ip(in);
        in.position(2246);
        int secondPort = in.getShort() & 0xffff;
        int busPort = in.getShort() & 0xffff;
        int flags = in.getShort() & 0xffff;
        boolean isUp = in.get() == 0;
        int marks = 0;
        for (int i = 0; i < Layout.MARKS_BYTES; i++) {
            marks |= (in.get() & 0xff) << (i * Byte.SIZE);
        }
        EnumSet<Header.Mark> marked = EnumSet.noneOf(Header.Mark.class);
        for (Header.Mark mark : Header.Mark.values()) {
            if ((marks & mark.bit()) != 0) {
                marked.add(mark);
            }
        }
        return new Header(
                sender,
                currentEpoch,
                configEpoch,
                offset,
                slots,
                primary.isEmpty() ? null : primary,
                ip,
                port,
                secondPort,
                busPort,
                WireFlags.of(flags),
                isUp,
                marked,
                in.get(Layout.PROTOCOL_AT) & 0xff);
    }

    /** Validates an epoch. Elections increment it, so a value close to overflow would make them impossible. */
    private static long epoch(long epoch) throws BadMessageException {
        if (epoch < 0 || epoch > Long.MAX_VALUE / 2) {
            throw new BadMessageException("epoch " + Long.toUnsignedString(epoch));
        }
        return epoch;
    }

    private static String id(ByteBuffer in) throws BadMessageException {
        String id = Layout.text(in, Layout.ID_BYTES);
        if (!Layout.isId(id)) {
            throw new BadMessageException("invalid node ID");
        }
        return id;
    }

    /** Reads an address. One that {@code nodes.conf} cannot store is treated as absent; the message remains valid. */
    private static String ip(ByteBuffer in) {
        String ip = Layout.text(in, Layout.IP_BYTES);
        return Layout.isAddress(ip) ? ip : "";
    }

    private static BitSet slots(ByteBuffer in) {
        byte[] bits = new byte[Layout.SLOTS_BYTES];
        in.get(bits);
        return BitSet.valueOf(bits);
    }

    private static Heartbeat heartbeat(BusMessage.Type type, Header header, ByteBuffer in, int entries, int extensions)
            throws BadMessageException {
        if (in.remaining() < entries * Layout.GOSSIP_BYTES) {
            throw new BadMessageException(entries + " entries in " + in.remaining() + " bytes");
        }
        List<Gossip> gossip = new ArrayList<>(entries);
        for (int i = 0; i < entries; i++) {
            gossip.add(gossip(in));
        }
        if (!header.marks().contains(Header.Mark.EXTENSIONS)) {
            requireBytes(in, 0);
            return new Heartbeat(type, header, gossip, Extensions.NONE);
        }
        return new Heartbeat(type, header, gossip, extensions(in, extensions));
    }

    private static Gossip gossip(ByteBuffer in) throws BadMessageException {
        String id = id(in);
        long pingSent = in.getInt() & 0xffff_ffffL;
        long pongReceived = in.getInt() & 0xffff_ffffL;
        String ip = ip(in);
        int port = in.getShort() & 0xffff;
        int busPort = in.getShort() & 0xffff;
        int flags = in.getShort() & 0xffff;
        int secondPort = in.getShort() & 0xffff;
        in.getShort();
        return new Gossip(id, pingSent, pongReceived, ip, port, secondPort, busPort, WireFlags.of(flags));
    }

    private static Extensions extensions(ByteBuffer in, int count) throws BadMessageException {
        String hostname = "";
        String shard = null;
        List<Forgotten> forgotten = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            if (in.remaining() < Layout.EXTENSION_HEAD_BYTES) {
                throw new BadMessageException("truncated extension");
            }
            int bytes = in.getInt(in.position());
            int type = in.getShort(in.position() + 4) & 0xffff;
            if (bytes < Layout.EXTENSION_HEAD_BYTES || bytes % 8 != 0 || bytes > in.remaining()) {
                throw new BadMessageException("invalid extension length of " + bytes + " bytes");
            }
            ByteBuffer content =
                    in.slice(in.position() + Layout.EXTENSION_HEAD_BYTES, bytes - Layout.EXTENSION_HEAD_BYTES);
            in.position(in.position() + bytes);
            if (type == Layout.HOSTNAME) {
                hostname = Layout.text(content, content.remaining());
                if (!Layout.isHostname(hostname)) {
                    throw new BadMessageException("invalid hostname");
                }
            } else if (type == Layout.SHARD && content.remaining() >= Layout.ID_BYTES) {
                shard = id(content);
            } else if (type == Layout.FORGOTTEN && content.remaining() >= Layout.ID_BYTES + Long.BYTES) {
                forgotten.add(new Forgotten(id(content), content.getLong()));
            }
        }
        requireBytes(in, 0);
        return new Extensions(hostname, shard, forgotten);
    }

    private static Publish publish(BusMessage.Type type, Header header, ByteBuffer in) throws BadMessageException {
        if (in.remaining() < Layout.PUBLISH_HEAD_BYTES) {
            throw new BadMessageException("truncated publish message of " + in.remaining() + " bytes");
        }
        long channel = in.getInt() & 0xffff_ffffL;
        long text = in.getInt() & 0xffff_ffffL;
        if (channel + text != in.remaining()) {
            throw new BadMessageException(
                    "publish message with lengths " + channel + " and " + text + " in " + in.remaining());
        }
        return new Publish(
                type, header, in.slice(in.position(), (int) channel), in.slice(in.position() + (int) channel, (int)
                        text));
    }
}
