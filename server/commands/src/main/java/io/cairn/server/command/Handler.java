package io.cairn.server.command;

/**
 * The implementation of a command.
 *
 * <p>A handler may be aborted at any read ({@code WouldBlockException}) and retried from the start, so it must have no
 * side effects except through the call. It may also run without a caller and without locks, only to load its rows.
 *
 * <p>A write command reports a change with {@link Call#changed()}, to be logged
 * verbatim, or with {@link Call#propagate}, to be logged as other commands. If it calls neither, it is not logged.
 *
 * <p><i>Thread-safe.</i>
 */
@FunctionalInterface
public interface Handler {
    /**
     * Runs the command.
     *
     * @throws CommandException to reply with an error; all changes of the command are rolled back
     */
    Reply run(Call call);
}
