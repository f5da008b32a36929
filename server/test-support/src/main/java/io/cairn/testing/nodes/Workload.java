package io.cairn.testing.nodes;

import java.io.IOException;
import java.util.BitSet;
import java.util.List;

/**
 * The commands of a {@link TrackingWriter}, and the way to find their effects.
 *
 * <p><i>Confined to the writer's thread</i>, unless the implementation allows more.
 */
public interface Workload {
    /**
     * Makes the write with the given number, which is never repeated.
     *
     * @return true if the write must never be lost, and false if it was executed without that promise
     * @throws IOException if it was refused or not answered
     */
    boolean write(Client client, int number) throws IOException, InterruptedException;

    /** Describes each acknowledged write that a client does not find. */
    List<String> lost(Client client, BitSet acknowledged) throws IOException;
}
