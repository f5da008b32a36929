package io.cairn.server.command.streams;

import io.cairn.engine.entry.StreamId;
import io.cairn.engine.types.element.Packed;
import io.cairn.engine.types.stream.PendingEntry;
import io.cairn.engine.types.stream.StoredStream;
import io.cairn.engine.types.stream.StreamConsumer;
import io.cairn.engine.types.stream.StreamGroup;
import io.cairn.server.command.Call;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Parts;
import io.cairn.server.command.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * XCLAIM and XAUTOCLAIM, which transfer pending entries to a consumer.
 *
 * <p>A deleted entry cannot be claimed and is removed from the pending entries list. The consumer is created even if it
 * claims nothing.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
final class Claims {
    private static final long COUNT_MAX = Long.MAX_VALUE / 16;
    private static final int ATTEMPTS_PER_ENTRY = 10;

    private final Call call;
    private final StoredStream stream;
    private final StreamGroup group;
    private final StreamEffects effects;
    private final long nowMillis;
    private final long minIdleMillis;
    private final Parts claimed;
    private boolean justId;
    private boolean logged;
    private boolean isNewConsumer;

    /** Looks up the group before parsing the idle time, because XCLAIM reports the errors in this order. */
    private Claims(Call call, LongSupplier minIdleMillis) {
        this.call = call;
        StoredStream found = StreamCalls.read(call, 1);
        StreamGroup of = found == null ? null : found.group(call.arg(2));
        if (found == null || of == null) {
            throw StreamCalls.noGroup(call.arg(1), call.arg(2), "");
        }
        this.stream = found;
        this.group = of;
        this.claimed = call.parts(0);
        this.effects = new StreamEffects(call, call.arg(1), of);
        this.nowMillis = call.batch().nowMillis();
        this.minIdleMillis = minIdleMillis.getAsLong();
    }

    private static long minIdle(Call call, String command) {
        return Math.max(0, StreamCalls.integer(call, 4, "Invalid min-idle-time argument for " + command));
    }

    // ---- XCLAIM

    private static final class Options {
        private boolean force;
        private boolean justId;
        private long deliveredMillis = -1;
        private long deliveries = -1;
        private StreamId lastId = StreamId.ZERO;

        static Options parse(Call call, int from, long nowMillis) {
            Options options = new Options();
            for (int i = from; i < call.count(); i++) {
                boolean more = i + 1 < call.count();
                if (call.is(i, "force")) {
                    options.force = true;
                } else if (call.is(i, "justid")) {
                    options.justId = true;
                } else if (call.is(i, "idle") && more) {
                    options.deliveredMillis = nowMillis - option(call, ++i, "IDLE");
                } else if (call.is(i, "time") && more) {
                    options.deliveredMillis = option(call, ++i, "TIME");
                } else if (call.is(i, "retrycount") && more) {
                    options.deliveries = option(call, ++i, "RETRYCOUNT");
                } else if (call.is(i, "lastid") && more) {
                    options.lastId = Ids.strict(call.arg(++i));
                } else {
                    throw new CommandException(
                            "ERR Unrecognized XCLAIM option '" + StreamCalls.text(call.arg(i)) + "'");
                }
            }
            // An impossible time is replaced by the current time, because clients compute it from their own clocks. A
            // logged time is correct by the primary's clock, which may be ahead.
            boolean ahead =
                    options.deliveredMillis > nowMillis && !call.batch().mode().isStreaming();
            if (options.deliveredMillis < 0 || ahead) {
                options.deliveredMillis = nowMillis;
            }
            return options;
        }

        private static long option(Call call, int index, String name) {
            return StreamCalls.integer(call, index, "Invalid " + name + " option argument for XCLAIM");
        }
    }

    static Reply xclaim(Call call) {
        Claims claims = new Claims(call, () -> minIdle(call, "XCLAIM"));
        List<StreamId> ids = new ArrayList<>();
        int at = 5;
        for (StreamId id = first(call, at); id != null; id = first(call, ++at)) {
            ids.add(id);
        }
        Options options = Options.parse(call, at, claims.nowMillis);
        claims.justId = options.justId;
        StreamConsumer consumer = claims.consumer();
        boolean moved = options.lastId.isAfter(claims.group.lastId());
        if (moved) {
            claims.group.lastId(options.lastId, claims.group.entriesRead());
        }
        for (int i = 0; i < ids.size(); i++) {
            claims.claim(consumer, ids.get(i), call.arg(5 + i), options);
        }
        if (moved && !claims.logged) {
            claims.effects.lastId();
        }
        claims.finish(consumer);
        return Reply.array(claims.claimed.list());
    }

    private static @Nullable StreamId first(Call call, int index) {
        return index < call.count() ? Ids.strictOrNull(call.arg(index)) : null;
    }

    private void claim(StreamConsumer consumer, StreamId id, byte[] argument, Options options) {
        PendingEntry before = group.pending(id);
        Packed fields = stream.words(id);
        if (fields == null) {
            if (before != null) {
                forget(before, argument);
            }
            return;
        }
        if (before == null && !options.force) {
            return;
        }
        if (before != null && isTooYoung(before)) {
            return;
        }
        // An entry that FORCE makes pending counts as delivered once already.
        long deliveries = before == null ? 1 : before.deliveries();
        if (options.deliveries >= 0) {
            deliveries = options.deliveries;
        } else if (!justId) {
            deliveries = before == null ? 2 : before.nextDeliveries();
        }
        take(consumer, before, id, fields, argument, options.deliveredMillis, deliveries);
    }

    private boolean isTooYoung(PendingEntry entry) {
        return minIdleMillis > 0 && !entry.isNacked() && nowMillis - entry.deliveredMillis() < minIdleMillis;
    }

    private void forget(PendingEntry entry, byte[] id) {
        effects.claim(
                id, entry.isNacked() ? call.arg(3) : entry.consumer(), entry.deliveredMillis(), entry.deliveries());
        group.release(entry);
        call.changed(1);
        logged = true;
    }

    private void take(
            StreamConsumer consumer,
            @Nullable PendingEntry before,
            StreamId id,
            Packed fields,
            byte[] argument,
            long millis,
            long deliveries) {
        consumer.active(nowMillis);
        group.claim(before, id, consumer, millis, deliveries);
        claimed.add(justId ? StreamCalls.id(id) : StreamCalls.entry(id, fields));
        effects.claim(argument, consumer.name(), millis, deliveries);
        call.changed(1);
        logged = true;
    }

    private StreamConsumer consumer() {
        isNewConsumer = group.consumer(call.arg(3)) == null;
        if (isNewConsumer) {
            call.changed(1);
        }
        return StreamCalls.seenConsumer(call, call.arg(1), group, call.arg(3));
    }

    private void finish(StreamConsumer consumer) {
        if (isNewConsumer && claimed.size() == 0) {
            effects.consumer(consumer); // otherwise a logged claim creates it
        }
        group.store();
    }

    // ---- XAUTOCLAIM

    static Reply xautoclaim(Call call) {
        long minIdle = minIdle(call, "XAUTOCLAIM");
        StreamId start = Ids.start(call.arg(5));
        long count = 100;
        boolean justId = false;
        for (int i = 6; i < call.count(); i++) {
            if (call.is(i, "count") && i + 1 < call.count()) {
                count = count(call, ++i);
            } else if (call.is(i, "justid")) {
                justId = true;
            } else {
                throw CommandException.syntax();
            }
        }
        Claims claims = new Claims(call, () -> minIdle);
        claims.justId = justId;
        StreamConsumer consumer = claims.consumer();
        Scan scan = claims.new Scan(consumer, count);
        claims.group.visitPending(start, StreamId.LAST, scan::visit);
        claims.finish(consumer);
        return Reply.array(List.of(
                StreamCalls.id(scan.cursor), Reply.array(claims.claimed.list()), Reply.array(scan.deleted.list())));
    }

    private static long count(Call call, int index) {
        long count = StreamCalls.integer(call, index, "COUNT must be > 0");
        if (count < 1 || count > COUNT_MAX) {
            throw new CommandException("ERR COUNT must be > 0");
        }
        return count;
    }

    /** One XAUTOCLAIM pass over the pending entries. It stops at the cursor where the next pass begins. */
    private final class Scan {
        private final Parts deleted = call.parts(0);
        private final StreamConsumer consumer;
        private long left;
        private long attempts;
        private StreamId cursor = StreamId.ZERO;

        Scan(StreamConsumer consumer, long count) {
            this.consumer = consumer;
            left = count;
            attempts = count > Long.MAX_VALUE / ATTEMPTS_PER_ENTRY ? Long.MAX_VALUE : count * ATTEMPTS_PER_ENTRY;
        }

        boolean visit(PendingEntry entry) {
            if (attempts == 0 || left == 0) {
                cursor = entry.id();
                return false;
            }
            attempts--;
            Packed fields = stream.words(entry.id());
            if (fields == null) {
                forget(entry, entry.id().text());
                deleted.add(StreamCalls.id(entry.id()));
                left--;
            } else if (!isTooYoung(entry)) {
                take(
                        consumer,
                        entry,
                        entry.id(),
                        fields,
                        entry.id().text(),
                        nowMillis,
                        justId ? entry.deliveries() : entry.nextDeliveries());
                left--;
            }
            return true;
        }
    }
}
