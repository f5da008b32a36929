package io.cairn.server.backup.storage;

import java.io.IOException;
import java.net.UnknownHostException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.util.Objects;
import javax.net.ssl.SSLException;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.services.s3.model.S3Exception;

/**
 * Turns the errors of the S3 client into one line with cause and remedy. The lines omit request IDs, so that a repeated
 * failure is logged once, and the text of the response, which may quote the request.
 *
 * <p><i>Immutable.</i>
 */
final class S3Errors {
    private static final int MOVED = 301;
    private static final int UNAUTHORIZED = 401;
    private static final int FORBIDDEN = 403;
    private static final int NOT_FOUND = 404;
    private static final String SET_CREDENTIALS =
            "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or the file that AWS_SHARED_CREDENTIALS_FILE names";

    private S3Errors() {}

    /** Marks the failure to find credentials, for which the client has no type. */
    private static final class NoCredentialsException extends RuntimeException {
        private static final long serialVersionUID = 1;

        NoCredentialsException(Throwable cause) {
            super(cause);
        }
    }

    /** Wraps a provider so that {@link #translate} recognizes its failure. */
    static AwsCredentialsProvider explaining(AwsCredentialsProvider provider) {
        return () -> {
            try {
                return provider.resolveCredentials();
            } catch (SdkException e) {
                throw SdkClientException.create("no credentials", new NoCredentialsException(e));
            }
        };
    }

    /** Marks a failure to exchange a web identity token. */
    private static final class StsFailure extends RuntimeException {
        private static final long serialVersionUID = 1;

        StsFailure(String reason) {
            super(reason);
        }
    }

    /** Like {@link #explaining}, for a web identity. The cause is dropped, because STS may quote the token. */
    static AwsCredentialsProvider explainingSts(AwsCredentialsProvider provider) {
        return () -> {
            try {
                return provider.resolveCredentials();
            } catch (RuntimeException e) {
                throw SdkClientException.create("no credentials", new StsFailure(stsReason(e)));
            }
        };
    }

    private static String stsReason(RuntimeException e) {
        Throwable root = e;
        for (Throwable cause = e; cause != null; cause = cause.getCause()) {
            if (cause instanceof AwsServiceException refused) {
                return "STS refused the web identity token (HTTP " + refused.statusCode() + " " + code(refused)
                        + "): check AWS_ROLE_ARN and the trust policy of that role";
            }
            if (cause instanceof FileSystemException file) {
                return "the web identity token file " + file.getFile() + " cannot be read: check that it exists, and"
                        + " that user " + System.getProperty("user.name") + " may read it";
            }
            root = cause;
        }
        return "the request to STS failed (" + oneLine(root) + "): check AWS_REGION and AWS_ENDPOINT_URL_STS";
    }

    private static String code(AwsServiceException e) {
        AwsErrorDetails details = e.awsErrorDetails();
        return details == null || details.errorCode() == null
                ? ""
                : details.errorCode().replaceAll("[^\\w.]", "");
    }

    /** @param name the file that was requested; empty for a listing */
    static IOException translate(SdkException e, S3Location location, String name) {
        if (e instanceof S3Exception refused) {
            return refusal(refused, location, name);
        }
        String archive = location.url("");
        Throwable root = e;
        for (Throwable cause = e; cause != null; cause = cause.getCause()) {
            if (cause instanceof NoCredentialsException) {
                return new IOException(
                        "there are no credentials for " + archive + ": set " + SET_CREDENTIALS + ", which user "
                                + System.getProperty("user.name") + " must be able to read",
                        e);
            }
            if (cause instanceof StsFailure) {
                return new IOException("there are no credentials for " + archive + ": " + cause.getMessage(), e);
            }
            if (cause instanceof SSLException) {
                return new IOException(
                        "the TLS connection to " + archive + " failed (" + oneLine(cause) + "): check that the service"
                                + " uses TLS, and that Java's trust store has the CA of its certificate",
                        e);
            }
            root = cause;
        }
        return new IOException(
                archive + " cannot be reached ("
                        + (root instanceof UnknownHostException ? "unknown host" : oneLine(root))
                        + "): check the URL and the network, and that the S3 service is running",
                e);
    }

    private static String oneLine(Throwable e) {
        return Objects.requireNonNullElse(e.getMessage(), e.getClass().getSimpleName())
                .replaceAll("\\p{Cntrl}+", " ");
    }

    private static IOException refusal(S3Exception e, S3Location location, String name) {
        String code = code(e);
        int status = e.statusCode();
        if (status == NOT_FOUND && !name.isEmpty() && code.matches("NoSuchKey|")) {
            return new NoSuchFileException(location.url(name));
        }
        String reason = " (HTTP " + status + (code.isEmpty() ? "" : " " + code) + "): ";
        String archive = location.url("");
        String message;
        if (code.equals("NoSuchBucket")) {
            message =
                    "bucket " + location.bucket() + " of " + archive + " does not exist: create it, or correct the URL";
        } else if (status == MOVED || code.equals("AuthorizationHeaderMalformed")) {
            message = archive + " is in another region" + reason + "set AWS_REGION to the region of the bucket";
        } else if (code.equals("RequestTimeTooSkewed")) {
            message = archive + " refused the time of the request" + reason + "correct the clock of this machine";
        } else if (status == FORBIDDEN || status == UNAUTHORIZED || code.matches("(Expired|Invalid)Token")) {
            message = "access to " + archive + " was denied" + reason + "check " + SET_CREDENTIALS
                    + ", and the permissions of that key";
        } else {
            message = "the request for " + location.url(name) + " failed" + reason
                    + "check that the URL names an S3 service, and see that service's log";
        }
        return new IOException(message, e);
    }
}
