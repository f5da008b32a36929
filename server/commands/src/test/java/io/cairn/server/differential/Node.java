package io.cairn.server.differential;

import io.cairn.engine.keyspace.DbKey;
import io.cairn.engine.keyspace.Limits;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.event.Announcements;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.replay.CommandApplier;
import io.cairn.engine.replay.CommandExecutor;
import io.cairn.engine.resp.RequestDecoder;
import io.cairn.engine.rows.RowStore;
import io.cairn.platform.files.FsDirectory;
import io.cairn.platform.time.Clock;
import io.cairn.server.command.Call;
import io.cairn.server.command.Caller;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Fieldsets;
import io.cairn.server.command.Flag;
import io.cairn.server.command.Reply;
import io.cairn.server.command.ScanPosition;
import io.cairn.wal.SyncPolicy;
import io.cairn.wal.Wal;
import io.cairn.wal.WalOptions;
import io.cairn.wal.WalReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.LongSupplier;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * An in-process keyspace with a WAL that runs commands as the dispatcher does: with key locks, rollback on errors, and
 * many commands per batch.
 *
 * <p>What it logs can be read ({@link #effects}) and applied by another node ({@link #applyLogOf}).
 *
 * <p><i>Confined to the test's thread.</i>
 */
public final class Node implements Subject {
    private static final String ID = "0123456789012345678901234567890123456789";
    private static final int TURN_COMMANDS_MAX = 8;

    private final LongSupplier clock;
    private final Random random;
    private final Keyspace keyspace;
    private final CommittableBatch batch;
    private final Client client = new Client();
    private final EngineContext context;
    private final Wal wal;
    private final boolean ownsKeyspace;
    private final Map<String, Command> addedCommands = new HashMap<>();
    private int db;
    private int commandsLeft;

    /**
     * A node over an empty store.
     *
     * @param directory for its log
     * @param clock wall clock in Unix milliseconds
     * @param random decides which commands share a batch
     */
    public Node(RowStore store, Path directory, LongSupplier clock, Random random) throws IOException {
        this.clock = clock;
        this.random = random;
        this.context = new EngineContext(new Clock() {
            @Override
            public long wallMillis() {
                return clock.getAsLong();
            }

            @Override
            public long wallMicros() {
                return 1000 * clock.getAsLong();
            }

            @Override
            public long monotonicNanos() {
                return Clock.SYSTEM.monotonicNanos();
            }
        });
        WalOptions options = WalOptions.defaults().withPolicy(SyncPolicy.NO);
        wal = Wal.open(FsDirectory.open(directory), options, clock, 0, () -> ID);
        keyspace = new Keyspace(store, wal, AppliedState.empty(wal.identity(), 16, 0, -1));
        context.keyspace(keyspace);
        context.configure(old -> old.withLimits(Limits.DEFAULT.withStreamNodeMaxEntries(1)));
        batch = new CommittableBatch(context, true);
        ownsKeyspace = true;
    }

    /** A node over the keyspace of an open engine with a WAL, which the caller closes after the node. */
    public Node(EngineContext context, Random random) {
        this.clock = context.clock()::wallMillis;
        this.random = random;
        this.context = context;
        keyspace = context.keyspace();
        wal = Wal.require(keyspace.wal());
        batch = new CommittableBatch(context, true);
        ownsKeyspace = false;
    }

    /** Adds commands to those of {@link Families}. */
    public Node with(List<Command> commands) {
        commands.forEach(command -> addedCommands.put(command.name().toLowerCase(Locale.ROOT), command));
        return this;
    }

    @Override
    public Object call(byte[]... args) {
        return Answers.of(run(args));
    }

    /** Runs a command and gives the reply as it is. */
    public Reply run(byte[]... args) {
        if (commandsLeft-- <= 0) {
            batch.commit();
            commandsLeft = random.nextInt(TURN_COMMANDS_MAX);
        }
        try {
            if (name(args[0]).equals("select")) {
                db = Integer.parseInt(new String(args[1], StandardCharsets.US_ASCII));
                return Reply.OK;
            }
            return run(resolve(args), args);
        } catch (CommandException e) {
            return Reply.error(e.reply());
        }
    }

    /** Changes what CONFIG SET can. */
    void limits(Limits next) {
        context.configure(old -> old.withLimits(next));
    }

    /** Makes everything so far visible to others. */
    public void commit() {
        batch.commit();
    }

    /** Has all events of keys told to {@code announcements}, with each commit. */
    public void announceTo(Announcements announcements) {
        batch.commit();
        context.announcements(announcements);
        context.configure(old -> old.withWantedEvents(-1));
    }

    /** Keys deleted because they were due. */
    public long expiredKeys() {
        batch.commit();
        return context.expiredKeys();
    }

    /** The batch, for looking at rows. */
    public CommittableBatch batch() {
        batch.begin(clock.getAsLong());
        return batch;
    }

    /** Position of its log. */
    public long position() {
        batch.commit();
        return keyspace.end();
    }

    private Reply run(Command command, byte[][] args) {
        if (command.isExclusive(args)) {
            Reply[] reply = new Reply[1];
            batch.exclusively(clock.getAsLong(), () -> reply[0] = runUnit(command, args));
            return reply[0];
        }
        if (command.is(Flag.WHOLE_KEYSPACE)) {
            batch.commit();
        }
        batch.begin(clock.getAsLong());
        List<DbKey> keys = new ArrayList<>();
        command.eachKey(db, args, (key, ofDb) -> {
            if (ofDb < batch.databases()) {
                keys.add(new DbKey(ofDb, key));
            }
        });
        boolean mayHaveMany = command.keys().stream().anyMatch(spec -> spec.begin() != spec.last());
        if (command.is(Flag.WRITE) || keys.size() > 1 || mayHaveMany) {
            for (DbKey key : keys) {
                if (!batch.tryLock(key.db(), key.key())) {
                    throw new IllegalStateException("nobody else should hold a stripe");
                }
            }
        }
        return runUnit(command, args);
    }

    private Reply runUnit(Command command, byte[][] args) {
        CommittableBatch.Mark mark = batch.mark();
        batch.beginUnit(command.is(Flag.WRITE));
        if (batch.loadedKeys() == 0 && !batch.hasEffects()) {
            batch.allowSpill();
        }
        try {
            Call call = new Call(batch, db, args, client);
            Reply reply = handle(command, call);
            call.finish();
            return reply;
        } catch (CommandException e) {
            batch.rollback(mark);
            return Reply.error(e.reply());
        } finally {
            batch.endUnit();
        }
    }

    private static Reply handle(Command command, Call call) {
        if (command.handler() == null) {
            throw new IllegalStateException(command.name() + " has no handler");
        }
        return command.handler().run(call);
    }

    private static String name(byte[] word) {
        return new String(word, StandardCharsets.ISO_8859_1).toLowerCase(Locale.ROOT);
    }

    private Command resolve(byte[][] args) {
        String name = name(args[0]);
        Command command = Optional.ofNullable(addedCommands.get(name))
                .or(() -> Families.command(name))
                .orElseThrow(() -> new CommandException("ERR unknown command '" + name + "'"));
        if (!command.subcommands().isEmpty() && args.length > 1) {
            String full = name + "|" + name(args[1]);
            command = command.subcommands().stream()
                    .filter(sub -> sub.name().equals(full))
                    .findAny()
                    .orElseThrow(() -> new CommandException("ERR unknown subcommand '"
                            + new String(args[1], StandardCharsets.ISO_8859_1)
                            + "'. Try "
                            + name.toUpperCase(Locale.ROOT)
                            + " HELP."));
        }
        if (!command.accepts(args.length)) {
            throw new CommandException("ERR wrong number of arguments for '" + command.name() + "' command");
        }
        return command;
    }

    // ---- the log

    /** Commands logged from {@code position} on, as words; MULTI, EXEC and SELECT among them. */
    public List<byte[][]> effects(long position) {
        ByteBuffer bytes = log(position);
        RequestDecoder parser = RequestDecoder.ofStream();
        List<byte[][]> effects = new ArrayList<>();
        for (byte[][] next = parser.next(bytes); next != null; next = parser.next(bytes)) {
            effects.add(next);
        }
        return effects;
    }

    private ByteBuffer log(long position) {
        batch.commit();
        try (WalReader reader = wal.reader(position)) {
            ByteBuffer bytes = ByteBuffer.allocate(Math.toIntExact(wal.end() - position));
            while (bytes.hasRemaining()) {
                reader.read(bytes);
            }
            return bytes.flip();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Applies what another node has logged, as a replica does that has seen nothing yet. */
    public void applyLogOf(Node primary) {
        ByteBuffer bytes = primary.log(0);
        new CommandApplier(batch, new Executor(), (offset, isSynced) -> {}, 0, -1).apply(bytes, clock.getAsLong());
        if (bytes.hasRemaining()) {
            throw new IllegalStateException("the last " + bytes.remaining() + " bytes are no whole command");
        }
    }

    @Override
    public void close() {
        batch.abandon();
        if (ownsKeyspace) {
            keyspace.close();
        }
    }

    /** Runs what is in a stream; a command that fails there is a fault of ours. */
    private final class Executor implements CommandExecutor {
        @Override
        public void execute(CommandBatch batch, int db, byte[][] args) {
            try {
                handle(resolve(args), new Call(batch, db, args, null));
            } catch (CommandException e) {
                throw new IllegalStateException("logged, but fails: " + Answers.text(args), e);
            }
        }

        @Override
        public boolean isExclusive(byte[][] args) {
            return resolve(args).isExclusive(args);
        }

        @Override
        public void keys(int db, byte[][] args, ObjIntConsumer<byte[]> each) {
            resolve(args).eachKey(db, args, each);
        }
    }

    private static final class Client implements Caller {
        private final Map<Long, ScanPosition> positions = new HashMap<>();
        private final Fieldsets fieldsets = new Fieldsets();

        @Override
        public Fieldsets fieldsets() {
            return fieldsets;
        }

        @Override
        public int protocol() {
            return 2;
        }

        @Override
        public long rememberCursor(int db, ScanPosition position, long from) {
            positions.put(positions.size() + 1L, position);
            return positions.size();
        }

        @Override
        public @Nullable ScanPosition recallCursor(int db, long cursor) {
            return positions.get(cursor);
        }
    }
}
