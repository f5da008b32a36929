package io.cairn.server.command.functions;

import io.cairn.engine.entry.FunctionLibrary;
import io.cairn.server.command.Reply;
import java.util.Collection;
import java.util.List;

/**
 * The interface to the engine that runs functions, as needed by the FUNCTION command.
 *
 * <p><i>Thread-safe.</i>
 */
public interface FunctionEngine {
    /**
     * A function of a library.
     *
     * @param name letters, digits and underscores
     * @param description the description registered by the library, or a null reply
     * @param flags the names of its flags
     */
    record Described(String name, Reply description, Reply flags) {}

    /**
     * A running function.
     *
     * @param name the function name
     * @param command the arguments of the call
     * @param millis how long it has been running
     */
    record Running(String name, List<byte[]> command, long millis) {}

    /**
     * Checks that a library can be loaded together with the others.
     *
     * @param isAccepted whether the library comes from another server, as in an AOF, so that its code may take longer
     * @throws io.cairn.server.command.CommandException if its code fails or a function name is already taken
     */
    void check(FunctionLibrary library, Collection<FunctionLibrary> others, boolean isAccepted);

    /**
     * Checks that the libraries of the last {@link #check} together fit into the memory that is reserved for them.
     *
     * @throws io.cairn.server.command.CommandException if they do not
     */
    default void checkMemory() {}

    /** The functions of a checked library, ordered by name. Empty if the library can no longer be loaded. */
    List<Described> functions(FunctionLibrary library);

    /** The currently running functions, longest-running first. */
    List<Running> running();

    /** Kills long-running functions and returns whether there were any. */
    boolean kill();

    /** Accepts every library, because the server that logged it has already checked it. */
    FunctionEngine TRUSTING = new FunctionEngine() {
        @Override
        public void check(FunctionLibrary library, Collection<FunctionLibrary> others, boolean isAccepted) {
            // Already checked by the server that logged the library.
        }

        @Override
        public List<Described> functions(FunctionLibrary library) {
            return List.of();
        }

        @Override
        public List<Running> running() {
            return List.of();
        }

        @Override
        public boolean kill() {
            return false;
        }
    };
}
