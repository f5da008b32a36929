package io.cairn.engine.types.list;

import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.types.spi.ValueChunks;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * Transfers a list in chunks. Items keep their positions when others are pushed or popped, so the copy is a range of
 * positions. Each chunk first pops the removed items from both ends, then sets the modified items, then pushes the new
 * ones.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
final class ListChunks extends ValueChunks {
    private long head; // The first position in the copy.
    private long end; // The end of the copy, exclusive.
    private long over; // Removed items before the head. They are popped only after a push, or the key would be deleted.

    ListChunks(byte[] name, byte[] row) {
        super(name, Lists.size(row));
        head = Lists.head(row);
        end = head;
    }

    @Override
    protected void follow(CommandBatch batch, byte[] row) {
        long first = Lists.head(row);
        long after = first + Lists.size(row);
        if (first >= end || after <= head) {
            over = end - head;
            head = first;
            end = first;
            return;
        }
        if (first > head) {
            add("LPOP", first - head);
            head = first;
        }
        if (after < end) {
            add("RPOP", end - after);
            end = after;
        }
    }

    @Override
    protected boolean resend(CommandBatch batch, byte[] row, byte[] rowKey) {
        Lists.visitRow(batch, row, rowKey, head, end, (position, item) -> {
            add("LSET", position - head, item);
            reread(item.length);
        });
        return true;
    }

    @Override
    protected boolean more(CommandBatch batch, byte[] row) {
        long first = Lists.head(row);
        long after = first + Lists.size(row);
        if (first < head) {
            List<byte[]> items = new ArrayList<>(Lists.range(batch, row, 0, head - first - 1));
            Collections.reverse(items);
            add("LPUSH", items);
        }
        head = first;
        long to = Math.min(after, end + elements());
        if (to > end) {
            add("RPUSH", Lists.range(batch, row, end - first, to - first - 1));
        }
        if (over > 0) {
            add("LPOP", over);
            over = 0;
        }
        appended(to - end);
        end = to;
        return end == after;
    }
}
