package io.cairn.bench.soak;

import static io.cairn.server.command.TextBytes.ascii;

import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A command and the check of its reply.
 *
 * <p><i>Immutable.</i>
 *
 * @param isWrite whether the reply acknowledges a write, which for a transaction is only that of EXEC
 * @param check returns whether a reply other than an error is correct
 */
record Request(boolean isWrite, Predicate<@Nullable Object> check, String command, Object... arguments) {
    static Request write(String command, Object... arguments) {
        return new Request(true, reply -> true, command, arguments);
    }

    /** Returns MULTI, or a command that it queues. */
    static Request queued(String command, Object... arguments) {
        return new Request(false, reply -> true, command, arguments);
    }

    byte[][] encodedArguments() {
        return Stream.of(arguments)
                .map(argument -> argument instanceof byte[] bytes ? bytes : ascii(argument.toString()))
                .toArray(byte[][]::new);
    }

    @Override
    public String toString() {
        return arguments.length == 0 ? command : command + " " + arguments[0];
    }
}
