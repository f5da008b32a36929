package io.cairn.engine.keyspace.state;

/**
 * Is called at each {@link Step}, on the thread that reaches it. Tests use it to kill the process at that point.
 *
 * <p><i>Thread-safe.</i>
 */
@FunctionalInterface
public interface StepObserver {
    /** Ignores all steps. */
    StepObserver NONE = step -> {};

    /** Called when a step is reached. */
    void at(Step step);

    /** Called where a batch takes or releases a lock, or reads a key. Tests delay the thread there. */
    default void mayBeOvertaken() {}
}
