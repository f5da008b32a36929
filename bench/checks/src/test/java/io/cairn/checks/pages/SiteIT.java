package io.cairn.checks.pages;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.cairn.testing.BrowserPage;
import io.cairn.testing.InstalledProgram;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Builds the manual's site and uses it in Chromium. {@code bin/cairn-test} downloads the generator beforehand. */
@Tag("full")
class SiteIT {
    private static final Path SITE = Manual.ROOT.resolve("target/site");
    private static final Pattern REFERENCE = Pattern.compile("<(\\w+)[^>]* (?:href|src)=\"(?!data:)([^\"]+)\"");
    private static final Map<String, String> CONTENT_TYPES =
            Map.of("html", "text/html", "js", "text/javascript", "css", "text/css", "svg", "image/svg+xml");

    /** Is appended to each page. It opens the search box, and types a query. */
    private static final String SEARCH = """
            <script>
            const timer = setInterval(() => {
              const input = document.querySelector("#localsearch-input");
              if (input) {
                clearInterval(timer);
                input.value = "repair_lost_keys";
                input.dispatchEvent(new Event("input"));
              } else {
                document.querySelector("#local-search button").click();
              }
            }, 200);
            </script>
            """;

    @BeforeAll
    static void build() throws IOException, InterruptedException {
        InstalledProgram.require("npm");
        Process build = new ProcessBuilder(
                        Manual.ROOT.resolve("bin/cairn-manual").toString())
                .redirectErrorStream(true)
                .start();
        String output = new String(build.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, build.waitFor(), output);
    }

    @Test
    void linksResolveAndResourcesAreLocal() throws IOException {
        List<Path> pages;
        try (Stream<Path> files = Files.walk(SITE)) {
            pages = files.filter(file -> file.toString().endsWith(".html")).toList();
        }
        assertTrue(pages.contains(SITE.resolve("docs/operate/backup.html")), pages.toString());
        List<String> broken = new ArrayList<>();
        for (Path page : pages) {
            URI address = URI.create("/" + SITE.relativize(page));
            Matcher reference = REFERENCE.matcher(Files.readString(page));
            while (reference.find()) {
                URI target = address.resolve(reference.group(2));
                boolean isValid = target.getHost() == null
                        ? exists(target)
                        : reference.group(1).equals("a");
                if (!isValid) {
                    broken.add(address + ": " + target);
                }
            }
        }
        assertEquals(List.of(), broken);
    }

    @Test
    void showsTheNavigationAndSearchesWithoutOtherHosts(@TempDir Path directory) throws Exception {
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", SiteIT::serve);
        server.start();
        try {
            BrowserPage page = BrowserPage.load(server.getAddress().getPort(), "/", directory);
            assertFalse(page.log().contains("CONSOLE"), page.log());
            assertTrue(page.html().contains("href=\"/docs/operate/kubernetes.html\""), page.html());
            assertTrue(page.html().contains("href=\"/docs/operate/troubleshooting.html#repair\""), page.html());
        } finally {
            server.stop(0);
        }
    }

    private static boolean exists(URI target) throws IOException {
        Path file = file(target);
        return Files.exists(file)
                && (target.getFragment() == null
                        || Files.readString(file).contains("id=\"" + target.getFragment() + '"'));
    }

    private static Path file(URI address) {
        Path path = SITE.resolve(address.getPath().substring(1));
        return Files.isDirectory(path) ? path.resolve("index.html") : path;
    }

    /** With this security policy, the browser blocks and logs any request to another host. */
    private static void serve(HttpExchange exchange) throws IOException {
        try (exchange) {
            Path file = file(exchange.getRequestURI());
            String extension = file.toString().replaceFirst(".*\\.", "");
            exchange.getResponseHeaders()
                    .set("Content-Security-Policy", "default-src 'self' 'unsafe-inline' 'unsafe-eval' data:");
            exchange.getResponseHeaders()
                    .set("Content-Type", CONTENT_TYPES.getOrDefault(extension, "application/octet-stream"));
            exchange.sendResponseHeaders(200, 0);
            Files.copy(file, exchange.getResponseBody());
            if (extension.equals("html")) {
                exchange.getResponseBody().write(SEARCH.getBytes(StandardCharsets.UTF_8));
            }
        }
    }
}
