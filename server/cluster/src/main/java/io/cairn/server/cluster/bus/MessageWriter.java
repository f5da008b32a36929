package io.cairn.server.cluster.bus;

import io.cairn.server.cluster.bus.BusMessage.Fail;
import io.cairn.server.cluster.bus.BusMessage.Heartbeat;
import io.cairn.server.cluster.bus.BusMessage.Publish;
import io.cairn.server.cluster.bus.BusMessage.ShardState;
import io.cairn.server.cluster.bus.BusMessage.Update;
import io.cairn.server.cluster.bus.Extensions.Forgotten;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.BitSet;

/**
 * Serializes bus messages.
 *
 * <p><i>Immutable.</i>
 */
public final class MessageWriter {
    private MessageWriter() {}

    /** Returns the serialized message in a buffer that is ready for reading. */
    public static ByteBuffer write(BusMessage message) {
        ByteBuffer out = ByteBuffer.allocate(Layout.HEADER_BYTES + bodyBytes(message));
        int entries =
                message instanceof Heartbeat heartbeat ? heartbeat.gossip().size() : 0;
        int extensions = message instanceof Heartbeat heartbeat ? count(heartbeat.extensions()) : 0;
        header(out, message, entries, extensions);
        switch (message) {
            case Heartbeat heartbeat -> {
                heartbeat.gossip().forEach(gossip -> gossip(out, gossip));
                extensions(out, heartbeat.extensions());
            }
            case Fail fail -> Layout.text(out, fail.failed(), Layout.ID_BYTES);
            case Publish publish -> {
                out.putInt(publish.channel().remaining()).putInt(publish.text().remaining());
                out.put(publish.channel().duplicate()).put(publish.text().duplicate());
            }
            case Update update -> {
                out.putLong(update.configEpoch());
                Layout.text(out, update.owner(), Layout.ID_BYTES);
                slots(out, update.slots());
            }
            case ShardState state -> {
                byte[] payload = payload(state);
                out.putLong(Layout.MODULE_ID).putInt(payload.length);
                out.put((byte) (state.isCandidate() ? 1 : 0)).put(payload);
            }
            case BusMessage.Plain _ -> {}
        }
        return out.flip();
    }

    /** Returns a copy of a serialized message with a further mark. */
    public static ByteBuffer marked(ByteBuffer message, Header.Mark mark) {
        ByteBuffer copy = ByteBuffer.allocate(message.remaining())
                .put(message.duplicate())
                .flip();
        for (int i = 0; i < Layout.MARKS_BYTES; i++) {
            int at = Layout.MARKS_AT + i;
            copy.put(at, (byte) (copy.get(at) | (mark.bit() >> (i * Byte.SIZE))));
        }
        return copy;
    }

    private static byte[] payload(ShardState state) {
        return (state.report().encode() + "\n" + state.openSlots().encode()).getBytes(StandardCharsets.ISO_8859_1);
    }

    private static int bodyBytes(BusMessage message) {
        return switch (message) {
            case Heartbeat heartbeat -> heartbeat.gossip().size() * Layout.GOSSIP_BYTES + bytes(heartbeat.extensions());
            case Fail _ -> Layout.ID_BYTES;
            case Publish publish ->
                Math.toIntExact((long) Layout.PUBLISH_HEAD_BYTES
                        + publish.channel().remaining()
                        + publish.text().remaining());
            case Update _ -> Layout.UPDATE_BYTES;
            case ShardState state -> Layout.MODULE_HEAD_BYTES + payload(state).length;
            case BusMessage.Plain _ -> 0;
        };
    }

    private static void header(ByteBuffer out, BusMessage message, int entries, int extensions) {
        Header header = message.header();
        out.putInt(Layout.MAGIC).putInt(out.capacity()).putShort((short) Layout.VERSION);
        out.putShort((short) header.port()).putShort((short) message.type().ordinal());
        out.putShort((short) entries);
        out.putLong(header.currentEpoch()).putLong(header.configEpoch()).putLong(header.offset());
        Layout.text(out, header.sender(), Layout.ID_BYTES);
        slots(out, header.slots());
        String primary = header.primary();
        Layout.text(out, primary == null ? "" : primary, Layout.ID_BYTES);
        Layout.text(out, header.ip(), Layout.IP_BYTES);
        out.putShort((short) extensions).put(new byte[Layout.RESERVED_BYTES]);
        out.put(Layout.PROTOCOL_AT, (byte) header.protocol());
        out.putShort((short) header.secondPort()).putShort((short) header.busPort());
        out.putShort((short) WireFlags.bits(header.flags())).put((byte) (header.isUp() ? 0 : 1));
        int marks = 0;
        for (Header.Mark mark : header.marks()) {
            marks |= mark.bit();
        }
        for (int i = 0; i < Layout.MARKS_BYTES; i++) {
            out.put((byte) (marks >> (i * Byte.SIZE)));
        }
    }

    private static void slots(ByteBuffer out, BitSet slots) {
        out.put(Arrays.copyOf(slots.toByteArray(), Layout.SLOTS_BYTES));
    }

    private static void gossip(ByteBuffer out, Gossip gossip) {
        Layout.text(out, gossip.id(), Layout.ID_BYTES);
        out.putInt((int) gossip.pingSentSeconds()).putInt((int) gossip.pongReceivedSeconds());
        Layout.text(out, gossip.ip(), Layout.IP_BYTES);
        out.putShort((short) gossip.port()).putShort((short) gossip.busPort());
        out.putShort((short) WireFlags.bits(gossip.flags()));
        out.putShort((short) gossip.secondPort()).putShort((short) 0);
    }

    private static int count(Extensions extensions) {
        return (extensions.hostname().isEmpty() ? 0 : 1)
                + (extensions.shard() == null ? 0 : 1)
                + extensions.forgotten().size();
    }

    private static int bytes(Extensions extensions) {
        return (extensions.hostname().isEmpty()
                        ? 0
                        : padded(extensions.hostname().length() + 1))
                + (extensions.shard() == null ? 0 : padded(Layout.ID_BYTES))
                + extensions.forgotten().size() * padded(Layout.ID_BYTES + Long.BYTES);
    }

    private static int padded(int content) {
        return Layout.EXTENSION_HEAD_BYTES + (content + 7) / 8 * 8;
    }

    private static void extensions(ByteBuffer out, Extensions extensions) {
        if (!extensions.hostname().isEmpty()) {
            byte[] name = extensions.hostname().getBytes(StandardCharsets.ISO_8859_1);
            extension(out, Layout.HOSTNAME, Arrays.copyOf(name, name.length + 1));
        }
        String shard = extensions.shard();
        if (shard != null) {
            extension(out, Layout.SHARD, shard.getBytes(StandardCharsets.ISO_8859_1));
        }
        for (Forgotten forgotten : extensions.forgotten()) {
            ByteBuffer content = ByteBuffer.allocate(Layout.ID_BYTES + Long.BYTES);
            Layout.text(content, forgotten.id(), Layout.ID_BYTES);
            extension(
                    out, Layout.FORGOTTEN, content.putLong(forgotten.seconds()).array());
        }
    }

    private static void extension(ByteBuffer out, int type, byte[] content) {
        int bytes = padded(content.length);
        out.putInt(bytes).putShort((short) type).putShort((short) 0);
        out.put(Arrays.copyOf(content, bytes - Layout.EXTENSION_HEAD_BYTES));
    }
}
