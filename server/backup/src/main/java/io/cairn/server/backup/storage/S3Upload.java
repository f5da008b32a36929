package io.cairn.server.backup.storage;

import io.cairn.platform.threads.Threads;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CompletedPart;

/**
 * Streams one file to a bucket. The transfer runs on its own thread, {@code upload}, because a write to a socket has no
 * timeout. It ends when the caller closes the file.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class S3Upload {
    private static final long POLL_MILLIS = 250;

    private final S3Client client;
    private final S3Location location;
    private final String name;
    private final Path file;
    private final long partBytes;

    S3Upload(S3Client client, S3Location location, String name, Path file, long partBytes) {
        this.client = client;
        this.location = location;
        this.name = name;
        this.file = file;
        this.partBytes = partBytes;
    }

    void run(TransferTimeout timeout, Cancellation cancellation) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            long bytes = channel.size();
            FutureTask<Long> transfer = new FutureTask<>(() -> send(channel, bytes));
            Threads.startDaemon("upload", transfer);
            BooleanSupplier hasExpired = timeout.start(bytes);
            while (!hasEnded(transfer)) {
                cancellation.check();
                if (hasExpired.getAsBoolean()) {
                    throw new IOException("the upload of " + location.url(name) + " timed out: check the network and"
                            + " the S3 service, or raise archive-command-timeout");
                }
            }
        }
    }

    private boolean hasEnded(FutureTask<Long> transfer) throws IOException {
        try {
            transfer.get(POLL_MILLIS, TimeUnit.MILLISECONDS);
            return true;
        } catch (TimeoutException e) {
            return false;
        } catch (InterruptedException e) {
            throw new InterruptedIOException("cancelled");
        } catch (ExecutionException e) {
            throw e.getCause() instanceof SdkException failure
                    ? S3Errors.translate(failure, location, name)
                    : IoErrors.cause(e);
        }
    }

    /** Returns the number of bytes sent. */
    private long send(FileChannel channel, long bytes) throws IOException {
        if (bytes > partBytes) {
            sendInParts(channel, bytes);
        } else {
            String md5 = md5(channel, 0, bytes);
            client.putObject(
                    request -> request.bucket(location.bucket())
                            .key(location.key(name))
                            .contentMD5(md5),
                    body(channel, 0, bytes));
        }
        return bytes;
    }

    private void sendInParts(FileChannel channel, long bytes) throws IOException {
        String bucket = location.bucket();
        String key = location.key(name);
        String id = client.createMultipartUpload(
                        request -> request.bucket(bucket).key(key))
                .uploadId();
        try {
            List<CompletedPart> parts = new ArrayList<>();
            for (long from = 0; from < bytes; from += partBytes) {
                long to = Math.min(bytes, from + partBytes);
                int number = parts.size() + 1;
                String md5 = md5(channel, from, to);
                String tag = client.uploadPart(
                                request -> request.bucket(bucket)
                                        .key(key)
                                        .uploadId(id)
                                        .partNumber(number)
                                        .contentMD5(md5),
                                body(channel, from, to))
                        .eTag();
                parts.add(CompletedPart.builder().partNumber(number).eTag(tag).build());
            }
            client.completeMultipartUpload(request ->
                    request.bucket(bucket).key(key).uploadId(id).multipartUpload(upload -> upload.parts(parts)));
        } catch (IOException | RuntimeException e) {
            try {
                client.abortMultipartUpload(
                        request -> request.bucket(bucket).key(key).uploadId(id));
            } catch (SdkException second) {
                e.addSuppressed(second);
            }
            throw e;
        }
    }

    private static RequestBody body(FileChannel channel, long from, long to) {
        return RequestBody.fromContentProvider(
                () -> new Range(channel, from, to), to - from, "application/octet-stream");
    }

    /** The value of the header Content-MD5. */
    static String md5(byte[] bytes) {
        return Base64.getEncoder().encodeToString(Checksums.digest("MD5").digest(bytes));
    }

    private static String md5(FileChannel channel, long from, long to) throws IOException {
        MessageDigest digest = Checksums.digest("MD5");
        try (InputStream in = new DigestInputStream(new Range(channel, from, to), digest)) {
            in.transferTo(OutputStream.nullOutputStream());
        }
        return Base64.getEncoder().encodeToString(digest.digest());
    }

    /** A range of the file. Closing it leaves the file open for a retry. */
    private static final class Range extends InputStream {
        private final FileChannel channel;
        private final long to;
        private long position;

        Range(FileChannel channel, long from, long to) {
            this.channel = channel;
            this.position = from;
            this.to = to;
        }

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : one[0] & 0xFF;
        }

        @Override
        public int read(byte[] into, int from, int max) throws IOException {
            if (position == to) {
                return -1;
            }
            int count = channel.read(ByteBuffer.wrap(into, from, (int) Math.min(max, to - position)), position);
            position += Math.max(0, count);
            return count;
        }
    }
}
