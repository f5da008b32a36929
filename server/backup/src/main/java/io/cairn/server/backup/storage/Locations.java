package io.cairn.server.backup.storage;

import java.io.IOException;
import java.nio.file.Path;

/**
 * Interprets the location of an archive, which is a directory or the URL of a bucket. Nothing here accesses it.
 *
 * <p><i>Immutable.</i>
 */
public final class Locations {
    private Locations() {}

    public static boolean isUrl(String location) {
        return location.matches("(?s)[A-Za-z][A-Za-z0-9]*://.*");
    }

    /** Fails if the location is an invalid URL. */
    public static void check(String location) throws IOException {
        if (isUrl(location)) {
            S3Location.parse(location);
        }
    }

    public static boolean isInBucketOf(String url, String location) throws IOException {
        S3Location parsed = S3Location.parse(url);
        return isUrl(location) && S3Location.parse(location).hasSameBucket(parsed);
    }

    /** The storage at a location. An upload to a bucket fails after the timeout. */
    public static Storage storage(String location, TransferTimeout timeout) throws IOException {
        return storage(location, timeout, new ReadRetries(0));
    }

    /** The storage at a location for a tool, whose reads wait for a minute during an outage of a bucket. */
    public static Storage ofTool(String location) throws IOException {
        return storage(location, TransferTimeout.NONE, new ReadRetries(ReadRetries.TOOL_MILLIS));
    }

    private static Storage storage(String location, TransferTimeout timeout, ReadRetries retries) throws IOException {
        return isUrl(location)
                ? new S3Storage(S3Location.parse(location), timeout, retries)
                : new DirectoryStorage(Path.of(location).toAbsolutePath().normalize());
    }
}
