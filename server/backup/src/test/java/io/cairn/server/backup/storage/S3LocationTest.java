package io.cairn.server.backup.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** The URLs of archives. */
final class S3LocationTest {
    @Test
    void parsesBothForms() throws IOException {
        assertEquals(new S3Location(null, "backups", ""), S3Location.parse("s3://backups"));
        assertEquals(new S3Location(null, "backups", "a/B c/"), S3Location.parse("s3://backups/a//B c/"));
        assertEquals(
                new S3Location(URI.create("https://127.0.0.1:9000"), "backups", "a/"),
                S3Location.parse("HTTPS://127.0.0.1:9000/backups/a"));
        assertEquals("s3://backups/a/rows/1", S3Location.parse("s3://backups/a").url("rows/1"));
    }

    @Test
    void refusesInvalidUrlsWithoutRepeatingThem() {
        for (String url : List.of(
                "s3://",
                "gs://secret/a",
                "https://secret",
                "https://key:secret@127.0.0.1/backups",
                "https://key:sec/ret@127.0.0.1/backups",
                "s3://backups/a?key=secret",
                "s3://backups/../secret",
                "s3://backups/secret\n",
                "http://127.0.0.1:99999/secret")) {
            assertTrue(Locations.isUrl(url), url);
            String message = assertThrows(IOException.class, () -> S3Location.parse(url), url)
                    .getMessage();
            assertFalse(message.contains("secret"), message);
        }
    }

    @Test
    void anyTextIsRefusedOrSurvivesARoundTrip() throws IOException {
        List<String> starts = List.of("s3://", "http://", "https://127.0.0.1", "https://[::1]:1/", "");
        String alphabet = "//ab1.:-_ %[]@\n\u00e9";
        Random random = new Random(1);
        int accepted = 0;
        for (int i = 0; i < 5000; i++) {
            StringBuilder url = new StringBuilder(starts.get(random.nextInt(starts.size())));
            random.ints(random.nextInt(10), 0, alphabet.length()).forEach(at -> url.append(alphabet.charAt(at)));
            S3Location location;
            try {
                location = S3Location.parse(url.toString());
            } catch (IOException refused) {
                continue;
            }
            assertEquals(location, S3Location.parse(location.url("")), url.toString());
            accepted++;
        }
        assertTrue(accepted > 50, "accepted " + accepted);
    }
}
