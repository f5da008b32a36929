package io.cairn.bench.pages;

import io.cairn.bench.process.Scratch;
import io.cairn.server.Server;
import io.cairn.server.command.Command;
import io.cairn.server.config.ConfigFile;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import io.cairn.server.monitoring.Metrics;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The fully or partly generated pages, as text by path relative to the repository root.
 *
 * <p><i>Immutable.</i>
 */
public final class Pages {
    private Pages() {}

    /** Returns the text that each page should have. */
    public static Map<String, String> all() throws IOException {
        Map<String, String> pages = new LinkedHashMap<>();
        pages.put("conf/cairn.conf", ConfigurationPage.of(Directives.ALL));
        List<Command> commands = commands();
        pages.put("docs/use/commands.md", with("docs/use/commands.md", CommandPage.list(commands)));
        pages.put(
                "docs/reference/logged-commands.md",
                with("docs/reference/logged-commands.md", LoggedForms.table(commands)));
        pages.put("docs/reference/info.md", with("docs/reference/info.md", metrics()));
        return pages;
    }

    /** Lists only the names, because the HELP lines of {@code /metrics} have the descriptions. */
    private static String metrics() {
        return Metrics.ofCairn().stream()
                .map(metric -> metric.name().substring("cairn_".length()))
                .sorted()
                .collect(Collectors.joining("`, `", "`", "`\n"));
    }

    private static String with(String page, String part) throws IOException {
        return GeneratedPart.in(Files.readString(Scratch.root().resolve(page)), part);
    }

    static void write(Path root) throws IOException {
        for (Map.Entry<String, String> page : all().entrySet()) {
            Path file = root.resolve(page.getKey());
            Files.createDirectories(file.resolveSibling(""));
            Files.writeString(file, page.getValue());
        }
    }

    /** Starts a server to obtain the command declarations, because some are bound to live components. */
    public static List<Command> commands() throws IOException {
        try (Scratch scratch = Scratch.create()) {
            Configuration configuration = new Configuration();
            ConfigFile.load(
                    configuration,
                    "--engine",
                    "memory",
                    "--port",
                    "0",
                    "--dir",
                    scratch.path().toString());
            try (Server server = Server.start(configuration, (save, force) -> {})) {
                return server.commands();
            }
        }
    }
}
