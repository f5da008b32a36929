package io.cairn.engine.replay;

import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.batch.RowToucher;
import io.cairn.engine.resp.ProtocolException;
import io.cairn.engine.types.ElementToucher;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * Decodes the commands of a log in groups, and touches the cached rows of each group, which loads them into the CPU caches. The cache
 * misses of a group overlap, whereas commands that run one by one spend most of their time waiting for main memory.
 *
 * <p>The caller sees what {@link WalCommands} would return: invalid bytes are reported only after the commands before
 * them. Only the first command of a group can extend beyond the reader's buffer, which bounds the heap of the others.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class CommandLookahead {
    private static final int GROUP_COMMANDS = 64;

    private record Decoded(byte[][] args, long end) {}

    /** Work that may read further ahead in the log. */
    interface BeforeGroup {
        void run() throws IOException;
    }

    private final WalCommands commands;
    private final EngineContext context;
    private final CommandExecutor executor;
    private final int groupCommands;
    private final RowToucher keys;
    private final ElementToucher elements;
    private final Queue<Decoded> group = new ArrayDeque<>(GROUP_COMMANDS);
    private BeforeGroup beforeGroup = () -> {};
    private long position;
    private boolean isFirstOfGroup;

    /** Creates a reader that consumes {@code commands}, which the caller still has to close. */
    CommandLookahead(WalCommands commands, EngineContext context, CommandExecutor executor) {
        this(commands, context, executor, GROUP_COMMANDS);
    }

    /** The same with another size of the groups. Nothing is touched for a group of one command. */
    CommandLookahead(WalCommands commands, EngineContext context, CommandExecutor executor, int groupCommands) {
        this.groupCommands = groupCommands;
        this.commands = commands;
        this.context = context;
        this.executor = executor;
        this.keys = new RowToucher(context);
        this.elements = new ElementToucher(context);
        this.position = commands.position();
    }

    /** Returns the position after the last command that was returned. */
    long position() {
        return position;
    }

    /** Sets what runs whenever all decoded commands have been returned. */
    void beforeGroup(BeforeGroup work) {
        beforeGroup = work;
    }

    /** Returns whether a group was decoded and touched for the last command that was returned. */
    boolean isFirstOfGroup() {
        return isFirstOfGroup;
    }

    /** Returns the buffered bytes after the last command that was returned, which the caller must not modify. */
    ByteBuffer upcoming() {
        ByteBuffer rest = commands.upcoming();
        return rest.duplicate().position(rest.position() - (int) (commands.position() - position));
    }

    /**
     * Returns the next command, or null at the end of the log.
     *
     * @param db the database that the stream has selected
     * @throws io.cairn.engine.resp.RequestTooLargeException if the command takes more heap than {@code maxHeapBytes}
     * @throws ProtocolException if the bytes are not a valid command
     */
    byte @Nullable [][] next(int db, long maxHeapBytes) throws IOException {
        isFirstOfGroup = group.isEmpty();
        if (isFirstOfGroup) {
            beforeGroup.run();
            decodeGroup(maxHeapBytes);
            touch(db);
        }
        Decoded next = group.poll();
        if (next == null) {
            return null;
        }
        position = next.end();
        return next.args();
    }

    private void decodeGroup(long maxHeapBytes) throws IOException {
        byte[][] args = commands.next(maxHeapBytes);
        while (args != null) {
            group.add(new Decoded(args, commands.position()));
            // The applier selects the next database before another group is touched.
            boolean isLast = group.size() == groupCommands || ControlCommand.of(args) == ControlCommand.SELECT;
            args = isLast ? null : commands.nextBuffered(maxHeapBytes);
        }
    }

    /** Touches keys before elements, because a key's row locates its elements. */
    private void touch(int db) {
        if (group.size() < 2 || db >= context.keyspace().state().databases()) {
            return;
        }
        boolean anyElements = false;
        keys.begin(db);
        for (Decoded command : group) {
            anyElements |= command.args().length > 1 && executor.touchKey(command.args(), keys);
        }
        keys.run();
        if (anyElements) {
            elements.begin(db);
            for (Decoded command : group) {
                if (command.args().length > 1) {
                    executor.touchElements(command.args(), elements);
                }
            }
            elements.run();
        }
    }
}
