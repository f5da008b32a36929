package io.cairn.server.mistakes;

import io.cairn.testing.Seeded;
import io.cairn.testing.Tier;
import io.cairn.testing.Variant;
import io.cairn.testing.nodes.Testbed;
import java.io.IOException;
import java.util.Random;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * No ordinary mistake destroys the last copy of a key, or makes it disappear unnoticed; see {@link Invariant}.
 *
 * <p>A seed determines the archives and the steps, and a failure lists them. The servers have default settings, apart
 * from a short node timeout. {@code -Dcairn.runs=N} is the long form, with N rounds for each kind of deployment. The
 * rounds are independent and often wait, so JUnit's parallel mode speeds it up.
 */
class OperatorMistakesIT {
    @RegisterExtension
    final Testbed testbed = new Testbed();

    /** With the regression seed, the primary starts on an empty directory, which erases the replica in release 1.5. */
    @Seeded(runs = 5, longRuns = 100, regressions = 951107586920366678L)
    void onAPrimaryWithAReplica(long seed) throws IOException {
        run(Topology.PAIR, seed);
    }

    @Seeded(runs = 3, longRuns = 50)
    @Variant
    void onAStandaloneGroup(long seed) throws IOException {
        run(Topology.GROUP, seed);
    }

    @Seeded(runs = 3, longRuns = 50)
    @Variant
    void onACluster(long seed) throws IOException {
        run(Topology.CLUSTER, seed);
    }

    private void run(Topology topology, long seed) throws IOException {
        new Operator(testbed, topology, new Random(seed)).make(Tier.choose(3, 6));
    }
}
