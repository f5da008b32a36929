package io.cairn.replication.primary;

/** Inserts {@link io.cairn.replication.peer.SideMessage}s into the stream of one replica. */
interface MessageSource {
    /** Sends what is due at a position, and returns how many bytes of the WAL may be sent from there, possibly 0. */
    long advanceTo(long position);
}
