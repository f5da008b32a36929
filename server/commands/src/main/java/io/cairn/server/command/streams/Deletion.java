package io.cairn.server.command.streams;

import io.cairn.engine.entry.StreamId;
import io.cairn.engine.keyspace.batch.HeapReservation;
import io.cairn.engine.keyspace.event.Event;
import io.cairn.engine.types.stream.PendingEntry;
import io.cairn.engine.types.stream.StoredStream;
import io.cairn.engine.types.stream.StreamGroup;
import io.cairn.server.command.Call;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Reply;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Deletes stream entries, taking into account the consumer groups in which they are pending. It implements XDELEX and
 * XACKDEL and is also used for trimming.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
final class Deletion {
    /** The logged form for entries that are no longer pending. */
    static final String ACKNOWLEDGED = "XACK key group id ...";

    /** The logged form for deleted entries. */
    static final String DELETED_ENTRIES = "XDEL key id ...";

    private static final byte[] XACK = "XACK".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] XDEL = "XDEL".getBytes(StandardCharsets.US_ASCII);
    private static final long MISSING = -1;
    private static final long DELETED = 1;
    private static final long REFERENCED = 2;

    /** The heap of a loaded group, beyond that of an element. */
    private static final long GROUP_BYTES = 96;

    private final Call call;
    private final StoredStream stream;
    private final References references;
    private final List<StreamGroup> groups = new ArrayList<>();
    private final HeapReservation heap;
    private final Map<StreamGroup, List<byte[]>> released = new LinkedHashMap<>();

    /** Creates a deletion. {@code acknowledging} is the group in which the command itself acknowledges entries, if any. */
    Deletion(Call call, StoredStream stream, References references, @Nullable StreamGroup acknowledging) {
        this.call = call;
        this.stream = stream;
        this.references = references;
        this.heap = call.batch().needs().gather(0);
        if (acknowledging != null) {
            groups.add(acknowledging);
        }
        if (references != References.KEEPREF) {
            stream.visitGroups(group -> {
                if (acknowledging == null || !Arrays.equals(group.name(), acknowledging.name())) {
                    heap.addNew(GROUP_BYTES + group.name().length);
                    groups.add(group);
                }
            });
        }
    }

    /** Whether every group has read and acknowledged the entry. */
    boolean isAcknowledged(StreamId id) {
        return groups.stream().noneMatch(group -> group.lastId().isBefore(id) || group.pending(id) != null);
    }

    /** With DELREF, removes the entry from the pending entries lists of all groups. */
    void release(StreamId id) {
        if (references == References.DELREF) {
            groups.forEach(group -> release(group, id));
        }
    }

    private boolean release(StreamGroup group, StreamId id) {
        PendingEntry entry = group.pending(id);
        if (entry != null) {
            group.release(entry);
            if (call.batch().mode().isStreaming()) {
                call.changed(); // A replay logs nothing, so it need not keep the IDs.
            } else {
                byte[] text = id.text();
                heap.add(text.length);
                released.computeIfAbsent(group, first -> new ArrayList<>()).add(text);
            }
        }
        return entry != null;
    }

    /** Stores the changes to the groups. */
    void store() {
        groups.forEach(StreamGroup::store);
    }

    /** Logs the released entries as XACK, which every replica supports. */
    void logReleased() {
        released.forEach((group, ids) -> propagate(call, ids, XACK, call.arg(1), group.name()));
    }

    private static void propagate(Call call, List<byte[]> ids, byte[]... start) {
        List<byte[]> effect = new ArrayList<>(List.of(start));
        effect.addAll(ids);
        call.propagate(effect.toArray(byte[][]::new));
    }

    /** Deletes an entry. If a group is given, the entry must be pending in it and is acknowledged first. */
    private long delete(StreamId id, @Nullable StreamGroup group) {
        if (group != null && !release(group, id)) {
            return MISSING;
        }
        if (references == References.ACKED && !isAcknowledged(id)) {
            return REFERENCED; // as in Redis, even if the entry does not exist
        }
        release(id);
        return stream.delete(id) || group != null ? DELETED : MISSING;
    }

    // ---- commands

    private record Request(References references, List<byte[]> ids) {
        static Request parse(Call call, int from) {
            References references = null;
            List<byte[]> ids = List.of();
            for (int i = from; i < call.count(); i++) {
                References option = References.of(call, i);
                if (option != null && references == null) {
                    references = option;
                } else if (call.is(i, "ids") && i + 1 < call.count()) {
                    long count = StreamCalls.integer(call, i + 1, "Number of IDs must be a positive integer");
                    if (count < 1 || count > Integer.MAX_VALUE) {
                        throw new CommandException("ERR Number of IDs must be a positive integer");
                    }
                    if (count > call.count() - i - 2) {
                        throw new CommandException("ERR The `numids` parameter must match the number of arguments");
                    }
                    int first = i + 2;
                    i = first + (int) count - 1;
                    ids = Arrays.asList(call.args()).subList(first, i + 1);
                } else {
                    throw CommandException.syntax();
                }
            }
            if (ids.isEmpty()) {
                throw CommandException.syntax();
            }
            return new Request(references == null ? References.KEEPREF : references, ids);
        }

        StreamId[] parsed() {
            return ids.stream().map(Ids::strict).toArray(StreamId[]::new);
        }

        Reply nothing() {
            return Reply.array(ids.stream().map(id -> Reply.integer(MISSING)).toList());
        }
    }

    static Reply xdelex(Call call) {
        StoredStream stream = StreamCalls.write(call, 1);
        Request request = Request.parse(call, 2);
        if (stream == null) {
            return request.nothing();
        }
        return run(call, request, new Deletion(call, stream, request.references(), null), null);
    }

    static Reply xackdel(Call call) {
        StoredStream stream = StreamCalls.read(call, 1);
        Request request = Request.parse(call, 3);
        StreamGroup group = stream == null ? null : stream.group(call.arg(2));
        if (stream == null || group == null) {
            return request.nothing();
        }
        return run(call, request, new Deletion(call, stream, request.references(), group), group);
    }

    private static Reply run(Call call, Request request, Deletion deletion, @Nullable StreamGroup group) {
        StreamId[] ids = request.parsed();
        StoredStream stream = deletion.stream;
        List<byte[]> deleted = new ArrayList<>();
        List<Reply> results = new ArrayList<>(ids.length);
        for (StreamId id : ids) {
            long before = stream.length();
            results.add(Reply.integer(deletion.delete(id, group)));
            if (stream.length() < before) {
                deleted.add(id.text());
            }
        }
        deletion.store();
        deletion.logReleased();
        if (!deleted.isEmpty()) {
            stream.store(call.db(), call.arg(1));
            call.notify(Event.STREAM, "xdel", call.arg(1));
            propagate(call, deleted, XDEL, call.arg(1));
        }
        return Reply.array(results);
    }
}
