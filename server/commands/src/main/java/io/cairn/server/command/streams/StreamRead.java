package io.cairn.server.command.streams;

import io.cairn.engine.entry.StreamId;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.types.stream.EntryCursor;
import io.cairn.engine.types.stream.StoredStream;
import io.cairn.server.command.BlockRequest;
import io.cairn.server.command.Call;
import io.cairn.server.command.Parts;
import io.cairn.server.command.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Runs XREAD and XREADGROUP, and blocks the client if there are no entries for it.
 *
 * <p><i>Immutable.</i>
 */
final class StreamRead {
    private static final long MIN_RETRY_MILLIS = 100;

    private final ReadRequest request;

    private StreamRead(ReadRequest request) {
        this.request = request;
    }

    /** The handler of both commands. A wrong type or a missing group is an immediate error. */
    static Reply run(Call call) {
        return new StreamRead(new StreamReadParser(call).parse()).serveOrWait(call);
    }

    /** Returns the reply, or null if there are no entries yet. */
    private @Nullable Reply serve(Call call) {
        List<Reply> streams = new ArrayList<>();
        ReplyLimit limit = new ReplyLimit(request);
        for (ReadRequest.Wanted one : request.wanted()) {
            Optional<Reply> entries =
                    request.group() == null ? entries(call, one, limit) : GroupRead.serve(call, request, one, limit);
            if (entries.isEmpty()) {
                continue;
            }
            streams.add(Reply.bulk(one.key()));
            streams.add(entries.get());
            if (limit.isReached()) {
                break;
            }
        }
        return streams.isEmpty() ? null : reply(call, streams);
    }

    /** Builds the reply for the client's protocol from alternating stream names and entries. */
    private static Reply reply(Call call, List<Reply> streams) {
        if (call.isResp3()) {
            return new Reply.Pairs(streams);
        }
        List<Reply> pairs = new ArrayList<>();
        for (int i = 0; i < streams.size(); i += 2) {
            pairs.add(Reply.array(streams.subList(i, i + 2)));
        }
        return Reply.array(pairs);
    }

    /** Returns the reply, or blocks the client if there are no entries and BLOCK was given. */
    private Reply serveOrWait(Call call) {
        Reply served = serve(call);
        if (served != null || request.blockMillis() < 0) {
            return served == null ? Reply.NULL_ARRAY : served;
        }
        List<byte[]> keys =
                request.wanted().stream().map(ReadRequest.Wanted::key).toList();
        scheduleRetry(call);
        return call.await(
                new BlockRequest(
                        ValueType.STREAM, keys, request.blockMillis(), request.group() != null, resolved(call)),
                Reply.NULL_ARRAY);
    }

    /**
     * The arguments with each {@code $} replaced by the ID that it means now, or the command would never find an entry.
     */
    private byte[][] resolved(Call call) {
        byte[][] args = call.args().clone();
        int index = args.length - request.wanted().size();
        for (ReadRequest.Wanted one : request.wanted()) {
            if (one.after() != null && call.is(index, "$")) {
                args[index] = one.after().text();
            }
            index++;
        }
        return args;
    }

    /**
     * Schedules a retry for CLAIM, because no key changes when an entry becomes idle enough. The next such entry is
     * either the oldest pending one or one that is delivered from now on.
     */
    private void scheduleRetry(Call call) {
        if (request.claimMillis() >= 0) {
            long millis = Math.max(request.claimMillis(), MIN_RETRY_MILLIS);
            for (ReadRequest.Wanted one : request.wanted()) {
                millis = Math.min(millis, GroupRead.millisToIdle(call, request, one.key()));
            }
            call.retryAfter(millis);
        }
    }

    private static Optional<Reply> entries(Call call, ReadRequest.Wanted one, ReplyLimit limit) {
        StoredStream stream = StreamCalls.read(call, one.key());
        StreamId after = one.after();
        if (stream == null || after == null || after.isLast()) {
            return Optional.empty();
        }
        Parts entries = call.parts(0);
        try (EntryCursor cursor = stream.range(after.next(), StreamId.LAST, false)) {
            while (!limit.isReached(entries.size()) && cursor.next()) {
                entries.add(limit.counted(StreamCalls.entry(cursor.id(), cursor.words())));
            }
        }
        return entries.size() == 0 ? Optional.empty() : Optional.of(Reply.array(entries.list()));
    }
}
