package io.cairn.server.net;

import io.cairn.engine.keyspace.batch.BatchNeeds;
import io.cairn.engine.resp.RequestDecoder;
import io.cairn.engine.rows.Need;
import io.cairn.platform.heap.HeapLimit;
import io.cairn.server.heap.ClientBudget;
import io.cairn.server.heap.HeapShare;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The heap reservation for one client's next request and its reply, if they are large. It is requested before the rest
 * of the request is read and before the request goes to the pool, and is held until the reply is sent.
 *
 * <p><i>Confined to the connection's event loop thread.</i>
 */
final class RequestReservation {
    /** A large argument is on the heap twice: as received, and in the rows built from it. */
    private static final int REQUEST_COPIES = 2;

    private final Consumer<Runnable> eventLoop;
    private final RequestQueue requestQueue;
    private final HeapShare share;

    private long wantedBytes; // for the reply to the next request
    private long grantedBytes; // for the reply to the request last attempted
    private boolean hasNextItsShare; // the next request is decoded and large
    private boolean waitsToWrite;

    /** Creates an empty reservation; {@code eventLoop} runs the callbacks. */
    RequestReservation(Consumer<Runnable> eventLoop, RequestQueue requestQueue, HeapShare share) {
        this.eventLoop = eventLoop;
        this.requestQueue = requestQueue;
        this.share = share;
    }

    /** Size of the largest request that the budget can ever admit, and whose elements a snapshot can load again. */
    static long largestRequest(ClientBudget heapBudget) {
        return Math.min(heapBudget.maxBytes(), HeapLimit.ELEMENT.bytes()) / REQUEST_COPIES;
    }

    /** Whether the next request has or needs a reservation. */
    boolean isLarge() {
        return !share.isEmpty() || wantedBytes > 0;
    }

    /** Whether there is nothing to release. */
    boolean isEmpty() {
        return share.isEmpty();
    }

    // ---- the request

    /** Called after decoding; {@code isLarge} means that the first request has a reservation. */
    void noteShare(boolean isLarge) {
        hasNextItsShare |= isLarge && requestQueue.aheadCount() > 0;
    }

    /** Called when the next request is taken from the queue. */
    void taken() {
        hasNextItsShare = false;
    }

    /** Called when the last request taken is returned to the queue. */
    void putBack() {
        hasNextItsShare = true;
    }

    /**
     * Reserves heap for the argument at which the decoder has stopped. Returns true if it is granted immediately;
     * otherwise {@code again} runs when it is.
     */
    boolean grant(boolean isTight, Runnable again) {
        waitsToWrite = false;
        RequestDecoder decoder = requestQueue.decoder();
        // Reserve ahead instead of per argument: a client that holds a reservation and waits for more blocks others.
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

    /** Records the need of the next request if it is heap. */
    void request(@Nullable Need missing) {
        if (missing instanceof BatchNeeds.Heap heap) {
            wantedBytes = Math.max(wantedBytes, heap.bytes());
        }
    }

    /**
     * Called when requests return from the pool.
     *
     * @param isLeft whether some have not run
     * @param isRetry whether none has run, so that the first keeps its reservation
     * @param missing what the first unexecuted request needs
     */
    void returnedFromPool(boolean isLeft, boolean isRetry, @Nullable Need missing) {
        hasNextItsShare = isLeft;
        grantedBytes = isRetry ? grantedBytes : 0;
        request(missing);
    }

    /**
     * Reserves heap for the reply and the changes of the next request, and passes the amount to {@code next} once it is
     * granted. If {@code writes} is set, a disconnect does not cancel the wait. The reservation of a large request
     * already covers its rows.
     */
    void whenGranted(boolean writes, LongConsumer next) {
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

    /**
     * Releases the reservation of completed requests whose replies have been sent.
     *
     * @param queuedBytes the size of the commands in an open transaction, which keep theirs
     */
    void settle(long queuedBytes) {
        if (!hasNextItsShare) {
            grantedBytes = 0;
            share.keep(REQUEST_COPIES * (queuedBytes + requestQueue.decoder().allowedBytes()));
        }
    }

    /** Cancels a pending reservation unless the request writes; returns whether one was cancelled. */
    boolean withdraw() {
        return !waitsToWrite && share.withdraw();
    }
}
