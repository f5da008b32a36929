package io.cairn.engine.keyspace.state;

import io.cairn.engine.rows.RowBatch;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * What a batch passes to its {@link Keyspace} to commit: the rows, the WAL record, and callbacks for the steps of the
 * commit.
 *
 * <p><i>Confined to the committing thread.</i>
 */
public interface Commit {
    /** The encoded commands that a commit appends to the WAL. */
    interface Log {
        /** Returns the size in bytes. */
        int size();

        /** Returns the bytes as consecutive buffers. */
        List<ByteBuffer> parts();

        /** Returns the database of the first command, or -1 if no command has one. */
        int firstDb();

        /** Returns the database selected at the end, or -1 if no command has one. */
        int db();

        /** Returns whether the batch may have stored the definition of a search index, also in replay. */
        boolean definesIndex();
    }

    /** Returns the rows to write. */
    RowBatch rows();

    /** Returns whether most rows are in a spill. */
    boolean isSpilled();

    /** Returns the commands to append to the WAL. */
    Log log();

    /**
     * Returns the offset up to which the batch replayed the WAL, in which case nothing is appended, or -1 if it
     * replayed nothing.
     */
    long replayedTo();

    /** Wall clock of the batch. */
    long nowMillis();

    /** Returns whether this node is a primary and may append its own writes. */
    boolean isPrimary();

    /** Returns the observer of the commit's steps. */
    StepObserver steps();

    /** Records the writes for {@code CommittedOffset}, and then applies them to databases and key counts. */
    void count(AppliedState state);

    /** Blocks readers of the batch's keys until {@link #ends}. */
    void begins();

    /** Called once the rows are written or have failed. Notifies watchers. */
    void written();

    /** Notifies subscribers that the batch has committed at WAL offset {@code offset}. */
    void committed(long offset);

    /** Unblocks readers. It is called last and in any case, and is the only step outside the commit lock. */
    void ends();
}
