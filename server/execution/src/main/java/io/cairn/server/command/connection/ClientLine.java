package io.cairn.server.command.connection;

import io.cairn.server.session.Session;
import io.cairn.server.session.Topic;
import io.cairn.server.session.Tracking;

/** Formats a client for CLIENT LIST with the Redis fields. Fields for buffers that Cairn does not have are 0. */
final class ClientLine {
    private ClientLine() {}

    static String of(Session session, long nowMillis) {
        boolean inMulti = session.transaction().isOpen();
        long requestBytes = session.wire().requestBytes();
        long replyBytes = session.wire().replyBytes();
        return "id=" + session.id()
                + " addr=" + session.address()
                + " laddr=" + session.localAddress()
                + " fd=" + session.id()
                + " name=" + session.name()
                + " age=" + Math.max(0, nowMillis - session.createdMillis()) / 1000
                + " idle=" + Math.max(0, nowMillis - session.lastActiveMillis()) / 1000
                + " flags=" + flags(session)
                + " db=" + session.db()
                + " sub=" + session.subscriptions().count(Topic.Kind.CHANNEL)
                + " psub=" + session.subscriptions().count(Topic.Kind.PATTERN)
                + " ssub=" + session.subscriptions().count(Topic.Kind.SHARD)
                + " multi=" + (inMulti ? session.transaction().queue().size() : -1)
                + " watch=" + session.watched().count()
                + " qbuf=" + requestBytes
                + " qbuf-free=0 argv-mem=0 multi-mem=" + session.transaction().heapBytes()
                + " rbs=0 rbp=0 obl=0 oll=0 omem=" + replyBytes
                + " tot-mem=" + (requestBytes + replyBytes + session.heapBytes())
                + " events=" + (replyBytes > 0 ? "rw" : "r")
                + " cmd=" + session.lastCommand()
                + " user=" + session.account().name()
                + " redir=" + TrackingCommands.redirect(session) + " resp=" + session.protocol()
                + " lib-name=" + session.libraryName()
                + " lib-ver=" + session.libraryVersion()
                + " io-thread=" + session.wire().ioThread()
                + " tot-net-in=" + session.receivedBytes()
                + " tot-net-out=" + session.sentBytes()
                + " tot-cmds=" + session.commands();
    }

    static String flags(Session session) {
        StringBuilder flags = new StringBuilder();
        switch (session.kind()) {
            case MASTER -> flags.append('M');
            case REPLICA -> flags.append('S');
            case PUBSUB -> flags.append('P');
            case SLOT_SOURCE -> flags.append('i');
            case NORMAL -> {}
        }
        if (session.subscriptions().count(Topic.Kind.MONITOR) > 0) {
            flags.append('O');
        }
        if (session.transaction().isOpen()) {
            flags.append('x');
        }
        if (session.isBlocked()) {
            flags.append('b');
        }
        Tracking tracking = session.tracking();
        if (tracking != null) {
            flags.append('t');
            flags.append(tracking.isBroken() ? "R" : "");
            flags.append(tracking.mode().broadcast() ? "B" : "");
        }
        if (session.watched().isDirty()) {
            flags.append('d');
        }
        if (session.isClosing()) {
            flags.append('c');
        }
        if (session.address().endsWith(":0")) {
            flags.append('U');
        }
        if (session.slots().isReadOnly()) {
            flags.append('r');
        }
        if (session.noEvict()) {
            flags.append('e');
        }
        if (session.noTouch()) {
            flags.append('T');
        }
        if (session.importSource()) {
            flags.append('I');
        }
        return flags.isEmpty() ? "N" : flags.toString();
    }
}
