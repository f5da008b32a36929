package io.cairn.server.command.streams;

import io.cairn.engine.entry.StreamId;
import io.cairn.engine.types.stream.StoredStream;
import io.cairn.server.command.Call;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Numbers;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The trimming strategy and the other options of XADD and XTRIM.
 *
 * <p>With {@code ~}, Redis deletes only whole radix tree nodes. Cairn treats every {@code stream-node-max-entries}
 * entries from the front as one node, regardless of their size. The exact result is logged, so replicas need not make
 * the same decision.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
final class Trim {
    private static final byte[] EXACTLY = "=".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] MAXLEN = "MAXLEN".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] XTRIM = "XTRIM".getBytes(StandardCharsets.US_ASCII);
    private static final int NODES_MAX = 100;
    private static final int LIMIT_DEFAULT = 10_000;
    private static final int LIMIT_MAX = 1_000_000;
    private static final int BLOCK_DEFAULT = 100;
    private static final int BLOCK_MAX = 10_000;
    private static final String BOTH = "ERR syntax error, MAXLEN and MINID options at the same time are not compatible";

    private final Call call;
    private final boolean adding;
    private boolean byLength;
    private boolean approximate;
    private long keep;
    private @Nullable StreamId minId;
    private int option;
    private int argument;
    private long limit;
    private boolean limited;
    private boolean existing;
    private @Nullable References references;
    private int referencesAt;
    private @Nullable Deletion deletion;
    private @Nullable Production production;
    private int end;

    private Trim(Call call, boolean adding) {
        this.call = call;
        this.adding = adding;
    }

    /**
     * Parses the options starting at index 2.
     *
     * @param adding whether the command is XADD, whose options end at the entry ID
     */
    static Trim parse(Call call, boolean adding) {
        Trim trim = new Trim(call, adding);
        trim.options();
        trim.check();
        return trim;
    }

    private void options() {
        int at = 2;
        for (; at < call.count(); at++) {
            int more = call.count() - 1 - at;
            if (adding && call.is(at, "*")) {
                break;
            }
            if ((call.is(at, "maxlen") || call.is(at, "minid")) && more > 0) {
                at = bound(at, more);
            } else if (call.is(at, "limit") && more > 0) {
                limit = call.integer(++at);
                if (limit < 0) {
                    throw new CommandException("ERR The LIMIT argument must be >= 0.");
                }
                limited = true;
            } else if (adding && call.is(at, "nomkstream")) {
                existing = true;
            } else if (references == null && References.of(call, at) != null) {
                references = References.of(call, at);
                referencesAt = at;
            } else if (adding && ((call.is(at, "idmp") && more >= 2) || (call.is(at, "idmpauto") && more >= 1))) {
                if (production != null) {
                    throw new CommandException("ERR syntax error, IDMP/IDMPAUTO specified multiple times");
                }
                production = Production.parse(call, at);
                at += call.is(at, "idmp") ? 2 : 1;
            } else if (adding) {
                if (Ids.millisOfAny(call.arg(at)) == null) {
                    Ids.strict(call.arg(at));
                }
                break;
            } else {
                throw CommandException.syntax();
            }
        }
        end = at;
    }

    private int bound(int from, int more) {
        if (trims()) {
            throw new CommandException(BOTH);
        }
        option = from;
        approximate = false;
        int at = option + 1;
        if (more >= 2 && (call.is(at, "~") || call.is(at, "="))) {
            approximate = call.is(at, "~");
            at++;
        }
        if (call.is(option, "minid")) {
            minId = Ids.strict(call.arg(at));
        } else {
            keep = call.integer(at);
            if (keep < 0) {
                throw new CommandException("ERR The MAXLEN argument must be >= 0.");
            }
            byLength = true;
        }
        argument = at;
        return at;
    }

    private void check() {
        if (limit > 0 && !trims()) {
            throw new CommandException("ERR syntax error, LIMIT cannot be used without specifying a trimming strategy");
        }
        if (!adding && !trims()) {
            throw new CommandException("ERR syntax error, XTRIM must be called with a trimming strategy");
        }
        if (call.caller() == null) {
            limit = 0; // a logged command specifies exactly what to delete
        } else if (limited && !approximate) {
            throw new CommandException("ERR syntax error, LIMIT cannot be used without the special ~ option");
        } else if (!limited && approximate) {
            long nodes = (long) NODES_MAX * call.batch().limits().streamNodeMaxEntries();
            limit = nodes <= 0 ? LIMIT_DEFAULT : Math.min(nodes, LIMIT_MAX);
        }
    }

    /** Whether a trimming strategy was given. */
    boolean trims() {
        return byLength || minId != null;
    }

    /** The index of the first argument after the options, which is the entry ID of XADD. */
    int end() {
        return end;
    }

    /** Whether NOMKSTREAM was given. */
    boolean existing() {
        return existing;
    }

    /** The IDMP or IDMPAUTO option of XADD, if any. */
    @Nullable
    Production production() {
        return production;
    }

    /** Trims; returns how many entries were deleted. */
    long apply(StoredStream stream) {
        Deletion trimming = new Deletion(call, stream, references == null ? References.KEEPREF : references, null);
        deletion = trimming;
        long maxDeleted = limit == 0 ? Long.MAX_VALUE : limit;
        boolean visitsEach = minId != null || (references != null && references != References.KEEPREF);
        long abandoned = visitsEach ? 0 : stream.trimByCopy(keep, block(), maxDeleted);
        if (abandoned > 0) {
            return abandoned;
        }
        long deleted = references == References.ACKED
                ? stream.trimWhere(keep, minId, maxDeleted, trimming::isAcknowledged)
                : stream.trim(keep, minId, block(), maxDeleted, trimming::release);
        trimming.store();
        return deleted;
    }

    private int block() {
        if (!approximate) {
            return 1;
        }
        int node = call.batch().limits().streamNodeMaxEntries();
        return node <= 0 ? BLOCK_DEFAULT : Math.min(node, BLOCK_MAX);
    }

    /** Whether the verbatim command deletes exactly the same entries on every replica. */
    boolean isPlain() {
        return !approximate && references == null;
    }

    /**
     * Logs the command with arguments that specify exactly what was deleted. Effects on consumer groups are logged
     * separately as commands that every replica supports. The ACKED option is kept only after trimming, where it may
     * have left entries between deleted ones.
     *
     * @param args a copy of the command's arguments, which this method modifies
     */
    void log(byte[][] args, StoredStream stream, boolean trimmed) {
        if (approximate) {
            args[argument - 1] = EXACTLY;
        }
        if (trims() && references == References.ACKED) {
            args[option] = MAXLEN;
            args[argument] = Numbers.bytes(stream.length());
        } else if (approximate) {
            StreamId first =
                    stream.length() == 0 ? StreamId.LAST : stream.state().firstId();
            args[argument] = byLength ? Numbers.bytes(stream.length()) : first.text();
        }
        boolean isLoggedSeparately = references != null && (references != References.ACKED || !trimmed);
        List<byte[]> effect = new ArrayList<>(args.length);
        for (int i = 0; i < args.length; i++) {
            if (i != referencesAt || !isLoggedSeparately) {
                effect.add(args[i]);
            }
        }
        call.propagate(effect.toArray(byte[][]::new));
        if (isLoggedSeparately && deletion != null) {
            deletion.logReleased();
        }
    }

    /** Logs the trimming of XADD as a command of its own, because XIDMPRECORD needs the entry, which the trimming may delete. */
    void logSeparately(StoredStream stream, boolean trimmed) {
        if (!trimmed || deletion == null) {
            return;
        }
        List<byte[]> effect =
                new ArrayList<>(List.of(XTRIM, call.arg(1), MAXLEN, EXACTLY, Numbers.bytes(stream.length())));
        if (references == References.ACKED) {
            effect.add(call.arg(referencesAt));
        }
        call.propagate(effect.toArray(byte[][]::new));
        if (references != null && references != References.ACKED) {
            deletion.logReleased();
        }
    }
}
