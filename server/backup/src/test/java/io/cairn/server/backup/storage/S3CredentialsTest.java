package io.cairn.server.backup.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.regions.Region;

/** Inspects which sources of credentials are selected, without asking any of them. */
final class S3CredentialsTest {
    private static final String AMAZON = "s3://bucket";
    private static final String OTHER = "http://127.0.0.1:0/bucket";
    private static final List<String> WEB_IDENTITY = List.of("StsWebIdentityTokenFile");

    private final Map<String, String> variables = new HashMap<>();
    private final Map<String, String> profile = new HashMap<>();

    private static final class NoRequests implements SdkHttpClient {
        @Override
        public ExecutableHttpRequest prepareRequest(HttpExecuteRequest request) {
            throw new AssertionError("unexpected request: " + request.httpRequest());
        }

        @Override
        public void close() {}
    }

    private List<String> sources(String url) throws IOException {
        return new S3Credentials(name -> variables.getOrDefault(name, ""), profile)
                .sources(S3Location.parse(url), Region.EU_WEST_1, new NoRequests()).stream()
                        .map(source -> source.getClass().getSimpleName().replace("CredentialsProvider", ""))
                        .toList();
    }

    @Test
    void onlyAmazonIsOfferedTheRoleOfTheMachine() throws IOException {
        assertEquals(List.of("Profile", "Container", "InstanceProfile"), sources(AMAZON));
        assertEquals(List.of("Profile"), sources(OTHER));
    }

    @Test
    void nothingFollowsAWebIdentity() throws IOException {
        variables.put("AWS_WEB_IDENTITY_TOKEN_FILE", "token");
        assertThrows(IllegalArgumentException.class, () -> sources(AMAZON));
        variables.put("AWS_ROLE_ARN", "role");
        assertEquals(WEB_IDENTITY, sources(AMAZON));
        assertEquals(List.of("Profile"), sources(OTHER), "Amazon's STS would issue the credentials");
        variables.put("AWS_ENDPOINT_URL_STS", "http://127.0.0.1:0");
        assertEquals(WEB_IDENTITY, sources(OTHER));
        variables.putAll(Map.of("AWS_ACCESS_KEY_ID", "key", "AWS_SECRET_ACCESS_KEY", "secret"));
        assertEquals(List.of("SystemProperty", "EnvironmentVariable"), sources(AMAZON));
    }

    @Test
    void aProfileWithARoleNeverReachesTheStsClientOfTheSdk() throws IOException {
        profile.putAll(Map.of("role_arn", "role", "source_profile", "other"));
        assertThrows(IllegalArgumentException.class, () -> sources(AMAZON));
        profile.put("web_identity_token_file", "token");
        assertEquals(WEB_IDENTITY, sources(AMAZON));
        assertThrows(IllegalArgumentException.class, () -> sources(OTHER));
    }
}
