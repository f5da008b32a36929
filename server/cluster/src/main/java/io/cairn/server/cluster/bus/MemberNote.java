package io.cairn.server.cluster.bus;

import java.nio.ByteBuffer;

/**
 * What a node of a standalone group reports about itself in every bus message. It takes the first of the header's 30
 * reserved bytes.
 *
 * <pre>
 *    0  2 discovery port
 *    2  8 digest of the users
 *   10  4 priority
 *   14  1 1: an index is not ready
 *   15  1 reason for the promotion
 *   16  1 read state
 *   17  4 digest of the directives
 *   21  4 digest of their changes at runtime
 *   25  1 1: the node shares settings
 *   26  1 {@link Header#protocol}, which the header writes
 *   27  2 process token
 * </pre>
 *
 * <p><i>Immutable.</i>
 *
 * @param discoveryPort its {@code discovery-port}, or 0
 * @param usersDigest a digest of its ACL users, or 0 until it has one
 * @param standing how suitable it is as a successor
 * @param promotionReason why it is the primary
 * @param readState whether it can serve reads as a replica
 * @param settings the digests of its directives
 * @param processToken a random number from 1 to 65535 that tells two processes with one ID apart, or 0
 * @param protocol the number of its release's protocol
 */
public record MemberNote(
        int discoveryPort,
        long usersDigest,
        Standing standing,
        PromotionReason promotionReason,
        ReadState readState,
        SettingsNote settings,
        int processToken,
        int protocol) {
    private static final int AT = 2216;
    private static final int USERS_DIGEST_AT = 2;
    private static final int TOKEN_AT = 27;

    /** The note of a node that has nothing to report yet. */
    public static final MemberNote EMPTY = new MemberNote(
            0,
            0,
            new Standing(0, false),
            PromotionReason.UNKNOWN,
            ReadState.NOT_SERVING,
            new SettingsNote(0, 0, false),
            0,
            0);

    static MemberNote read(ByteBuffer message) {
        ByteBuffer in = message.slice(AT, Layout.RESERVED_BYTES);
        return new MemberNote(
                in.getShort() & 0xffff,
                in.getLong(),
                new Standing(in.getInt(), in.get() != 0),
                PromotionReason.of(in.get()),
                ReadState.of(in.get()),
                new SettingsNote(in.getInt(), in.getInt(), in.get() != 0),
                in.getShort(TOKEN_AT) & 0xffff,
                message.get(Layout.PROTOCOL_AT) & 0xff);
    }

    /** Sets the digest of the users in a serialized message to 0, which is also what a cluster node sends there. */
    public static void eraseUsersDigest(ByteBuffer message) {
        message.putLong(AT + USERS_DIGEST_AT, 0);
    }

    /** Turns a serialized message into one of {@link BusProtocol#GROUP} that carries this note. */
    public ByteBuffer addTo(ByteBuffer message) {
        message.slice(AT, Layout.RESERVED_BYTES)
                .putShort((short) discoveryPort)
                .putLong(usersDigest)
                .putInt(standing.priority())
                .put((byte) (standing.hasUnreadyIndex() ? 1 : 0))
                .put(promotionReason.wireValue)
                .put(readState.wireValue)
                .putInt(settings.digest())
                .putInt(settings.changesDigest())
                .put((byte) (settings.isSharing() ? 1 : 0))
                .putShort(TOKEN_AT, (short) processToken);
        return message.putInt(0, BusProtocol.GROUP.magic());
    }
}
