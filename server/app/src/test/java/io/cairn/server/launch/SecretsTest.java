package io.cairn.server.launch;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.server.config.Directive;
import io.cairn.server.config.Directives;
import java.util.List;
import org.junit.jupiter.api.Test;

class SecretsTest {
    private static void assertArguments(String expected, String given, String... secrets) {
        String hidden = secrets.length == 0 ? null : "\n\u001F" + String.join("\n\u001F", secrets);
        assertArrayEquals(expected.split(" "), Secrets.restore(given.split(" "), hidden));
    }

    private static String hidden(String args) {
        return Secrets.among(List.of(args.replace(' ', '|').replace('_', ' ').split("\\|")))
                .toString();
    }

    @Test
    void hidesSecretOptionsWithAllTheirValues() {
        assertEquals("{}", hidden("cairn.conf --port 1 --tls-auth-clients no"));
        assertEquals("{0, 1}", hidden("--requirepass --secret --port 1"));
        assertEquals("{0}", hidden("--MasterAuth_secret --port 1"));
        assertEquals("{2, 3, 4, 5}", hidden("--port 1 --user bob on >secret --port 2"));
        assertEquals("{1, 2, 3, 4, 5, 6}", hidden("status -a --secret -asecret -u redis://:x@h --pass=x --json"));
        assertEquals("{0, 1}", hidden("--archive-command TOKEN=secret_upload_%p --archive-command-timeout 1"));
        assertEquals("{0, 1, 2}", hidden("--rename-command flushall secret --enable-debug-command no"));
        assertEquals("{1}", hidden("--dir (hidden)"));
        assertEquals("{1}", hidden("migrate rediss://:x@h:1 redis://h:2"));
    }

    @Test
    void hidesEverySecretDirectiveThatIsNotAFileName() {
        for (Directive directive : Directives.ALL) {
            if (directive.secret() && !directive.name().endsWith("-file")) {
                assertEquals("{0, 1}", hidden("--" + directive.name() + " x"), directive.name());
                directive.aliases().forEach(alias -> assertEquals("{0, 1}", hidden("--" + alias + " x"), alias));
            }
        }
    }

    @Test
    void hiddenArgumentsKeepTheirPositions() {
        assertArguments("--port 1", "--port 1");
        assertArguments("--port (hidden)", "--port (hidden)");
        assertArguments(
                "c --requirepass x --include more -", "c (hidden) (hidden) --include more -", "--requirepass", "x");
        assertArguments("--requirepass (hidden) --port 1", "(hidden) (hidden) --port 1", "--requirepass", "(hidden)");
        assertArguments("--port 1", "--port 1", "--requirepass", "x"); // those of another process
    }
}
