package io.cairn.server.command.keys;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.ModuleValue;
import io.cairn.engine.entry.StreamId;
import io.cairn.engine.entry.StreamPart;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.types.DataTypes;
import io.cairn.engine.types.spi.ValueCommands;
import io.cairn.server.command.Doubles;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Serializes keys as the commands that recreate them, like an AOF rewrite. A large value is split across commands, so
 * that neither side holds all of it in memory.
 *
 * <p>A stream's idempotent producer state is sent to targets that support it. The source must announce the
 * {@linkplain #missingEntry missing entries} to which a stream still refers.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class KeyCommandWriter implements EntrySink {
    private static final int ELEMENTS = 64;
    private static final int BYTES = 64 << 10;
    private static final int STRING_BYTES = 1 << 20; // The chunk size for long strings.

    /** Receives what no standard command can set, after the commands that create a consumer and its pending entries. */
    public interface ConsumerTimes {
        void consumer(byte[] key, byte[] group, StreamPart.Consumer consumer) throws IOException;
    }

    private final ValueCommands.Output output;
    private final boolean knowsProducers;
    private final boolean knowsNack;
    private final List<byte[]> buffered = new ArrayList<>(); // The elements for the next command.
    private ValueCommands commands = new ValueCommands(new byte[0]);
    private long expireAtMillis;
    private ValueType type = ValueType.STRING;
    private int elements;
    private long bytes;

    private final PendingEntries pending = new PendingEntries(); // The pending entries of the current group.
    private byte[] group = {};
    private byte[] consumer = {};
    private byte[] key = {};
    private ConsumerTimes times = (key, group, consumer) -> {};
    private StreamPart.@Nullable Consumer unfinished; // The consumer whose claims are being sent.
    private byte[] producer = {};
    private Placeholders placeholders = new Placeholders();
    private StreamPart.State stream = new StreamPart.State(0, StreamId.ZERO, StreamId.ZERO, StreamId.ZERO, 0, 0);

    /**
     * Creates a writer.
     *
     * @param knowsProducers whether the target supports XCFGSET and XIDMPRECORD
     * @param knowsNack whether the target supports XNACK
     */
    public KeyCommandWriter(ValueCommands.Output output, boolean knowsProducers, boolean knowsNack) {
        this.output = output;
        this.knowsProducers = knowsProducers;
        this.knowsNack = knowsNack;
    }

    /** Sets the receiver of the idle times of consumers, which are otherwise lost. Returns this writer. */
    public KeyCommandWriter withConsumerTimes(ConsumerTimes receiver) {
        times = receiver;
        return this;
    }

    @Override
    public void string(int db, byte[] name, long dueMillis, byte[] value) throws IOException {
        commands = new ValueCommands(name);
        output.command(dueMillis < 0 ? commands.of("SET", value) : commands.of("SET", value, "PXAT", dueMillis));
    }

    @Override
    public void longString(int db, byte[] name, long dueMillis, int length, InputStream value) throws IOException {
        string(db, name, dueMillis, value.readNBytes(STRING_BYTES));
        for (byte[] part = value.readNBytes(STRING_BYTES); part.length > 0; part = value.readNBytes(STRING_BYTES)) {
            output.command(commands.of("APPEND", part));
        }
    }

    @Override
    public void module(int db, byte[] key, long expireAtMillis, ValueType type, ModuleValue value) throws IOException {
        begin(db, key, expireAtMillis, type, 1);
        DataTypes.module(type).rewrite(value, commands, output);
        end();
    }

    @Override
    public void begin(int db, byte[] name, long dueMillis, ValueType valueType, long count) {
        commands = new ValueCommands(name);
        key = name;
        expireAtMillis = dueMillis;
        type = valueType;
        placeholders.begin();
    }

    @Override
    public void element(byte[] element) throws IOException {
        add(element);
    }

    @Override
    public void pair(byte[] field, byte[] value) throws IOException {
        add(field, value);
    }

    @Override
    public void scored(byte[] member, double score) throws IOException {
        add(Doubles.format(score), member);
    }

    @Override
    public void timedPair(byte[] field, byte[] value, long dueMillis) throws IOException {
        if (dueMillis < 0) {
            add(field, value);
        } else {
            sendElements(); // Preserves the order of the fields.
            output.command(commands.of("HSETEX", "PXAT", dueMillis, "FIELDS", 1, field, value));
        }
    }

    private void add(byte[]... element) throws IOException {
        for (byte[] argument : element) {
            buffered.add(argument);
            bytes += argument.length;
        }
        if (++elements == ELEMENTS || bytes >= BYTES) {
            sendElements();
        }
    }

    private void sendElements() throws IOException {
        if (!buffered.isEmpty()) {
            output.command(commands.of(DataTypes.collection(type).addCommand(), buffered));
            buffered.clear();
            elements = 0;
            bytes = 0;
        }
    }

    @Override
    public void end() throws IOException {
        sendElements();
        if (type == ValueType.STREAM) {
            finishConsumer();
            placeholders.delete(stream, commands, output);
            placeholders = new Placeholders();
        }
        if (expireAtMillis >= 0) {
            output.command(commands.of("PEXPIREAT", expireAtMillis));
        }
    }

    // ---- streams

    @Override
    public boolean wantsMissingEntries() {
        return true;
    }

    @Override
    public void missingEntry(int db, byte[] key, StreamId id) {
        placeholders.announce(id);
    }

    @Override
    public void part(StreamPart part) throws IOException {
        if (!(part instanceof StreamPart.Claimed)) {
            finishConsumer();
        }
        switch (part) {
            case StreamPart.Entry entry -> {
                placeholders.addBefore(entry.id(), commands, output);
                output.command(commands.entry(entry.id(), List.of(entry.words())));
            }
            case StreamPart.State state -> state(state);
            case StreamPart.Group next -> {
                group = next.name();
                pending.begin(next.pending());
                output.command(commands.group(true, group, next.lastId(), next.entriesRead()));
            }
            case StreamPart.Pending next -> pending.add(next);
            case StreamPart.Consumer next -> {
                consumer = next.name();
                unfinished = next;
                output.command(commands.consumer(group, consumer));
            }
            case StreamPart.Claimed next -> {
                StreamPart.Pending entry = pending.find(next.id());
                output.command(commands.claim(
                        group, consumer, List.of(entry.id()), entry.deliveredMillis(), entry.deliveries()));
            }
            case StreamPart.Nacked next -> {
                long deliveries = pending.find(next.id()).deliveries();
                // On another server, a consumer with an empty name holds the entry, which is idle since time 0.
                output.command(
                        knowsNack
                                ? commands.nack(group, next.id(), deliveries)
                                : commands.claim(group, new byte[0], List.of(next.id()), 0, deliveries));
            }
            case StreamPart.Idempotence next -> {
                if (knowsProducers) {
                    ofProducers(next);
                }
            }
            case StreamPart.Head _, StreamPart.Consumers _ -> {}
        }
    }

    private void finishConsumer() throws IOException {
        if (unfinished != null) {
            times.consumer(key, group, unfinished);
            unfinished = null;
        }
    }

    private void ofProducers(StreamPart.Idempotence part) throws IOException {
        switch (part) {
            case StreamPart.Producers all ->
                output.command(
                        commands.of("XCFGSET", "IDMP-DURATION", all.durationSeconds(), "IDMP-MAXSIZE", all.max()));
            case StreamPart.Producer next -> producer = next.name();
            case StreamPart.Message next
            when !next.id().isAfter(placeholders.top(stream)) ->
                output.command(commands.message(producer, next.name(), next.id()));
            case StreamPart.Message _, StreamPart.Sent _ -> {}
        }
    }

    private void state(StreamPart.State state) throws IOException {
        stream = state;
        long length = state.length() + placeholders.addUpTo(StreamId.LAST, commands, output);
        if (length == 0) {
            StreamId any = state.lastId().isZero() ? Placeholders.FIRST : state.lastId();
            output.command(commands.of("XADD", "MAXLEN", 0, any, "", ""));
        }
        long added = Long.compareUnsigned(state.entriesAdded(), length) < 0 ? length : state.entriesAdded();
        output.command(commands.state(new StreamPart.State(
                length, placeholders.top(state), state.firstId(), state.maxDeletedId(), added, state.groups())));
    }
}
