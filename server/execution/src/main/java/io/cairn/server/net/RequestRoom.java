package io.cairn.server.net;

import io.cairn.engine.keyspace.BatchNeeds;
import io.cairn.engine.resp.RequestDecoder;
import io.cairn.engine.rows.Need;
import io.cairn.server.heap.HeapBudget;
import io.cairn.server.heap.HeapShare;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The room in the heap for one client's next request and its reply, if they are large: asked for before the request is read to its end, and
 * before it goes to the pool; kept until the reply is sent.
 *
 * <p><i>Confined to the connection's event loop thread.</i>
 */
final class RequestRoom {
    /** A large argument is in the heap twice: as it came, and as the rows that are made of it. */
    private static final int REQUEST_COPIES = 2;

    private final Consumer<Runnable> eventLoop;
    private final RequestQueue requestQueue;
    private final HeapShare share;

    private long wantedBytes; // for the reply to the next request
    private long grantedBytes; // for the reply to the one that was tried last
    private boolean hasNextItsShare; // the next request is decoded, and large
    private boolean waitsToWrite;

    /** No room yet; {@code eventLoop} runs tasks. */
    RequestRoom(Consumer<Runnable> eventLoop, RequestQueue requestQueue, HeapShare share) {
        this.eventLoop = eventLoop;
        this.requestQueue = requestQueue;
        this.share = share;
    }

    /** Bytes of the largest request that there can ever be room for. */
    static long largestRequest(HeapBudget heapBudget) {
        return heapBudget.mostBytes() / REQUEST_COPIES;
    }

    /** Whether the next request has to do with anything large. */
    boolean isLarge() {
        return !share.isEmpty() || wantedBytes > 0;
    }

    /** Whether there is nothing to give back. */
    boolean isEmpty() {
        return share.isEmpty();
    }

    // ---- the request

    /** Says that requests were decoded; {@code isLarge}: the first of them had asked for its share of the heap. */
    void noteShare(boolean isLarge) {
        hasNextItsShare |= isLarge && requestQueue.aheadCount() > 0;
    }

    /** Says that the request was taken that may have had a share. */
    void taken() {
        hasNextItsShare = false;
    }

    /** Says that the request that was taken last is the next again. */
    void putBack() {
        hasNextItsShare = true;
    }

    /** Lets the request go on before whose next argument the decoder has stopped; else {@code again} is run when there is room for it. */
    boolean letIn(boolean isTight, Runnable again) {
        waitsToWrite = false;
        RequestDecoder decoder = requestQueue.decoder();
        // Not to ask for each small argument: who has a part and waits for more keeps others waiting.
        int ahead = isTight ? Math.min(RequestQueue.BLOCK_BYTES, RequestDecoder.FREE_BYTES) : RequestDecoder.FREE_BYTES;
        long bytes = decoder.excessBytes() + Math.max(ahead, decoder.allowedBytes());
        boolean now = share.take(
                REQUEST_COPIES * bytes,
                () -> eventLoop.accept(() -> {
                    decoder.allow(bytes);
                    again.run();
                }));
        if (now) {
            decoder.allow(bytes);
        }
        return now;
    }

    // ---- the reply

    /** Notes what the next request lacks, if that is room. */
    void wants(@Nullable Need missing) {
        if (missing instanceof BatchNeeds.Heap heap) {
            wantedBytes = Math.max(wantedBytes, heap.bytes());
        }
    }

    /**
     * Says that requests have come back from the pool.
     *
     * @param isLeft whether some have not run
     * @param isAgain whether none has: the first still has what it was given
     * @param missing what the first of them lacks
     */
    void cameBack(boolean isLeft, boolean isAgain, @Nullable Need missing) {
        hasNextItsShare = isLeft;
        grantedBytes = isAgain ? grantedBytes : 0;
        wants(missing);
    }

    /**
     * Hands over what the reply to the next request and its changes may take, as soon as there is room for it; {@code writes}: although the
     * client leaves. A large request has asked for its rows, too.
     */
    void whenLetIn(boolean writes, LongConsumer next) {
        long rowBytes = Math.max(0, share.takenBytes() - grantedBytes) / REQUEST_COPIES;
        long bytes = Math.max(wantedBytes, grantedBytes);
        long more = bytes - grantedBytes;
        wantedBytes = 0;
        grantedBytes = bytes;
        waitsToWrite = writes;
        if (more == 0 || share.take(more, () -> eventLoop.accept(() -> next.accept(bytes + rowBytes)))) {
            next.accept(bytes + rowBytes);
        }
    }

    /** Gives back what was for requests that are done, and whose replies are sent. */
    void settle() {
        if (!hasNextItsShare) {
            grantedBytes = 0;
            share.keep(REQUEST_COPIES * requestQueue.decoder().allowedBytes());
        }
    }

    /** Waits for room no more, but for a request that writes; returns whether anything did. */
    boolean withdraw() {
        return !waitsToWrite && share.withdraw();
    }
}
