package io.cairn.bench.report;

import java.io.PrintWriter;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * A subcommand of {@code cairn-bench}, with its output and the check of its options.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(sortOptions = false)
public abstract class Benchmark implements Callable<Integer> {
    protected final ProgressOutput progress = ProgressOutput.standard();

    @Spec
    protected CommandSpec spec = CommandSpec.create();

    /** Returns where the results are printed. */
    protected final PrintWriter output() {
        return spec.commandLine().getOut();
    }

    /** Refuses the command line unless a condition holds. */
    protected final void require(boolean holds, String otherwise) {
        if (!holds) {
            throw new ParameterException(spec.commandLine(), otherwise);
        }
    }
}
