package io.cairn.server.backup.storage;

import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The URL of an archive on object storage.
 *
 * <pre>
 *   s3://BUCKET[/PREFIX]                       Amazon S3
 *   http[s]://HOST[:PORT]/BUCKET[/PREFIX]      any other service with the S3 API
 * </pre>
 *
 * <p><i>Immutable.</i>
 *
 * @param endpoint the service; null for Amazon S3
 * @param bucket the bucket
 * @param prefix the start of all keys: empty, or ending with a slash
 */
record S3Location(@Nullable URI endpoint, String bucket, String prefix) {
    private static final Pattern URL =
            Pattern.compile("(?i)(?:s3:/|(https?://[^/]+))/([a-z0-9][a-z0-9._-]*)(?:/([^\\p{Cntrl}]*))?");

    /** Parses a URL. An error never repeats it, because it may contain a password. */
    static S3Location parse(String url) throws IOException {
        if (url.matches("(?s).*[@?#].*")) {
            throw new IOException("the URL of an archive cannot contain @, ? or #: set the credentials in"
                    + " AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, and the region in AWS_REGION");
        }
        Matcher parts = URL.matcher(url);
        if (!parts.matches()) {
            throw invalid();
        }
        StringBuilder prefix = new StringBuilder();
        for (String element :
                parts.group(3) == null ? new String[0] : parts.group(3).split("/", -1)) {
            if (element.equals(".") || element.equals("..")) {
                throw invalid();
            }
            prefix.append(element.isEmpty() ? "" : element + "/");
        }
        return new S3Location(
                parts.group(1) == null ? null : endpoint(parts.group(1)), parts.group(2), prefix.toString());
    }

    boolean hasSameBucket(S3Location other) {
        return Objects.equals(endpoint, other.endpoint) && bucket.equals(other.bucket);
    }

    private static URI endpoint(String text) throws IOException {
        try {
            URI endpoint = new URI(text.toLowerCase(Locale.ROOT));
            if (endpoint.getHost() == null || endpoint.getPort() > 0xFFFF) {
                throw invalid();
            }
            return endpoint;
        } catch (URISyntaxException e) {
            throw invalid();
        }
    }

    private static IOException invalid() {
        return new IOException("the URL of the archive is invalid: use s3://BUCKET/PREFIX for Amazon S3, or"
                + " https://HOST[:PORT]/BUCKET/PREFIX for another S3 service");
    }

    /** The key of a file. */
    String key(String name) {
        return prefix + name;
    }

    /** The URL of a file, or of the root for the empty name. */
    String url(String name) {
        String url = (endpoint == null ? "s3:/" : endpoint.toString()) + "/" + bucket + "/" + key(name);
        return name.isEmpty() ? url.substring(0, url.length() - 1) : url;
    }
}
