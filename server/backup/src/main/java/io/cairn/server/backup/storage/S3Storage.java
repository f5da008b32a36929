package io.cairn.server.backup.storage;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.ResponseBytes;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.providers.AwsProfileRegionProvider;
import software.amazon.awssdk.regions.providers.AwsRegionProviderChain;
import software.amazon.awssdk.regions.providers.SystemSettingsRegionProvider;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.PutObjectResponse;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.utils.StringUtils;

/**
 * A {@link Storage} under a prefix of an S3 bucket. It relies on the strong consistency of S3: a listing or read sees
 * every write that has completed.
 *
 * <p>The client has no threads or connections of its own, so it needs no closing. It retries a request three times if it
 * fails or its response is incomplete, and {@link ReadRetries} may then repeat a read.
 *
 * <p><i>Thread-safe.</i>
 */
final class S3Storage implements Storage {
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(30);
    private static final int HEADER_BYTES = 5 << 10; // more than the first segment of an encrypted file
    private static final int CHUNK_BYTES = 4 << 20;
    private static final int MAX_ATTEMPTS = 4;
    private static final int BAD_REQUEST = 400;
    private static final int CONFLICT = 409;
    private static final int PRECONDITION_FAILED = 412;
    private static final int NOT_IMPLEMENTED = 501;
    private static final int RANGE_NOT_SATISFIABLE = 416;

    /** One request can store up to 5 GiB, and a file can have 10,000 parts. */
    private static final long PART_BYTES = 256 << 20;

    private final S3Location location;
    private final TransferTimeout timeout;
    private final ReadRetries retries;
    private final long partBytes;
    private final S3Client client;

    S3Storage(S3Location location, TransferTimeout timeout, ReadRetries retries) throws IOException {
        this(location, timeout, retries, PART_BYTES);
    }

    /** @param partBytes larger files are sent as multipart uploads */
    S3Storage(S3Location location, TransferTimeout timeout, ReadRetries retries, long partBytes) throws IOException {
        this.retries = retries;
        this.location = location;
        this.timeout = timeout;
        this.partBytes = partBytes;
        try {
            this.client = client(location);
        } catch (SdkException | IllegalArgumentException | IllegalStateException e) {
            throw new IOException(
                    "the settings for " + location.url("") + " are invalid (" + e.getMessage()
                            + "): correct the AWS_ variables, or the files that they name",
                    e);
        }
    }

    private static S3Client client(S3Location location) {
        SdkHttpClient http = new CompleteResponses(UrlConnectionHttpClient.builder()
                .connectionTimeout(CONNECT_TIMEOUT)
                .socketTimeout(READ_TIMEOUT)
                .build());
        Region region = new AwsRegionProviderChain(
                        new SystemSettingsRegionProvider(), new AwsProfileRegionProvider(), () -> Region.US_EAST_1)
                .getRegion();
        S3ClientBuilder builder = S3Client.builder()
                .httpClient(http)
                .region(region)
                // The circuit breaker would end all retries for a while after an outage.
                .overrideConfiguration(
                        overrides -> overrides.retryStrategy(AwsRetryStrategy.standardRetryStrategy().toBuilder()
                                .maxAttempts(MAX_ATTEMPTS)
                                .circuitBreakerEnabled(false)
                                .build()))
                // Many S3 services lack chunked encoding and the newer checksums; all check Content-MD5.
                .serviceConfiguration(s3 -> s3.chunkedEncodingEnabled(false))
                .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED);
        URI endpoint = location.endpoint();
        if (endpoint != null) {
            builder.endpointOverride(endpoint).forcePathStyle(true);
        }
        return builder.credentialsProvider(S3Credentials.ofProcess().provider(location, region, http))
                .build();
    }

    private <T> T call(String name, Supplier<T> request) throws IOException {
        try {
            return request.get();
        } catch (SdkException e) {
            throw S3Errors.translate(e, location, name);
        }
    }

    private <T> T callToRead(String name, Supplier<T> request) throws IOException {
        try {
            return retries.call(request);
        } catch (SdkException e) {
            throw S3Errors.translate(e, location, name);
        }
    }

    @Override
    public String locate(String name) {
        return location.url(name);
    }

    @Override
    public boolean isRemote() {
        return true;
    }

    @Override
    public List<Entry> list(String directory) throws IOException {
        String prefix = location.key(directory.isEmpty() ? "" : directory + "/");
        int root = location.prefix().length();
        return callToRead("", () -> {
            List<Entry> files = new ArrayList<>();
            for (ListObjectsV2Response page : client.listObjectsV2Paginator(
                    request -> request.bucket(location.bucket()).prefix(prefix).delimiter("/"))) {
                if (!Boolean.FALSE.equals(page.isTruncated()) && StringUtils.isEmpty(page.nextContinuationToken())) {
                    throw SdkClientException.create("its listing is incomplete, and names no next page");
                }
                page.contents().stream()
                        .filter(object -> !object.key().endsWith("/")) // some tools store directories as objects
                        .forEach(object -> files.add(new Entry(object.key().substring(root), object.size())));
                page.commonPrefixes()
                        .forEach(child -> files.add(
                                new Entry(child.prefix().substring(root).replaceFirst("/$", ""), -1)));
            }
            return files;
        });
    }

    @Override
    public long size(String name) throws IOException {
        return callToRead(
                name,
                () -> client.headObject(
                                request -> request.bucket(location.bucket()).key(location.key(name)))
                        .contentLength());
    }

    @Override
    public InputStream read(String name) {
        return new ObjectStream(name, CHUNK_BYTES);
    }

    @Override
    public InputStream readHeader(String name) {
        return new ObjectStream(name, HEADER_BYTES);
    }

    @Override
    public void put(Path file, String name, Cancellation cancellation) throws IOException {
        new S3Upload(client, location, name, file, partBytes).run(timeout, cancellation);
    }

    @Override
    public void put(String text, String name) throws IOException {
        call(name, () -> putText(text, name, null));
    }

    /** It is atomic unless the service rejects or ignores {@code If-None-Match}. */
    @Override
    public void putIfAbsent(String text, String name) throws IOException {
        try {
            putText(text, name, "*");
        } catch (SdkException e) {
            int status = e instanceof S3Exception refused ? refused.statusCode() : 0;
            if (status == NOT_IMPLEMENTED || status == BAD_REQUEST) {
                Storage.super.putIfAbsent(text, name);
            } else if (status != PRECONDITION_FAILED && !(status == CONFLICT && new ArchiveFile(this, name).exists())) {
                throw S3Errors.translate(e, location, name);
            }
        }
    }

    private PutObjectResponse putText(String text, String name, @Nullable String ifNoneMatch) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        return client.putObject(
                request -> request.bucket(location.bucket())
                        .key(location.key(name))
                        .ifNoneMatch(ifNoneMatch)
                        .contentMD5(S3Upload.md5(bytes)),
                RequestBody.fromBytes(bytes));
    }

    @Override
    public void delete(String name) throws IOException {
        call(
                name,
                () -> client.deleteObject(
                        request -> request.bucket(location.bucket()).key(location.key(name))));
    }

    /**
     * Reads an object with range requests. Each can be retried on its own, and no connection stays open while the reader
     * is busy.
     */
    private final class ObjectStream extends InputStream {
        private final String name;
        private final int chunkBytes;
        private byte[] chunk = new byte[0];
        private int consumed;
        private long fetched;
        private long length = Long.MAX_VALUE; // until the first response

        ObjectStream(String name, int chunkBytes) {
            this.name = name;
            this.chunkBytes = chunkBytes;
        }

        @Override
        public int read() throws IOException {
            return hasMore() ? chunk[consumed++] & 0xFF : -1;
        }

        @Override
        public int read(byte[] into, int from, int max) throws IOException {
            Objects.checkFromIndexSize(from, max, into.length);
            if (max == 0) {
                return 0;
            }
            if (!hasMore()) {
                return -1;
            }
            int count = Math.min(max, chunk.length - consumed);
            System.arraycopy(chunk, consumed, into, from, count);
            consumed += count;
            return count;
        }

        private boolean hasMore() throws IOException {
            if (consumed == chunk.length && fetched < length) {
                fetch();
            }
            return consumed < chunk.length;
        }

        private void fetch() throws IOException {
            try {
                ResponseBytes<GetObjectResponse> response =
                        retries.call(() -> client.getObjectAsBytes(request -> request.bucket(location.bucket())
                                .key(location.key(name))
                                .range("bytes=" + fetched + "-" + (fetched + chunkBytes - 1))));
                chunk = response.asByteArrayUnsafe();
                consumed = 0;
                fetched += chunk.length;
                String range = response.response().contentRange(); // bytes FIRST-LAST/LENGTH
                length = range == null ? fetched : Long.parseLong(range.substring(range.indexOf('/') + 1));
            } catch (SdkException e) {
                if (!(e instanceof S3Exception refused) || refused.statusCode() != RANGE_NOT_SATISFIABLE) {
                    throw S3Errors.translate(e, location, name);
                }
                length = fetched; // the object is empty
            }
        }
    }
}
