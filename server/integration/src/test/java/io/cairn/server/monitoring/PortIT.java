package io.cairn.server.monitoring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.config.ConfigException;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the monitoring port with well-behaved and misbehaving clients. */
@SuppressWarnings("try") // some are only to be there
final class PortIT {
    /** Sends these bytes and returns all that comes until the server closes. */
    private static String send(int port, String request) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.setSoTimeout(Await.PATIENCE_MILLIS);
            socket.getOutputStream().write(request.getBytes(StandardCharsets.ISO_8859_1));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private static String get(int port, String path) throws IOException {
        return send(port, "GET " + path + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
    }

    private static void assertStatus(String status, String answer) {
        assertEquals("HTTP/1.1 " + status, answer.lines().findFirst().orElse(""), answer);
    }

    @ParameterizedTest
    @CsvSource({
        "'POST / HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0\r\n\r\n', 405 Method Not Allowed",
        "'DELETE /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n', 405 Method Not Allowed",
        "'GET / HTTP/1.1\r\nHost: localhost\r\nContent-Length: 5\r\n\r\nhello', 413 Request Entity Too Large",
        "'GET / HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n', 413 Request Entity Too Large",
        "'*1\r\n$4\r\nPING\r\n\r\n', 400 Bad Request",
        "'GET / HTTP/1.1\r\nHost: a-web-site.example\r\n\r\n', 421 Misdirected Request",
        "'GET /etc/passwd HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n', 404 Not Found",
        "'GET /../page.css HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n', 404 Not Found",
    })
    void refusesUnsupportedRequests(String request, String status) throws IOException {
        int port = FreePort.find();
        try (RunningServer server = RunningServer.start("--metrics-port", Integer.toString(port))) {
            assertStatus(status, send(port, request));
            assertStatus("200 OK", get(port, "/live"));
        }
    }

    @Test
    void refusesLongRequestsAndAnswersHeadWithoutAPage() throws IOException {
        int port = FreePort.find();
        try (RunningServer server = RunningServer.start("--metrics-port", Integer.toString(port))) {
            String much = "x".repeat(20_000);
            assertStatus("414 Request-URI Too Long", send(port, "GET /" + much + " HTTP/1.1\r\n\r\n"));
            assertStatus(
                    "431 Request Header Fields Too Large",
                    send(port, "GET / HTTP/1.1\r\nCookie: " + much + "\r\n\r\n"));
            String head = send(port, "HEAD /metrics HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
            assertStatus("200 OK", head);
            assertTrue(head.endsWith("\r\n\r\n"), head);
            assertFalse(head.contains("content-length: 0"), head);
        }
    }

    @Test
    void idleConnectionsAreClosedToAdmitNewOnes() throws IOException {
        int port = FreePort.find();
        List<Socket> idle = new ArrayList<>();
        try (RunningServer server = RunningServer.start("--metrics-port", Integer.toString(port))) {
            for (int i = 0; i < 200; i++) {
                idle.add(new Socket(InetAddress.getLoopbackAddress(), port));
            }
            assertStatus("200 OK", get(port, "/live"));
            assertEquals(-1, idle.get(0).getInputStream().read(), "the first one is disconnected");
        } finally {
            for (Socket socket : idle) {
                socket.close();
            }
        }
    }

    @Test
    void portCanChangeAtRunTime() throws IOException {
        int port = FreePort.find();
        int next = FreePort.find();
        try (RunningServer server = RunningServer.start();
                RespClient client = new RespClient(server.port());
                ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            client.succeed("CONFIG", "SET", "metrics-port", Integer.toString(port));
            assertStatus("200 OK", get(port, "/live"));
            client.succeed("CONFIG", "SET", "metrics-port", Integer.toString(next));
            assertStatus("200 OK", get(next, "/live"));
            assertThrows(IOException.class, () -> get(port, "/live"));
            String refused = String.valueOf(
                    client.call("CONFIG", "SET", "metrics-port", Integer.toString(taken.getLocalPort())));
            assertTrue(refused.contains("Address already in use; free it, or choose another"), refused);
            assertStatus("200 OK", get(next, "/live"));
            client.succeed("CONFIG", "SET", "metrics-port", "0");
            assertThrows(IOException.class, () -> get(next, "/live"));
        }
    }

    private static String get(int port, String path, String authorization) throws IOException {
        return send(
                port, "GET " + path + " HTTP/1.1\r\nAuthorization: " + authorization + "\r\nConnection: close\r\n\r\n");
    }

    private static String basic(String userAndPassword) {
        return "Basic " + Base64.getEncoder().encodeToString(userAndPassword.getBytes(StandardCharsets.UTF_8));
    }

    @Test
    void loginFollowsTheAclUsers() throws IOException {
        int port = FreePort.find();
        try (RunningServer server = RunningServer.start("--metrics-port", Integer.toString(port));
                RespClient client = new RespClient(server.port())) {
            assertStatus("200 OK", get(port, "/metrics")); // which is cached from now on
            client.succeed("ACL", "SETUSER", "scraper", "on", ">with:colon");
            client.succeed("CONFIG", "SET", "metrics-login", "yes");
            String login = basic("scraper:with:colon");
            for (String path : List.of("/", "/metrics", "/metrics?/live", "/page.js")) {
                String answer = get(port, path);
                assertStatus("401 Unauthorized", answer);
                assertTrue(answer.contains("www-authenticate: Basic realm="), answer);
            }
            assertStatus("200 OK", get(port, "/live"));
            assertStatus("200 OK", get(port, "/ready"));
            assertStatus("401 Unauthorized", get(port, "/metrics", basic("scraper:wrong")));
            assertStatus("401 Unauthorized", get(port, "/metrics", basic("unknown:with:colon")));
            assertStatus("401 Unauthorized", get(port, "/metrics", basic("default:nopass accepts anything")));
            assertEquals("3", Await.field(client.text("INFO", "stats"), "acl_access_denied_auth"));

            assertStatus("403 Forbidden", get(port, "/metrics", login));
            client.succeed("ACL", "SETUSER", "scraper", "+info");
            assertTrue(get(port, "/metrics", login).contains("\nredis_up 1\n"));
            assertTrue(get(port, "/", login)
                    .endsWith("this user may not run SLOWLOG GET: add the ACL rule +slowlog|get\n"));
            client.succeed("ACL", "SETUSER", "scraper", "+slowlog|get");
            assertStatus("200 OK", get(port, "/", login));
            client.succeed("ACL", "SETUSER", "scraper", "off");
            assertStatus("401 Unauthorized", get(port, "/metrics", login));

            client.succeed("CONFIG", "SET", "requirepass", "secret");
            assertStatus("200 OK", get(port, "/", basic("default:secret")));
        }
    }

    @Test
    void statusPageShowsNamesOnlyToThoseWhoMayReadTheSlowLog() throws IOException {
        int port = FreePort.find();
        try (RunningServer server = RunningServer.inMemory("--metrics-port", Integer.toString(port));
                RespClient client = new RespClient(server.port())) {
            client.succeed("CLIENT", "SETNAME", "billing");
            client.succeed("CONFIG", "SET", "slowlog-log-slower-than", "0");
            client.succeed("SET", "session:token", "1");
            client.succeed("CONFIG", "SET", "slowlog-log-slower-than", "-1");
            assertNames(true, get(port, "/")); // which is cached from now on
            client.succeed("ACL", "SETUSER", "default", "-slowlog");
            assertNames(false, get(port, "/"));
            client.succeed("ACL", "SETUSER", "default", "+slowlog", ">secret");
            client.succeed("ACL", "SETUSER", "scraper", "on", ">word", "+info");

            for (String path : List.of("/", "/login")) {
                assertNames(true, get(port, path, basic("default:secret")));
            }
            for (String path : List.of("/", "/metrics", "/live", "/ready", "/primary", "/page.js")) {
                assertNames(false, get(port, path));
            }
            assertTrue(get(port, "/").contains("<a href=login>"));
            assertStatus("401 Unauthorized", get(port, "/login"));
            assertEquals(List.of(), client.list("ACL", "LOG"));

            assertNames(false, get(port, "/", basic("default:guess")));
            assertStatus("401 Unauthorized", get(port, "/login", basic("default:guess")));
            assertLogged(client, "count 2 reason auth context toplevel object AUTH username default");
            assertNames(false, get(port, "/", basic("scraper:word")));
            assertStatus("403 Forbidden", get(port, "/login", basic("scraper:word")));
            assertLogged(client, "count 2 reason command context toplevel object slowlog|get username scraper");
            client.succeed("ACL", "SETUSER", "scraper", "+slowlog|get");
            assertNames(true, get(port, "/", basic("scraper:word")));
            client.succeed("ACL", "DELUSER", "scraper");
            assertNames(false, get(port, "/", basic("scraper:word")));
        }
    }

    private static void assertNames(boolean areShown, String answer) {
        assertStatus("200 OK", answer);
        assertEquals(areShown, answer.contains("session:token"), answer);
        assertEquals(areShown, answer.contains("billing"), answer);
    }

    private static void assertLogged(RespClient client, String start) throws IOException {
        String entry = ((List<?>) client.list("ACL", "LOG", "1").get(0))
                .stream()
                        .map(field -> field instanceof byte[] bytes
                                ? new String(bytes, StandardCharsets.UTF_8)
                                : String.valueOf(field))
                        .collect(Collectors.joining(" "));
        assertTrue(entry.startsWith(start) && entry.contains(" addr=127.0.0.1:"), entry);
    }

    @Test
    void malformedCredentialsAreRefused() throws IOException {
        int port = FreePort.find();
        try (RunningServer server =
                RunningServer.start("--metrics-port", Integer.toString(port), "--metrics-login", "yes")) {
            List<String> headers =
                    new ArrayList<>(List.of("Basic", "Basic =", "Bearer abc", basic("default"), basic(":")));
            Random random = new Random(1);
            for (int i = 0; i < 100; i++) {
                char[] header = basic("default:password").toCharArray();
                header[random.nextInt(header.length)] = (char) random.nextInt('!', '~');
                headers.add(new String(header, 0, random.nextInt(header.length + 1)));
            }
            for (String header : headers) {
                assertStatus("401 Unauthorized", get(port, "/metrics", header));
            }
        }
    }

    @Test
    void portInUseIsReportedInOneLine() throws IOException {
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            String port = Integer.toString(taken.getLocalPort());
            ConfigException refused =
                    assertThrows(ConfigException.class, () -> RunningServer.start("--metrics-port", port));
            assertEquals(
                    "metrics-port " + port + " cannot be listened on at 127.0.0.1: Address already in use;"
                            + " free it, or choose another metrics-port or metrics-bind",
                    refused.getMessage());
        }
    }
}
