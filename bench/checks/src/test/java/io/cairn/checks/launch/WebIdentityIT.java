package io.cairn.checks.launch;

import static io.cairn.testing.server.MockService.response;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.server.MockService;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The packaged jar exchanges a web identity token with a mock of STS, and uses the result with a mock of S3. */
class WebIdentityIT {
    private static final String TOKEN = "the-token-of-the-pod";
    private static final String ROLE = "arn:aws:iam::123456789012:role/backup";
    private static final String ACCEPTED = response(200, """
            <AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult>
            <Credentials><AccessKeyId>ISSUED</AccessKeyId><SecretAccessKey>secret</SecretAccessKey>
            <SessionToken>session</SessionToken><Expiration>2999-01-01T00:00:00Z</Expiration></Credentials>
            <AssumedRoleUser><Arn>arn:aws:sts::123456789012:assumed-role/backup/cairn</Arn></AssumedRoleUser>
            </AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>""");
    private static final String REJECTED = response(
            400,
            "<ErrorResponse><Error><Code>InvalidIdentityToken</Code><Message>" + TOKEN
                    + " has expired</Message></Error></ErrorResponse>");

    @TempDir
    Path directory;

    /** Lists an archive that does not exist. The other mock also stands for the credentials service of a container. */
    private String list(MockService sts, MockService other) throws IOException {
        Path profile = Files.writeString(
                directory.resolve("credentials"),
                "[default]\naws_access_key_id=PROFILE\naws_secret_access_key=secret\n");
        try (Shell shell = new Shell(directory)) {
            shell.export(
                    "AWS_WEB_IDENTITY_TOKEN_FILE",
                    Files.writeString(directory.resolve("token"), TOKEN).toString());
            shell.export("AWS_ROLE_ARN", ROLE);
            shell.export("AWS_REGION", "eu-west-1");
            shell.export("AWS_ENDPOINT_URL_STS", sts.url());
            shell.export("AWS_ENDPOINT_URL", other.url());
            shell.export("AWS_CONTAINER_CREDENTIALS_FULL_URI", other.url());
            shell.export("AWS_SHARED_CREDENTIALS_FILE", profile.toString());
            Shell.Job job = shell.start("cairn backup list s3://backups/cairn");
            assertEquals(1, job.awaitExit(), job.output());
            assertEquals(1, sts.requests.size(), job.output());
            assertContains(sts.requests.get(0), "RoleArn=" + ROLE, "WebIdentityToken=" + TOKEN);
            assertFalse(job.output().contains(TOKEN), job.output());
            return job.output();
        }
    }

    private static void assertContains(String text, String... parts) {
        for (String part : parts) {
            assertTrue(text.contains(part), part + " in " + text);
        }
    }

    @Test
    void requestsAreSignedWithTheIssuedCredentials() throws IOException {
        try (MockService sts = new MockService(request -> ACCEPTED);
                MockService s3 = new MockService(request -> response(404, "<Error><Code>NoSuchKey</Code></Error>"))) {
            assertContains(list(sts, s3), "holds no backups");
            assertEquals(1, s3.requests.size());
            assertContains(s3.requests.get(0), "Credential=ISSUED/", "/eu-west-1/s3/", "Security-Token: session");
        }
    }

    @Test
    @Tag("full")
    void aRejectedTokenDoesNotFallThroughToOtherCredentials() throws IOException {
        try (MockService sts = new MockService(request -> REJECTED);
                MockService other = new MockService(request -> response(404, ""))) {
            assertContains(list(sts, other), "STS refused the web identity token (HTTP 400 InvalidIdentityToken)");
            assertEquals(List.of(), other.requests);
        }
    }
}
