package io.cairn.server.backup;

import static io.cairn.testing.server.MockService.response;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.platform.time.Clock;
import io.cairn.server.backup.storage.Locations;
import io.cairn.server.backup.storage.TransferTimeout;
import io.cairn.testing.peer.S3Server;
import io.cairn.testing.server.MockService;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Takes a new archive in a bucket that has only the file OWNER. */
final class OwnershipRaceIT {
    private static final String OTHER = "cairn owner 1\ntoken other\nserver elsewhere\n";

    private enum Fault {
        OTHER_SERVER_IS_FASTER,
        REPLY_IS_LOST,
        NO_CONDITIONS
    }

    @TempDir
    private Path directory;

    private volatile @Nullable String stored;

    @BeforeAll
    static void setCredentials() {
        System.setProperty("aws.accessKeyId", S3Server.ACCESS_KEY);
        System.setProperty("aws.secretAccessKey", S3Server.SECRET_KEY);
    }

    private String answer(String request, Fault fault) {
        String owner = stored;
        if (!request.startsWith("PUT")) {
            return owner == null ? response(404, "<Error><Code>NoSuchKey</Code></Error>") : response(200, owner);
        }
        boolean isConditional = request.toLowerCase(Locale.ROOT).contains("\nif-none-match: *");
        if (isConditional && fault == Fault.NO_CONDITIONS) {
            return response(501, "<Error><Code>NotImplemented</Code></Error>");
        }
        stored = owner == null && fault == Fault.OTHER_SERVER_IS_FASTER ? OTHER : owner;
        if (isConditional && stored != null) {
            return response(412, "<Error><Code>PreconditionFailed</Code></Error>");
        }
        stored = request.substring(request.indexOf("cairn owner"));
        return fault == Fault.REPLY_IS_LOST
                ? response(500, "<Error><Code>InternalError</Code></Error>")
                : response(200, "");
    }

    private Ownership ownership(MockService service) throws IOException {
        return new Ownership(
                Locations.storage(service.url() + "/bucket", TransferTimeout.NONE),
                Files.createDirectories(directory.resolve("archive")),
                Clock.SYSTEM);
    }

    @Test
    void theSlowerOfTwoServersIsRefusedUntilItClaimsTheArchive() throws IOException {
        try (MockService service = new MockService(request -> answer(request, Fault.OTHER_SERVER_IS_FASTER))) {
            Ownership ownership = ownership(service);
            for (int attempt = 0; attempt < 2; attempt++) {
                assertThrows(Ownership.RefusedException.class, () -> ownership.take(() -> false));
                assertEquals(OTHER, stored);
            }
            ownership.claim(() -> false);
            assertTrue(ownership.isRecorded());
        }
    }

    @Test
    void aServerGetsTheArchiveAfterALostReplyOrWithoutConditionalWrites() throws IOException {
        for (Fault fault : new Fault[] {Fault.REPLY_IS_LOST, Fault.NO_CONDITIONS}) {
            stored = null;
            try (MockService service = new MockService(request -> answer(request, fault))) {
                Ownership ownership = ownership(service);
                ownership.take(() -> false);
                assertTrue(ownership.isRecorded(), fault.name());
            }
        }
    }
}
