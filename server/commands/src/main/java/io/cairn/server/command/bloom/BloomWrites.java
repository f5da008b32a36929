package io.cairn.server.command.bloom;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.types.bloom.BloomFilter;
import io.cairn.engine.types.bloom.BloomHeader;
import io.cairn.engine.types.bloom.LoadChunk;
import io.cairn.server.command.Call;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Reply;
import java.util.List;

/**
 * The commands that create and modify Bloom filters. As in Redis, they publish no keyspace events.
 *
 * <p><i>Immutable.</i>
 */
final class BloomWrites {
    private static final String BAD_DATA = "ERR received bad data";

    private BloomWrites() {}

    static Reply reserve(Call call) {
        Creation creation = Creation.ofReserve(call);
        if (call.write(1, ValueType.BLOOM) != null) {
            throw new CommandException("ERR item exists");
        }
        creation.create().store(call.db(), call.arg(1));
        call.propagate(creation.asReserve());
        return Reply.OK;
    }

    static Reply add(Call call) {
        return add(call, new Creation(call)).get(0);
    }

    static Reply madd(Call call) {
        return Reply.array(add(call, new Creation(call)));
    }

    static Reply insert(Call call) {
        return Reply.array(add(call, Creation.ofInsert(call)));
    }

    /**
     * A full filter ends the replies with an error, which is not thrown: the earlier items remain added, and a Redis
     * primary replicates such a command too.
     */
    private static List<Reply> add(Call call, Creation creation) {
        byte[] row = call.write(1, ValueType.BLOOM);
        BloomFilter filter = row == null ? creation.create() : BloomFilter.of(call.batch(), row);
        BloomHeader before = filter.header();
        List<byte[]> items = creation.items();
        List<Reply> replies = BloomReads.flags(filter.add(items));
        BloomHeader after = filter.header();
        if (after.bytes() > before.bytes()) {
            call.requireCapacity(after.bytes());
        }
        if (after.items() != before.items()) {
            filter.store(call.db(), call.arg(1));
            call.changed(after.items() - before.items());
        }
        if (row == null) {
            call.propagate(creation.asInsert());
        }
        if (replies.size() < items.size()) {
            replies.add(Reply.error(
                    after.isScaling() ? "ERR problem inserting into filter" : "ERR non scaling filter is full"));
        }
        return replies;
    }

    static Reply loadChunk(Call call) {
        long iterator = BloomReads.iterator(call, "ERR Second argument must be numeric");
        byte[] data = call.arg(3);
        byte[] row = call.write(1, ValueType.BLOOM);
        if (row == null && iterator != LoadChunk.HEADER) {
            throw new CommandException(BloomReads.NOT_FOUND);
        }
        BloomFilter filter =
                row == null ? BloomFilter.create(call.batch(), header(call, data)) : BloomFilter.of(call.batch(), row);
        if (row != null && iterator == LoadChunk.UPDATED_HEADER) {
            BloomHeader updated = header(call, data);
            if (!updated.continues(filter.header())) {
                throw new CommandException(BAD_DATA);
            }
            filter.header(updated);
        } else if (row != null) {
            filter.write(offset(filter.header(), iterator, data.length), data);
        }
        filter.store(call.db(), call.arg(1));
        call.changed();
        return Reply.OK;
    }

    private static BloomHeader header(Call call, byte[] data) {
        BloomHeader header = BloomHeader.parse(data);
        if (header == null) {
            throw new CommandException(BAD_DATA);
        }
        call.requireCapacity(header.bytes());
        return header;
    }

    /** Returns where a chunk starts. Its iterator is one more than the offset of its end. */
    private static long offset(BloomHeader header, long iterator, int length) {
        if (iterator <= 0 || iterator < length) {
            throw new CommandException(BAD_DATA);
        }
        long offset = iterator - 1 - length;
        long layerEnd = header.layerEnd(offset);
        if (layerEnd < 0) {
            throw new CommandException("ERR invalid offset - no link found");
        }
        if (offset + length > layerEnd) {
            throw new CommandException("ERR invalid chunk - Too big for current filter");
        }
        return offset;
    }
}
