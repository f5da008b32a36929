package io.cairn.server.migration;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.types.MemberRows;
import io.cairn.engine.types.hash.HashEdit;
import io.cairn.engine.types.hash.Hashes;
import io.cairn.engine.types.set.Sets;
import io.cairn.engine.types.zset.SortedSets;
import io.cairn.server.command.Doubles;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Transfers a set, hash or sorted set in chunks, in row order. Modified members are resent with their current value,
 * wherever the scan is.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
final class MemberChunks extends ValueChunks {
    private final ValueType type;
    private final List<byte[]> present = new ArrayList<>();
    private final List<byte[]> gone = new ArrayList<>();
    private final Map<Long, List<byte[]>> byTime = new TreeMap<>();
    private long position;
    private boolean isOver;

    MemberChunks(byte[] name, byte[] row) {
        super(name, 0); // New members do not prolong the transfer.
        type = MetaRow.type(row);
    }

    @Override
    boolean resend(CommandBatch batch, byte[] row, byte[] rowKey) {
        byte[] member = MemberRows.member(batch, rowKey);
        if (member == null) {
            return false;
        }
        int before = present.size();
        if (type == ValueType.SET && Sets.contains(batch, row, member)) {
            present.add(member);
        } else if (type == ValueType.ZSET) {
            double score = SortedSets.score(batch, row, member);
            if (!Double.isNaN(score)) {
                score(member, score);
            }
        } else if (type == ValueType.HASH) {
            byte[] value = Hashes.get(batch, row, member);
            if (value != null) {
                field(batch, row, member, value);
            }
        }
        if (present.size() == before) {
            gone.add(member);
        }
        present.subList(before, present.size()).forEach(word -> reread(word.length));
        return true;
    }

    @Override
    boolean hasIndependentRows() {
        return true;
    }

    @Override
    boolean more(CommandBatch batch, byte[] row) {
        addPresent();
        if (!isOver) {
            position = scan(batch, row);
            isOver = position == 0;
            addPresent();
        }
        // Removals come last, because removing the last member deletes the key.
        if (!gone.isEmpty()) {
            add(type == ValueType.SET ? "SREM" : type == ValueType.ZSET ? "ZREM" : "HDEL", gone);
            gone.clear();
        }
        return isOver;
    }

    /** Scans the next members. Returns the position at which to resume, or 0 at the end. */
    private long scan(CommandBatch batch, byte[] row) {
        return switch (type) {
            case SET -> Sets.scan(batch, row, position, elements(), element -> present.add(element.member()));
            case ZSET ->
                SortedSets.scan(batch, row, position, elements(), scored -> score(scored.member(), scored.score()));
            default ->
                Hashes.scan(
                        batch,
                        row,
                        position,
                        elements(),
                        element -> field(batch, row, element.member(), element.value()));
        };
    }

    private void score(byte[] member, double score) {
        Collections.addAll(present, Doubles.format(score), member);
    }

    private void field(CommandBatch batch, byte[] row, byte[] field, byte[] value) {
        Collections.addAll(present, field, value);
        long due = Hashes.expiry(batch, row, field);
        if (due != HashEdit.NEVER) {
            byTime.computeIfAbsent(due, time -> new ArrayList<>()).add(field);
        }
    }

    private void addPresent() {
        if (!present.isEmpty()) {
            add(commands.add(type, present));
        }
        byTime.forEach((due, fields) -> add("HPEXPIREAT", due, "FIELDS", fields.size(), fields));
        present.clear();
        byTime.clear();
    }
}
