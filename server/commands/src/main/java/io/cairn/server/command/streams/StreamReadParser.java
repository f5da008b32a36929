package io.cairn.server.command.streams;

import io.cairn.engine.entry.StreamId;
import io.cairn.engine.types.stream.StoredStream;
import io.cairn.server.command.Call;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Timeouts;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Parses the arguments of XREAD and XREADGROUP.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
final class StreamReadParser {
    private static final byte[] NO_CONSUMER = {};

    private final Call call;
    private final boolean grouped;
    private byte @Nullable [] group;
    private byte[] consumer = NO_CONSUMER;
    private long count;
    private long maxCount = Long.MAX_VALUE;
    private long maxBytes = Long.MAX_VALUE;
    private long blockMillis = -1;
    private long claimMillis = -1;
    private boolean noAck;

    StreamReadParser(Call call) {
        this.call = call;
        this.grouped = call.is(0, "xreadgroup");
    }

    ReadRequest parse() {
        int first = options();
        int streams = (call.count() - first) / 2;
        if (grouped && group == null) {
            throw new CommandException("ERR Missing GROUP option for XREADGROUP");
        }
        if (maxCount < count) {
            throw new CommandException("ERR MAXCOUNT must be greater than or equal to COUNT");
        }
        List<ReadRequest.Wanted> wanted = new ArrayList<>(streams);
        for (int i = first; i < first + streams; i++) {
            wanted.add(new ReadRequest.Wanted(call.arg(i), after(call.arg(i), i + streams)));
        }
        return new ReadRequest(group, consumer, count, maxCount, maxBytes, blockMillis, claimMillis, noAck, wanted);
    }

    /** Reads the options; returns the index of the first key. */
    private int options() {
        for (int i = 1; i < call.count(); i++) {
            int more = call.count() - i - 1;
            if (call.is(i, "block") && more > 0) {
                blockMillis = Timeouts.millis(call, ++i);
            } else if (call.is(i, "count") && more > 0) {
                count = Math.max(0, call.integer(++i));
            } else if (call.is(i, "maxcount") && more > 0) {
                maxCount = positive(++i, "MAXCOUNT");
            } else if (call.is(i, "maxsize") && more > 0) {
                maxBytes = positive(++i, "MAXSIZE");
            } else if (call.is(i, "streams") && more > 0) {
                if (more % 2 != 0) {
                    throw new CommandException("ERR Unbalanced '" + (grouped ? "xreadgroup" : "xread")
                            + "' list of streams: for each stream key an ID" + (grouped ? " or '>'" : ", '+', or '$'")
                            + " must be specified.");
                }
                return i + 1;
            } else if (call.is(i, "group") && more >= 2) {
                requireGrouped("GROUP");
                group = call.arg(i + 1);
                consumer = call.arg(i + 2);
                i += 2;
            } else if (call.is(i, "claim") && more > 0) {
                requireGrouped("CLAIM");
                claimMillis = StreamCalls.integer(call, ++i, "min-idle-time is not an integer or out of range");
                if (claimMillis < 0) {
                    throw new CommandException("ERR min-idle-time must be a positive integer");
                }
            } else if (call.is(i, "noack")) {
                requireGrouped("NOACK");
                noAck = true;
            } else {
                throw CommandException.syntax();
            }
        }
        throw CommandException.syntax();
    }

    private long positive(int index, String option) {
        long value = call.integer(index);
        if (value < 1) {
            throw new CommandException("ERR " + option + " must be a positive integer");
        }
        return value;
    }

    private void requireGrouped(String option) {
        if (!grouped) {
            throw new CommandException(
                    "ERR The " + option + " option is only supported by XREADGROUP. You called XREAD instead.");
        }
    }

    private void requirePlain(String id) {
        if (grouped) {
            throw new CommandException("ERR The " + id + " ID is meaningless in the context of XREADGROUP: you want to "
                    + "read the history of this consumer by specifying a proper ID, or use the > ID to get new messages. "
                    + "The " + id + " ID would just return an empty result set.");
        }
    }

    /**
     * The ID after which to read, or null for the entries that the group has not delivered. {@code $} selects only
     * future entries, and {@code +} also the current last entry.
     */
    private @Nullable StreamId after(byte[] key, int index) {
        byte[] of = group;
        StoredStream stream = StreamCalls.read(call, key);
        if (of != null) {
            GroupRead.requireGroup(stream, key, of);
        }
        if (call.is(index, "$")) {
            requirePlain("$");
            return stream == null ? StreamId.ZERO : stream.lastId();
        }
        if (call.is(index, "+")) {
            requirePlain("+");
            if (stream == null) {
                return StreamId.ZERO;
            }
            return stream.length() == 0 ? stream.lastId() : stream.lastEntryId().previous();
        }
        if (call.is(index, ">")) {
            if (!grouped) {
                throw new CommandException("ERR The > ID can be specified only when calling XREADGROUP using the GROUP "
                        + "<group> <consumer> option.");
            }
            return null;
        }
        StreamId after = Ids.strict(call.arg(index));
        return grouped && after.isLast() ? null : after;
    }
}
