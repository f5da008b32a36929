package io.cairn.server.command.streams;

import io.cairn.server.command.Reply;
import io.cairn.server.command.WireSize;

/**
 * Applies MAXCOUNT and MAXSIZE to one reply of XREAD or XREADGROUP. The reply ends with the entry that reaches a limit,
 * so even an entry above MAXSIZE is delivered.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
final class ReplyLimit {
    /** No entry has a shorter encoding. */
    private static final int MIN_ENTRY_BYTES = 16;

    private final ReadRequest request;
    private long entries;
    private long bytes;

    ReplyLimit(ReadRequest request) {
        this.request = request;
    }

    /** Counts an entry of the reply, and returns it. */
    Reply counted(Reply entry) {
        entries++;
        if (request.maxBytes() < Long.MAX_VALUE) {
            bytes += WireSize.of(entry);
        }
        return entry;
    }

    /** An upper bound on the entries that one stream can contribute. It is at least 1. */
    long maxEntries() {
        return Math.min(
                request.count() > 0 ? request.count() : request.maxCount(), request.maxBytes() / MIN_ENTRY_BYTES + 1);
    }

    /** Whether the reply is complete. */
    boolean isReached() {
        return entries >= request.maxCount() || bytes >= request.maxBytes();
    }

    /** Whether a stream that has contributed this many entries may contribute no more, also considering COUNT. */
    boolean isReached(int entriesOfStream) {
        return isReached() || (request.count() > 0 && entriesOfStream >= request.count());
    }
}
