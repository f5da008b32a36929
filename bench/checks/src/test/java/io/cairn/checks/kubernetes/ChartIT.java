package io.cairn.checks.kubernetes;

import static io.cairn.checks.kubernetes.ApiServer.objects;
import static io.cairn.checks.kubernetes.ApiServer.text;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.gson.JsonObject;
import io.cairn.server.tls.ClientTls;
import io.cairn.testing.nodes.Endpoint;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.peer.S3Server;
import io.cairn.testing.server.CommandRun;
import io.cairn.testing.server.RunningServer;
import io.cairn.testing.tls.TestAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import javax.net.SocketFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Installs the Helm chart into a real API server, and runs its pods as local processes; see {@link Release}. The steps
 * include a rolling upgrade, new addresses, a lost volume and a restore. Some, such as the rotation of the password and
 * the loss of two volumes, need {@code -Plongtests}.
 */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class ChartIT {
    private static final String PASSWORD = "two words, \"quoted\" and $HOME";

    private static final String ARCHIVE_KEY = "01".repeat(32);
    private static final String RESTORED_KEY = "b"; // in the lower half of the slots

    private static ApiServer api;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    @BeforeAll
    static void start(@TempDir Path files) throws Exception {
        assumeTrue(
                new ProcessBuilder("unshare", "--mount", "true").start().waitFor() == 0, "it needs mount namespaces");
        api = new ApiServer(files);
        api.start();
    }

    @AfterAll
    static void stop() {
        if (api != null) {
            api.close();
        }
    }

    @Test
    void oneNodeKeepsItsDataAndArchivesToABucket() throws Exception {
        try (S3Server s3 = new S3Server(Files.createDirectory(directory.resolve("s3")));
                Release release = new Release(api, "standalone", directory)) {
            release.createSecret("auth", Map.of("password", PASSWORD));
            release.createSecret(
                    "s3",
                    Map.of("AWS_ACCESS_KEY_ID", S3Server.ACCESS_KEY, "AWS_SECRET_ACCESS_KEY", S3Server.SECRET_KEY));
            release.createSecret("key", Map.of("archive.key", ARCHIVE_KEY));
            release.apply(
                    "mode=standalone",
                    "auth.secretName=auth",
                    "backup.url=" + s3.url("db"),
                    "backup.secretName=s3",
                    "backup.keySecretName=key");
            assertEquals(List.of(), metricsRules(release));
            try (Application writer = new Application(release, SocketFactory.getDefault(), PASSWORD)) {
                upgrade(release, writer);
                restartAll(release, writer);
                Pod pod = writer.primary();
                // The status is also ok before the first base backup, which each of the restarts may have cancelled.
                Await.await(() -> "a base backup\n" + release, () -> {
                    String info = Endpoint.format(writer.call(pod, "INFO", "persistence"));
                    return info.contains("backup_last_status:ok") && !info.contains("backup_last_time:0");
                });
                Object archived = writer.call(pod, "BACKUP", "FLUSH");
                assertTrue(archived instanceof Long, () -> archived + "\n" + release);
                Program verify = pod.exec("cairn", "backup", "verify", s3.url("db/cairn-0"));
                assertEquals(0, verify.awaitExit(), verify::toString);
                String keyless = CommandRun.of("backup", "verify", s3.file("db/cairn-0"))
                        .exited(1)
                        .messages();
                assertTrue(keyless.contains("encrypted with key"), keyless);
            }
        }
    }

    @Test
    @Tag("full")
    void theProbesUseHttpsIfTheMetricsPortDoes() throws Exception {
        try (Release release = new Release(api, "https", directory)) {
            createTlsSecret(release);
            String settings = "mode=standalone,auth.enabled=false,tls.secretName=tls,tls.metrics=true";
            refuses(release, "probes have no certificate", settings, "tls.authClients=true");
            release.apply(settings);
            assertTrue(release.pod("cairn-0").template.toString().contains("\"scheme\":\"HTTPS\""));
        }
    }

    @Test
    @Tag("full")
    void sentinelGroupLosesNoWrite() throws Exception {
        try (Release release = new Release(api, "sentinel", directory);
                Application writer = install(release, "mode=sentinel")) {
            upgrade(release, writer);
            restartAll(release, writer);
            deletePrimaryVolume(release, writer);

            // A new Sentinel learns the group from the nodes, and the others do not count it twice.
            release.kill("cairn-sentinel-0");
            release.startAndStopPods();
            release.awaitReady();
            awaitSentinels(release, writer);
        }
    }

    @Test
    @Tag("full")
    void standaloneGroupLosesNoWrite() throws Exception {
        try (Release release = new Release(api, "group", directory);
                Application writer = install(release, "mode=group")) {
            assertTrue(api.get(release.path("/api/v1", "services/cairn"))
                    .toString()
                    .contains("\"targetPort\":\"primary\""));
            assertEquals(
                    1,
                    api.list(release.path("/apis/networking.k8s.io/v1", "networkpolicies"))
                            .size());
            upgrade(release, writer);
            restartAll(release, writer);
            deletePrimaryVolume(release, writer);
        }
    }

    @Test
    @Tag("full")
    void aGroupKeepsItsLoginsWhileItGetsAReplicationUser() throws Exception {
        try (Release release = new Release(api, "logins", directory)) {
            release.createSecret("auth", Map.of("password", PASSWORD, "replication-password", "other " + PASSWORD));
            release.apply("mode=group", "auth.secretName=auth");
            try (Application writer = new Application(release, SocketFactory.getDefault(), PASSWORD)) {
                assertEquals("OK", writer.call(writer.primary(), "ACL", "SETUSER", "app", "on", ">app", "~*", "+@all"));
                refuses(release, "replicationUser=defined first", "auth.replicationUser=used");
                for (String state : List.of("defined", "used")) {
                    release.apply("auth.replicationUser=" + state);
                    writer.verify();
                }
                assertEquals("OK", writer.call(awaitThreeMembers(writer), "ACL", "SETUSER", "default", ">fresh"));
                writer.password("fresh");
                assertEquals("OK", writer.call(writer.primary(), "CONFIG", "SET", "requirepass", "fresh"));
                release.apply(); // An upgrade that changes no definition needs no login.
                deletePrimaryVolume(release, writer);
                for (Pod pod : release.pods("server")) {
                    assertTrue(
                            Endpoint.format(writer.call(pod, "AUTH", PASSWORD)).contains("WRONGPASS"));
                    assertEquals("OK", writer.call(pod, "AUTH", "app", "app"));
                }
            }
        }
    }

    @Test
    @Tag("full")
    void aGroupWithAReplicationUserRotatesBothPasswordsAndRollsBack() throws Exception {
        try (Release release = new Release(api, "rotation", directory)) {
            for (String name : List.of("old", "new")) {
                release.createSecret(name, Map.of("password", name, "replication-password", name + "-replica"));
            }
            release.apply("mode=group", "auth.secretName=old", "auth.replicationUser=used");
            try (Application writer = new Application(release, SocketFactory.getDefault(), "old")) {
                assertEquals("OK", writer.call(writer.primary(), "ACL", "SETUSER", "app", "on", ">app"));
                release.apply("auth.secondSecretName=new", "config=timeout 300");
                writer.password("new");
                release.apply("auth.secretName=new", "auth.secondSecretName=old");
                release.apply("auth.secondSecretName=");
                writer.verify();
                for (Pod pod : release.pods("server")) {
                    assertTrue(Endpoint.format(writer.call(pod, "AUTH", "old")).contains("WRONGPASS"));
                    assertTrue(Endpoint.format(writer.call(pod, "AUTH", "cairn-replica", "old-replica"))
                            .contains("WRONGPASS"));
                    assertEquals("[timeout, 300]", Endpoint.format(writer.call(pod, "CONFIG", "GET", "timeout")));
                }
                for (int revision = 3; revision > 0; revision--) {
                    Program helm = release.rollBack(revision);
                    assertEquals(0, helm.awaitExit(), helm::toString);
                    writer.password("old");
                    release.rollOut();
                    writer.verify();
                }
                for (Pod pod : release.pods("server")) {
                    assertTrue(Endpoint.format(writer.call(pod, "AUTH", "new")).contains("WRONGPASS"));
                    assertEquals("OK", writer.call(pod, "AUTH", "cairn-replica", "old-replica"));
                    assertEquals("OK", writer.call(pod, "AUTH", "app", "app"));
                }
            }
        }
    }

    @Test
    @Tag("full")
    void clusterLosesNoWrite() throws Exception {
        try (Release release = new Release(api, "cluster", directory);
                Application writer = install(release, "mode=cluster,tls.serverName=localhost")) {
            upgrade(release, writer);
            restartAll(release, writer);
            deletePrimaryVolume(release, writer);
            awaitCluster(release, writer, 1);
        }
    }

    @Test
    @Tag("full")
    void changingTheNumberOfShardsLosesNoWrite() throws Exception {
        try (Release release = new Release(api, "shards", directory);
                Application writer = installWithoutTls(release, "shards=2")) {
            awaitCluster(release, writer, 2);

            // While the shard cannot be drained, Helm must not remove it.
            for (int i = 0; i < 3; i++) {
                release.kill("cairn-shard1-" + i);
            }
            refuses(release, "pre-upgrade hooks failed", "shards=1", "--timeout=3s");
            assertEquals(2, release.statefulSets().size());
            release.startAndStopPods();

            release.apply("shards=1");
            awaitCluster(release, writer, 1);

            // The shard returns with the volumes that it has left.
            release.apply("shards=2");
            awaitCluster(release, writer, 2);
        }
    }

    /** A second shard has no backup. */
    @Test
    @Tag("full")
    void restoresANewReleaseButNoReplacedVolume() throws Exception {
        int shards = Boolean.getBoolean("cairn.long") ? 2 : 1;
        String[] settings = shards == 1 ? new String[0] : new String[] {"shards=2", "restore.archives[1]=none"};
        try (S3Server s3 = new S3Server(Files.createDirectory(directory.resolve("s3")));
                Release release = new Release(api, "restore", directory);
                Application writer = restore(release, s3, settings)) {
            awaitCluster(release, writer, shards);
            seedReplica(release, writer, "cairn-shard0-2");
            Pod first = release.pod("cairn-shard0-0");
            assertEquals("value", Endpoint.format(writer.call(first, "GET", RESTORED_KEY)));
            assertEquals("OK", writer.call(first, "SET", RESTORED_KEY, "newer"));

            release.kill(first.name);
            release.deleteVolume(first.name);
            release.startAndStopPods();
            Program init = release.pod(first.name).inits().get(0);
            assertTrue(init.toString().contains("belongs to a group or a cluster"), init::toString);
            release.awaitReady();
            writer.verify();
            Pod replaced = release.pod(first.name);
            writer.call(replaced, "READONLY");
            Await.awaitText("newer", () -> Endpoint.format(writer.call(replaced, "GET", RESTORED_KEY)));
        }
    }

    @Test
    @Tag("full")
    void refusesARollbackThatWouldRemoveAMember() throws Exception {
        try (Release release = new Release(api, "rollback", directory)) {
            Program helm = release.attempt("auth.secretName=auth"); // The pods of this revision need not run.
            assertEquals(0, helm.awaitExit(), helm::toString);
            try (Application writer = installWithoutTls(release, "nodesPerShard=4")) {
                refusesRollback(release, writer);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"cluster", "sentinel", "standalone"})
    @EnabledIfSystemProperty(named = "cairn.long", matches = "true", disabledReason = "it takes several minutes")
    @Timeout(value = 30, unit = TimeUnit.MINUTES)
    void restoredReleaseFollowsAllProcedures(String mode) throws Exception {
        try (S3Server s3 = new S3Server(Files.createDirectory(directory.resolve("s3")));
                Release release = new Release(api, "all-" + mode, directory);
                Application writer = restore(release, s3, "mode=" + mode)) {
            if (!mode.equals("standalone")) {
                seedReplica(release, writer, release.pods("server").get(2).name);
                loseTwoVolumes(release, writer, true);
                loseTwoVolumes(release, writer, false);
                rollBackToFewerNodes(release, writer);
            }
            release.createSecret("next", Map.of("password", "next " + PASSWORD));
            release.apply("auth.secondSecretName=next");
            writer.verify();
            writer.password("next " + PASSWORD);
            release.apply("auth.secretName=next", "auth.secondSecretName=auth");
            writer.verify();
            release.apply("auth.secondSecretName=");
            writer.verify();
            for (String pod : release.podNames()) {
                String reply = Endpoint.format(writer.call(release.pod(pod), "AUTH", PASSWORD));
                assertTrue(reply.contains("WRONGPASS"), reply);
            }
            if (!mode.equals("standalone")) {
                deletePrimaryVolume(release, writer);
            }
            assertEquals("value", Endpoint.format(writer.call(writer.primary(), "GET", RESTORED_KEY)));
        }
    }

    @Test
    @Tag("full")
    void aRestoredStandalonePodDoesNotRestoreAgainOntoAnEmptiedVolume() throws Exception {
        try (S3Server s3 = new S3Server(Files.createDirectory(directory.resolve("s3")));
                Release release = new Release(api, "outdated", directory)) {
            Pod pod;
            try (Application writer = restore(release, s3, "mode=standalone")) {
                pod = writer.primary();
                Await.await("an archive", () -> writer.call(pod, "BACKUP", "FLUSH") instanceof Long);
            }
            release.kill(pod.name);
            release.deleteVolume(pod.name);
            String failure = assertThrows(AssertionError.class, release::startAndStopPods)
                    .getMessage();
            assertTrue(failure.contains("the backup is outdated"), failure);
        }
    }

    /** Installs the chart from a backup in a bucket. The key and a JVM option reach the pods through the extra values. */
    private Application restore(Release release, S3Server s3, String... settings) throws IOException {
        try (RunningServer source = RunningServer.start();
                RespClient client = new RespClient(source.port())) {
            client.succeed("SET", RESTORED_KEY, "value");
            CommandRun.of("backup", "take", s3.file("former"), "-p", source.port())
                    .exited(0);
        }
        release.createSecret("auth", Map.of("password", PASSWORD));
        release.createSecret("s3", Map.of("AWS_SECRET_ACCESS_KEY", S3Server.SECRET_KEY));
        release.createSecret("key", Map.of("archive.key", ARCHIVE_KEY));
        release.createSecret("jvm", Map.of("flags", "+PrintCommandLineFlags\n"));
        List<String> all = new ArrayList<>(List.of(
                "auth.secretName=auth",
                "restore.archives[0]=" + s3.url("former"),
                "restore.secretName=s3",
                "backup.url=" + s3.url("db"),
                "backup.secretName=s3",
                "backup.seedReplicas=true",
                "backup.keySecretName=key",
                "restore.allowPlain=true",
                "extraEnv[0].name=AWS_ACCESS_KEY_ID",
                "extraEnv[0].value=" + S3Server.ACCESS_KEY,
                "extraVolumes[0].name=jvm",
                "extraVolumes[0].secret.secretName=jvm",
                "extraVolumeMounts[0].name=jvm",
                "extraVolumeMounts[0].mountPath=/etc/jvm",
                "javaOptions=-XX:Flags=/etc/jvm/flags"));
        all.addAll(List.of(settings));
        release.apply(all.toArray(String[]::new));
        Pod first = release.pods("server").get(0);
        for (Program container : List.of(first.inits().get(0), first.main())) {
            assertTrue(Files.readString(container.log()).contains("+PrintCommandLineFlags"), container::toString);
        }
        return new Application(release, SocketFactory.getDefault(), PASSWORD);
    }

    /** Replaces the volume of a replica of the first pod, which must then get its data from the bucket. */
    private static void seedReplica(Release release, Application writer, String name) throws IOException {
        Pod primary = release.pods("server").get(0);
        Await.await("a base backup", () -> writer.call(primary, "BACKUP", "FLUSH") instanceof Long);
        release.kill(name);
        release.deleteVolume(name);
        release.startAndStopPods();
        release.awaitReady();
        Pod replica = release.pod(name);
        Program seed = replica.inits().get(1);
        assertTrue(seed.toString().contains(" keys of "), seed::toString);
        String info = Endpoint.format(writer.call(replica, "INFO", "replication"));
        assertEquals("0", Await.field(info, "link_full_resyncs"), info);
        for (String field : List.of("counting_replicas:2", "quorum_members:3", "quorum_changing:0")) {
            Await.awaitText(field, () -> Endpoint.format(writer.call(primary, "INFO", "replication")));
        }
        writer.verify();
    }

    /** The replica fails first, so the survivor has every acknowledged write. */
    private static void loseTwoVolumes(Release release, Application writer, boolean keepsPrimary) throws IOException {
        Pod primary = awaitThreeMembers(writer);
        awaitSentinels(release, writer);
        List<Pod> replicas = new ArrayList<>(release.pods("server"));
        replicas.remove(primary);
        Pod survivor = keepsPrimary ? primary : replicas.get(1);
        for (Pod lost : List.of(replicas.get(0), keepsPrimary ? replicas.get(1) : primary)) {
            writer.verify();
            release.kill(lost.name);
            release.deleteVolume(lost.name);
        }
        if (keepsPrimary || !release.pods("sentinel").isEmpty()) {
            Await.awaitText("OK", () -> {
                try {
                    return Endpoint.format(writer.call(survivor, "QUORUM", "FORCE"));
                } catch (IOException e) {
                    return e.toString(); // Sentinel disconnects the clients of a node that it promotes.
                }
            });
        } else {
            assertEquals("OK", writer.call(survivor, "CLUSTER", "FAILOVER", "TAKEOVER"));
        }
        release.startAndStopPods();
        release.awaitReady();
        writer.verify();
        awaitThreeMembers(writer);
    }

    /** The first revision has three nodes, and the present one four. */
    private static void refusesRollback(Release release, Application writer) throws IOException {
        Await.awaitText(
                "quorum_members:4", () -> Endpoint.format(writer.call(writer.primary(), "INFO", "replication")));
        Program helm = release.rollBack(1);
        assertNotEquals(0, helm.awaitExit(), helm::toString);
        assertTrue(helm.toString().contains("cairn-check-members"), helm::toString);
        for (JsonObject set : release.statefulSets()) {
            assertEquals(text(set, "metadata.name").endsWith("sentinel") ? "3" : "4", text(set, "spec.replicas"));
        }
    }

    private static void rollBackToFewerNodes(Release release, Application writer) throws IOException {
        release.apply("nodesPerShard=4");
        refusesRollback(release, writer);
        Pod surplus = release.pods("server").get(3);
        boolean isCluster = release.pods("sentinel").isEmpty();
        Object id = isCluster ? writer.call(surplus, "CLUSTER", "MYID") : "";
        assertEquals("OK", writer.call(surplus, "CONFIG", "SET", "replica-priority", 0));
        awaitThreeMembers(writer);
        release.kill(surplus.name);
        for (Pod pod : isCluster ? release.pods("server") : List.<Pod>of()) {
            assertEquals("OK", writer.call(pod, "CLUSTER", "FORGET", id));
        }
        Program helm = release.rollBack(1);
        assertEquals(0, helm.awaitExit(), helm::toString);
        release.apply("nodesPerShard=3");
        writer.verify();
    }

    @Test
    void installsOptionalObjectsAndRefusesUnsafeValues() throws Exception {
        for (String kind : List.of("ServiceMonitor", "PrometheusRule")) {
            api.succeed("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", """
                    {"metadata": {"name": "%2$s.monitoring.coreos.com"}, "spec": {
                        "group": "monitoring.coreos.com", "scope": "Namespaced", "names": {"kind": "%1$s", "plural": "%2$s"},
                        "versions": [{"name": "v1", "served": true, "storage": true, "schema": {"openAPIV3Schema":
                            {"type": "object", "x-kubernetes-preserve-unknown-fields": true}}}]}}
                    """.formatted(
                            kind, kind.toLowerCase(Locale.ROOT) + "s"));
        }
        try (Release release = new Release(api, "options", directory)) {
            refuses(release, "auth.secretName is required");
            refuses(release, "'shard' not allowed", "shard=2");
            refuses(release, "/shards", "shards=0");
            refuses(release, "needs mode=group", "auth.secretName=auth", "auth.replicationUser=used");
            refuses(
                    release,
                    "with an aclfile",
                    "mode=group",
                    "auth.secretName=auth",
                    "auth.replicationUser=used",
                    "config=aclfile users.acl");
            refuses(release, "at least 2 * minReplicasToAck + 1", "auth.enabled=false", "minReplicasToAck=2");
            refuses(release, "one entry for each", "auth.enabled=false", "shards=2", "restore.archives[0]=none");
            refuses(release, "needs backup.url", "auth.enabled=false", "backup.seedReplicas=true");
            refuses(
                    release,
                    "backup is outdated",
                    "auth.enabled=false",
                    "mode=standalone",
                    "restore.archives[0]=s3://a/b");
            refuses(release, "use tls.metrics", "auth.enabled=false", "config=tls-metrics yes");
            refuses(release, "use javaOptions", "auth.enabled=false", "extraEnv[0].name=CAIRN_JAVA_OPTS");

            refuses(release, "monitoring.namespaces", "auth.enabled=false", "monitoring.serviceMonitor=true");

            Program helm = release.attempt(
                    "auth.enabled=false",
                    "shards=3",
                    "nodesPerShard=5",
                    "antiAffinity=preferred",
                    "monitoring.serviceMonitor=true",
                    "monitoring.namespaces[0]=prometheus",
                    "monitoring.alertRules=true",
                    "monitoring.labels.release=prometheus",
                    "nodeSelector.disk=ssd",
                    "tolerations[0].operator=Exists",
                    "imagePullSecrets[0].name=registry",
                    "priorityClassName=database",
                    "podAnnotations.team=storage",
                    "serviceAccountName=backup",
                    "persistence.storageClass=fast");
            assertEquals(0, helm.awaitExit(), helm::toString);
            assertEquals(
                    3,
                    api.list(release.path("/apis/policy/v1", "poddisruptionbudgets"))
                            .size());
            String monitoring = "/apis/monitoring.coreos.com/v1";
            assertEquals(
                    "prometheus",
                    text(api.get(release.path(monitoring, "servicemonitors/cairn")), "metadata.labels.release"));
            JsonObject group = objects(api.get(release.path(monitoring, "prometheusrules/cairn")), "spec.groups")
                    .get(0);
            assertEquals("CairnDown", text(objects(group, "rules").get(0), "alert"));
            List<JsonObject> rules = metricsRules(release);
            assertEquals(1, rules.size());
            assertTrue(objects(rules.getFirst(), "from").toString().contains("[\"prometheus\"]"), rules::toString);
            // The local pods override this directive.
            String configuration =
                    api.get(release.path("/api/v1", "configmaps/cairn")).toString();
            assertTrue(configuration.contains("metrics-bind *"), configuration);

            refuses(release, "nodesPerShard cannot be lowered", "auth.enabled=false", "shards=3");
            refuses(release, "mode cannot be changed", "auth.enabled=false", "mode=sentinel");

            api.succeed(
                    "PATCH",
                    release.path("/apis/apps/v1", "statefulsets/cairn-shard1/status"),
                    "{\"status\": {\"replicas\": 5, \"readyReplicas\": 4}}");
            refuses(
                    release,
                    "cairn-shard1 has pods that are not ready",
                    "auth.enabled=false",
                    "shards=3",
                    "nodesPerShard=5");
            String[] repair = {
                "auth.enabled=false",
                "shards=3",
                "nodesPerShard=5",
                "persistence.storageClass=fast",
                "upgradeWhenNotReady=2",
                "--no-hooks"
            };
            helm = release.attempt(repair);
            assertEquals(0, helm.awaitExit(), helm::toString);
            refuses(release, "set upgradeWhenNotReady=3 for a repair", repair);

            // A larger volume needs new StatefulSets.
            String[] larger = {
                "auth.enabled=false",
                "shards=3",
                "nodesPerShard=5",
                "persistence.storageClass=fast",
                "persistence.size=20Gi",
                "upgradeWhenNotReady=3",
                "--no-hooks"
            };
            refuses(release, "Forbidden", larger);
            api.succeed("DELETE", release.path("/apis/apps/v1", "statefulsets"), "");
            helm = release.attempt(larger);
            assertEquals(0, helm.awaitExit(), helm::toString);
            assertEquals(
                    List.of("20Gi", "20Gi", "20Gi"),
                    release.statefulSets().stream()
                            .map(set ->
                                    objects(set, "spec.volumeClaimTemplates").get(0))
                            .map(claim -> text(claim, "spec.resources.requests.storage"))
                            .toList());
        }
    }

    /** The rules of the release's NetworkPolicy that open the metrics port. */
    private static List<JsonObject> metricsRules(Release release) throws IOException {
        JsonObject policy = api.get(release.path("/apis/networking.k8s.io/v1", "networkpolicies/cairn"));
        JsonObject service = api.get(release.path("/api/v1", "services/cairn-nodes"));
        String metrics = text(objects(service, "spec.ports").getLast(), "port");
        return objects(policy, "spec.ingress").stream()
                .filter(rule -> objects(rule, "ports").stream()
                        .anyMatch(port -> text(port, "port").equals(metrics)))
                .toList();
    }

    private static void refuses(Release release, String reason, String... settings) throws IOException {
        Program helm = release.attempt(settings);
        assertNotEquals(0, helm.awaitExit(), helm::toString);
        assertTrue(helm.toString().contains(reason), helm::toString);
    }

    private void createTlsSecret(Release release) throws Exception {
        TestAuthority authority = new TestAuthority("CA");
        TestAuthority.Issued issued = authority.issue("cairn");
        authority.write(directory, "tls", issued);
        release.createSecret(
                "tls", Map.of("ca.crt", authority.pem(), "tls.crt", issued.pem(), "tls.key", issued.keyPem()));
    }

    /** Installs the chart with a password and mutual TLS, and starts writing. */
    private Application install(Release release, String setting) throws Exception {
        createTlsSecret(release);
        release.createSecret("auth", Map.of("password", PASSWORD));
        release.apply(setting, "auth.secretName=auth", "tls.secretName=tls", "tls.authClients=true");
        SocketFactory sockets = ClientTls.context(
                        directory + "/ca.crt", "", directory + "/tls.crt", directory + "/tls.key", false)
                .getSocketFactory();
        return new Application(release, sockets, PASSWORD);
    }

    private static Application installWithoutTls(Release release, String setting) throws IOException {
        release.createSecret("auth", Map.of("password", PASSWORD));
        release.apply(setting, "auth.secretName=auth");
        return new Application(release, SocketFactory.getDefault(), PASSWORD);
    }

    private static void upgrade(Release release, Application writer) throws IOException {
        writer.verify();
        release.apply("config=memory-budget 256mb\nmaxclients 777");
        for (Pod pod : release.pods("server")) {
            assertEquals("777", Endpoint.format(((List<?>) writer.call(pod, "CONFIG", "GET", "maxclients")).get(1)));
        }
        writer.verify();
    }

    private static void restartAll(Release release, Application writer) throws IOException {
        for (String pod : release.podNames()) {
            release.kill(pod);
        }
        release.startAndStopPods();
        release.awaitReady();
        writer.verify();
    }

    /** The empty pod returns at once, which is the dangerous case: no failover has happened yet. */
    private static void deletePrimaryVolume(Release release, Application writer) throws IOException {
        Pod primary = awaitThreeMembers(writer);
        release.kill(primary.name);
        release.deleteVolume(primary.name);
        release.startAndStopPods();
        release.awaitReady();
        writer.verify();
        awaitThreeMembers(writer);
    }

    private static Pod awaitThreeMembers(Application writer) throws IOException {
        for (String field : List.of("counting_replicas:2", "quorum_members:3", "quorum_changing:0")) {
            Await.awaitText(field, () -> Endpoint.format(writer.call(writer.primary(), "INFO", "replication")));
        }
        return writer.primary();
    }

    /** A Sentinel asks the primary for its replicas every ten seconds, and cannot promote one that it does not know. */
    private static void awaitSentinels(Release release, Application writer) throws IOException {
        for (Pod sentinel : release.pods("sentinel")) {
            Await.awaitText("slaves=2,sentinels=3", () -> Endpoint.format(writer.call(sentinel, "INFO", "sentinel")));
        }
    }

    private static void awaitCluster(Release release, Application writer, int shards) throws IOException {
        assertEquals(3 * shards, release.pods("server").size());
        for (Pod pod : release.pods("server")) {
            for (String field : List.of("cluster_known_nodes:" + 3 * shards, "cluster_size:" + shards)) {
                Await.awaitText(field, () -> Endpoint.format(writer.call(pod, "CLUSTER", "INFO")));
            }
        }
        writer.verify();
    }
}
