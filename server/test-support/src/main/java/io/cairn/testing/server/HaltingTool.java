package io.cairn.testing.server;

import io.cairn.engine.keyspace.state.Step;
import io.cairn.engine.keyspace.state.StepObserver;
import io.cairn.server.cli.Cairn;
import io.cairn.server.tool.CommandLines;
import io.cairn.server.tool.Console;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Runs a subcommand of {@code cairn} in a process that halts at a {@link Step}, as if it had been killed there.
 *
 * <p><i>Thread-safe.</i>
 */
public final class HaltingTool {
    private static final int HALTED = 42;

    private HaltingTool() {}

    /**
     * Runs a subcommand up to a step, and fails if it ends in any other way.
     *
     * @param occurrence how often the process reaches the step, including the time at which it halts
     * @param log the file to which the output is appended
     */
    public static void runUntil(Step step, int occurrence, Path log, List<String> arguments)
            throws IOException, InterruptedException {
        List<String> all = new ArrayList<>(List.of(step.name(), Integer.toString(occurrence)));
        all.addAll(arguments);
        Process process = new ProcessBuilder(JavaCommand.of(List.of(), HaltingTool.class.getName(), all))
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
                .start();
        try {
            int status = process.waitFor();
            if (status != HALTED) {
                throw new AssertionError("exit status " + status + " before occurrence " + occurrence + " of " + step
                        + "\n" + Files.readString(log));
            }
        } finally {
            process.destroyForcibly();
        }
    }

    /** Takes the step, its occurrence and the arguments of {@code cairn}. */
    public static void main(String[] args) {
        Step last = Step.valueOf(args[0]);
        AtomicInteger left = new AtomicInteger(Integer.parseInt(args[1]));
        StepObserver halting = step -> {
            if (step == last && left.decrementAndGet() == 0) {
                Runtime.getRuntime().halt(HALTED);
            }
        };
        CommandLines.discardServerLog();
        System.exit(Cairn.run(Console.standard(), halting, Arrays.copyOfRange(args, 2, args.length)));
    }
}
