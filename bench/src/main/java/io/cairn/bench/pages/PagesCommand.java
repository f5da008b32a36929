package io.cairn.bench.pages;

import io.cairn.bench.process.Scratch;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;

/**
 * {@code cairn-bench pages}: regenerates the pages that are derived from declarations in the code.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(
        name = "pages",
        mixinStandardHelpOptions = true,
        description = "Regenerates conf/cairn.conf and the generated tables in docs/.")
public final class PagesCommand implements Callable<Integer> {
    @Override
    public Integer call() throws IOException {
        Pages.write(Scratch.root());
        return 0;
    }
}
