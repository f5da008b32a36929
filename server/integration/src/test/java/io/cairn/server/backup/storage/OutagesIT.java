package io.cairn.server.backup.storage;

import static io.cairn.testing.server.MockService.response;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.TestClock;
import io.cairn.testing.peer.S3Server;
import io.cairn.testing.server.MockService;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** The reads of a tool outlast an outage of the bucket. Each pause takes 20 seconds on the test's clock. */
final class OutagesIT {
    private static final String LISTING = "<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>";
    private static final String UNAVAILABLE = response(503, "<Error><Code>ServiceUnavailable</Code></Error>");

    private final TestClock clock = TestClock.stopped(0);

    @BeforeAll
    static void setCredentials() {
        System.setProperty("aws.accessKeyId", S3Server.ACCESS_KEY);
        System.setProperty("aws.secretAccessKey", S3Server.SECRET_KEY);
    }

    private Storage storage(MockService service) throws IOException {
        ReadRetries retries =
                new ReadRetries(ReadRetries.TOOL_MILLIS, clock::monotonicMillis, millis -> clock.advance(20_000));
        return new S3Storage(S3Location.parse(service.url() + "/bucket"), TransferTimeout.NONE, retries);
    }

    @Test
    void aReadSurvivesHalfAMinuteOfErrorsOrClosedConnections() throws IOException {
        try (MockService service = new MockService(request -> {
            long millis = clock.monotonicMillis();
            if (request.contains("list-type")) {
                return millis < 75_000 ? "" : response(200, LISTING);
            }
            return millis < 35_000 ? UNAVAILABLE : response(200, "text");
        })) {
            Storage storage = storage(service);
            assertEquals("text", new ArchiveFile(storage, "a").text());
            assertEquals(List.of(), storage.list("log"));
        }
    }

    @Test
    void aRefusalFailsAtOnceAndAnOutageAfterAMinute() throws IOException {
        AtomicReference<String> reply =
                new AtomicReference<>(response(403, "<Error><Code>AccessDenied</Code></Error>"));
        try (MockService service = new MockService(request -> reply.get())) {
            ArchiveFile file = new ArchiveFile(storage(service), "a");
            assertThrows(IOException.class, file::text);
            assertEquals(0, clock.monotonicMillis());
            reply.set(UNAVAILABLE);
            IOException failure = assertThrows(IOException.class, file::text);
            assertTrue(failure.getMessage().contains("HTTP 503"), failure.getMessage());
            assertEquals(60_000, clock.monotonicMillis());
        }
    }
}
