package io.cairn.engine.types.spi;

import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.rows.Family;
import io.cairn.engine.types.element.ElementRows;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Transfers a value of a {@link MemberType} in chunks, in row order. Modified members are resent with their current
 * value, wherever the scan is.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
public abstract class MemberChunks extends ValueChunks {
    private final String addCommand;
    private final String removeCommand;
    private final List<byte[]> present = new ArrayList<>();
    private final List<byte[]> gone = new ArrayList<>();
    private long position;
    private boolean isOver;

    protected MemberChunks(byte[] name, String addCommand, String removeCommand) {
        super(name, 0); // New members do not prolong the transfer.
        this.addCommand = addCommand;
        this.removeCommand = removeCommand;
    }

    /** Passes a member to {@link #present} if the value contains it. */
    protected abstract void lookUp(CommandBatch batch, byte[] row, byte[] member);

    /** Passes the next members to {@link #present}. Returns the cursor at which to resume, or 0 at the end. */
    protected abstract long scan(CommandBatch batch, byte[] row, long cursor, long count);

    /** Adds one member's arguments to the next command. */
    protected final void present(byte[]... arguments) {
        Collections.addAll(present, arguments);
    }

    /** Adds the commands for the members that were passed to {@link #present}. */
    protected void addPresent() {
        if (!present.isEmpty()) {
            add(addCommand, present);
        }
        present.clear();
    }

    @Override
    protected final boolean resend(CommandBatch batch, byte[] row, byte[] rowKey) {
        byte[] member = member(batch, rowKey);
        if (member == null) {
            return false;
        }
        int before = present.size();
        lookUp(batch, row, member);
        if (present.size() == before) {
            gone.add(member);
        }
        present.subList(before, present.size()).forEach(argument -> reread(argument.length));
        return true;
    }

    /** Returns the member of a ROWS key, or null if it has been deleted and is too long to recover from the key. */
    private static byte @Nullable [] member(CommandBatch batch, byte[] rowKey) {
        if (!ElementRows.isStub(rowKey)) {
            return Arrays.copyOfRange(rowKey, ElementRows.MEMBER_START, rowKey.length);
        }
        byte[] value = batch.rows().get(Family.ROWS, rowKey);
        return value == null ? null : ElementRows.element(rowKey, value).member();
    }

    @Override
    protected final boolean hasIndependentRows() {
        return true;
    }

    @Override
    protected final boolean more(CommandBatch batch, byte[] row) {
        addPresent();
        if (!isOver) {
            position = scan(batch, row, position, elements());
            isOver = position == 0;
            addPresent();
        }
        // Removals come last, because removing the last member deletes the key.
        if (!gone.isEmpty()) {
            add(removeCommand, gone);
            gone.clear();
        }
        return isOver;
    }
}
