package io.cairn.server.command.bloom;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.types.bloom.BloomFilter;
import io.cairn.engine.types.bloom.BloomHeader;
import io.cairn.engine.types.bloom.BloomLayer;
import io.cairn.engine.types.bloom.BloomRows;
import io.cairn.engine.types.bloom.LoadChunk;
import io.cairn.server.command.Call;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Numbers;
import io.cairn.server.command.Reply;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/**
 * The commands that read Bloom filters.
 *
 * <p><i>Immutable.</i>
 */
final class BloomReads {
    static final String NOT_FOUND = "ERR not found";

    private static final Reply TRUE = new Reply.Bool(true);
    private static final Reply FALSE = new Reply.Bool(false);
    private static final int MAX_CHUNK_BYTES = 16 << 20;

    // What Redis needs besides the bitmaps, and includes in the size that it reports.
    private static final int FILTER_OVERHEAD_BYTES = 32;
    private static final int LAYER_OVERHEAD_BYTES = 64;

    /** The fields of BF.INFO. */
    private enum Field {
        CAPACITY("Capacity"),
        SIZE("Size"),
        FILTERS("Number of filters"),
        ITEMS("Number of items inserted"),
        EXPANSION("Expansion rate");

        private final String label;

        Field(String label) {
            this.label = label;
        }

        Reply of(BloomHeader header) {
            long layers = header.layers().size();
            return switch (this) {
                case CAPACITY -> Reply.integer(header.capacity());
                case SIZE -> Reply.integer(FILTER_OVERHEAD_BYTES + LAYER_OVERHEAD_BYTES * layers + header.bytes());
                case FILTERS -> Reply.integer(layers);
                case ITEMS -> Reply.integer(header.items());
                case EXPANSION ->
                    header.isScaling() ? Reply.integer(Integer.toUnsignedLong(header.expansion())) : Reply.NULL;
            };
        }
    }

    private BloomReads() {}

    static List<Reply> flags(boolean[] values) {
        List<Reply> replies = new ArrayList<>(values.length);
        for (boolean value : values) {
            replies.add(value ? TRUE : FALSE);
        }
        return replies;
    }

    static Reply exists(Call call) {
        return contains(call).get(0);
    }

    static Reply mexists(Call call) {
        return Reply.array(contains(call));
    }

    /** As in Redis, a key of another type counts as an empty filter. */
    private static List<Reply> contains(Call call) {
        List<byte[]> items = Arrays.asList(call.args()).subList(2, call.count());
        byte[] row = call.batch().read(call.db(), call.arg(1));
        return flags(
                row == null || MetaRow.type(row) != ValueType.BLOOM
                        ? new boolean[items.size()]
                        : BloomFilter.of(call.batch(), row).contains(items));
    }

    static Reply card(Call call) {
        byte[] row = call.read(1, ValueType.BLOOM);
        return Reply.integer(row == null ? 0 : BloomRows.header(row).items());
    }

    private static byte[] existing(Call call) {
        byte[] row = call.read(1, ValueType.BLOOM);
        if (row == null) {
            throw new CommandException(NOT_FOUND);
        }
        return row;
    }

    static Reply info(Call call) {
        if (call.count() > 3) {
            throw CommandException.arity("bf.info");
        }
        BloomHeader header = BloomRows.header(existing(call));
        List<Reply> pairs = new ArrayList<>();
        for (Field field : Field.values()) {
            if (call.count() == 2 || call.is(2, field.name().toLowerCase(Locale.ROOT))) {
                pairs.add(Reply.simple(field.label));
                pairs.add(field.of(header));
            }
        }
        if (pairs.isEmpty()) {
            throw new CommandException("Invalid information value");
        }
        return call.count() == 2 || call.isResp3() ? new Reply.Pairs(pairs) : Reply.array(List.of(pairs.get(1)));
    }

    static Reply debug(Call call) {
        BloomHeader header = BloomRows.header(existing(call));
        List<Reply> lines = new ArrayList<>(List.of(Reply.bulk("size:" + header.items())));
        for (BloomLayer layer : header.layers()) {
            lines.add(Reply.bulk("bytes:" + layer.bytes() + " bits:" + layer.bits() + " hashes:" + layer.hashes()
                    + " hashwidth:" + header.hashBits() + " capacity:" + layer.capacity() + " size:" + layer.items()
                    + " ratio:" + ratio(layer.rate())));
        }
        return Reply.array(lines);
    }

    /** Formats a number between 0 and 1 like {@code %g} in C. */
    private static String ratio(double rate) {
        BigDecimal rounded = new BigDecimal(rate)
                .round(new MathContext(6, RoundingMode.HALF_EVEN))
                .stripTrailingZeros();
        int zeros = rounded.scale() - rounded.precision() + 1;
        return zeros <= 4
                ? rounded.toPlainString()
                : String.format(
                        Locale.ROOT, "%se-%02d", rounded.movePointRight(zeros).toPlainString(), zeros);
    }

    static Reply scanDump(Call call) {
        byte[] row = existing(call);
        long iterator = iterator(call, "Second argument must be numeric");
        BloomHeader header = BloomRows.header(row);
        if (iterator == 0) {
            return chunk(LoadChunk.HEADER, header.encode());
        }
        long offset = iterator - 1;
        long layerEnd = header.layerEnd(offset);
        if (layerEnd < 0) {
            return chunk(0, new byte[0]);
        }
        int length = (int) Math.min(MAX_CHUNK_BYTES, layerEnd - offset);
        return chunk(iterator + length, BloomFilter.read(call.batch(), row, offset, length));
    }

    private static Reply chunk(long iterator, byte[] data) {
        return Reply.array(List.of(Reply.integer(iterator), Reply.bulk(data)));
    }

    static long iterator(Call call, String malformed) {
        long iterator = Numbers.parseLongOr(call.arg(2), Long.MIN_VALUE);
        if (iterator == Long.MIN_VALUE) {
            throw new CommandException(malformed);
        }
        return iterator;
    }
}
