package io.cairn.server.backup.storage;

import static io.cairn.testing.server.MockService.response;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.peer.S3Server;
import io.cairn.testing.server.MockService;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** An S3 response that ends early is retried, and is never taken for a complete one. */
final class IncompleteResponsesIT {
    private static final String LISTING = "<ListBucketResult><IsTruncated>false</IsTruncated>"
            + "<Contents><Key>log/a</Key><Size>1</Size></Contents></ListBucketResult>";

    private interface Request {
        Object send(Storage storage) throws IOException;
    }

    @BeforeAll
    static void setCredentials() {
        System.setProperty("aws.accessKeyId", S3Server.ACCESS_KEY);
        System.setProperty("aws.secretAccessKey", S3Server.SECRET_KEY);
    }

    private static Storage storage(MockService service) throws IOException {
        return Locations.storage(service.url() + "/bucket", TransferTimeout.NONE);
    }

    /** Cuts the response within the headers, after them and within the body, with and without its Content-Length. */
    private static void assertRetried(String whole, Request request, Object expected) throws IOException {
        String undelimited = whole.replaceFirst("Content-Length: .*\r\n", "");
        for (String response : List.of(whole, undelimited)) {
            for (int end :
                    List.of(response.indexOf("Content-"), response.indexOf("\r\n\r\n") + 4, response.length() - 1)) {
                assertRetried(
                        response.substring(0, end < 0 ? response.indexOf("Connection") : end),
                        whole,
                        request,
                        expected);
            }
        }
    }

    private static void assertRetried(String first, String second, Request request, Object expected)
            throws IOException {
        AtomicInteger count = new AtomicInteger();
        try (MockService service = new MockService(any -> count.getAndIncrement() == 0 ? first : second)) {
            assertEquals(expected, request.send(storage(service)), first);
            assertEquals(2, count.get(), first);
        }
    }

    private static String text(Storage storage) throws IOException {
        return new ArchiveFile(storage, "a").text();
    }

    @Test
    void aTruncatedListingIsRetried() throws IOException {
        assertRetried(response(200, LISTING), storage -> storage.list("log"), List.of(new Storage.Entry("log/a", 1)));
    }

    @Test
    void aTruncatedObjectIsRetried() throws IOException {
        assertRetried(response(206, "text", "Content-Range: bytes 0-3/4"), IncompleteResponsesIT::text, "text");
        assertRetried(response(200, "text"), IncompleteResponsesIT::text, "text");
    }

    @Test
    void anotherRangeThanTheRequestedOneIsRetried() throws IOException {
        String wrong = response(206, "xt", "Content-Range: bytes 2-3/4");
        assertRetried(wrong, response(200, "text"), IncompleteResponsesIT::text, "text");
    }

    @Test
    void truncatedHeadersAreRetried() throws IOException {
        assertRetried("HTTP/1.1 200 OK\r\n", response(200, "text"), storage -> storage.size("a"), 4L);
        assertRetried("HTTP/1.1 404 Not Found\r\n", response(200, "text"), IncompleteResponsesIT::text, "text");
    }

    @Test
    void aListingThatNeverCompletesFails() throws IOException {
        for (String body : List.of("", "<html></html>", LISTING.replace("false", "true"))) {
            try (MockService service = new MockService(any -> response(200, body))) {
                IOException failure =
                        assertThrows(IOException.class, () -> storage(service).list("log"));
                assertTrue(failure.getMessage().contains("is incomplete"), failure.getMessage());
            }
        }
    }
}
