package io.cairn.engine.recovery;

import io.cairn.engine.directory.DataDirectory;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.directory.Generation;
import io.cairn.platform.threads.Threads;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Validates the data directory on its own thread ({@code startup-check}) while the server is initializing. It changes
 * nothing.
 *
 * <p>This only shortens startup. If the check fails, the directory is examined again when it is opened, and the error
 * is reported there.
 *
 * <p><i>Thread-safe.</i>
 */
public final class StartupCheck {
    private static final Logger LOG = LoggerFactory.getLogger(StartupCheck.class);

    private final CompletableFuture<@Nullable String> result;

    private StartupCheck(CompletableFuture<@Nullable String> result) {
        this.result = result;
    }

    /** Starts the check. {@link #await} must be called before the directory is modified or released. */
    public static StartupCheck start(DataDirectory data, EngineOptions options) {
        CompletableFuture<@Nullable String> result = new CompletableFuture<>();
        Threads.startDaemon("startup-check", () -> {
            @Nullable String found = null;
            try {
                found = check(data, options);
            } catch (IOException | RuntimeException e) {
                LOG.debug("startup check failed; the data directory will be examined again when it is opened", e);
            } finally {
                result.complete(found);
            }
        });
        return new StartupCheck(result);
    }

    private static @Nullable String check(DataDirectory data, EngineOptions options) throws IOException {
        DataDirectory.@Nullable Current current = data.current();
        if (current == null || current.stage() == DataDirectory.Stage.MAKING || options.memory()) {
            return null;
        }
        Generation.examine(data, options, current.generation());
        return current.generation();
    }

    /** Waits for the check and returns the generation whose rows and WAL were found to match, or null. */
    @Nullable
    public String await() {
        return result.join();
    }
}
