package io.cairn.server.group;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.cairn.testing.Variant;
import io.cairn.testing.server.JavaCommand;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the {@link RelayTrials} in a private network namespace, and logs their results. {@code -Dcairn.relay=JAR} measures
 * the relay of another release, and {@code -Dcairn.transport=NAME} another transport.
 */
class RelayNetworkIT {
    private static final Logger LOG = LoggerFactory.getLogger(RelayNetworkIT.class);

    @TempDir
    private Path directory;

    @Test
    @Variant
    void shortConnectionsDoNotExhaustThePortsOfARelay() throws Exception {
        run(RelayTrials.Trial.SHORT_CONNECTIONS);
    }

    @Test
    @Variant
    void aDeadLinkIsClosedButASlowOneIsNot() throws Exception {
        run(RelayTrials.Trial.DEAD_LINK);
    }

    private void run(RelayTrials.Trial trial) throws Exception {
        assumeTrue(
                new ProcessBuilder("sh", "-c", "unshare --net sh -c 'ip link && nft list tables'")
                                .start()
                                .waitFor()
                        == 0,
                "it needs root, iproute2 and nftables");
        List<String> command = new ArrayList<>(List.of("unshare", "--net"));
        command.addAll(JavaCommand.of(
                List.of(),
                RelayTrials.class.getName(),
                List.of(
                        trial.name(),
                        directory.toString(),
                        System.getProperty("cairn.relay", ""),
                        System.getProperty("cairn.transport", "auto"))));
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, process.waitFor(), output);
        LOG.warn("{}", output.strip());
    }
}
