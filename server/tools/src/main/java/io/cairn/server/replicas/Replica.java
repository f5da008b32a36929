package io.cairn.server.replicas;

import io.cairn.server.replicas.Report.Verdict;
import io.cairn.server.tool.RefusedException;
import io.cairn.snapshot.digest.Difference;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A replica during a check: its connection, and what has been found so far. A replica that fails is excluded, and the
 * others continue.
 *
 * <p><i>Confined to the shard's thread.</i>
 */
final class Replica {
    /** Work that uses a replica's connection. */
    interface Step {
        void run(Node node) throws IOException;
    }

    private final String address;
    private final List<Difference> differences = new ArrayList<>();
    private @Nullable Node node;
    private Verdict verdict = Verdict.EQUAL;
    private @Nullable String reason; // why it was excluded
    private @Nullable String finding; // a difference that concerns no single key
    private long differentKeys;

    Replica(String address) {
        this.address = address;
    }

    void connected(Node connection) {
        node = connection;
    }

    /** Whether it takes part in the check. */
    boolean isActive() {
        return node != null && reason == null;
    }

    boolean isBusy() {
        return isActive() && node != null && node.isBusy();
    }

    /** Runs a step if the replica is active, and excludes the replica if the step fails. */
    void attempt(Step step) {
        try {
            if (node != null && reason == null) {
                step.run(node);
            }
        } catch (IOException e) {
            if (e instanceof RefusedException refused && refused.error().startsWith("CORRUPT ")) {
                finding = "its keys cannot be read";
            }
            exclude(Verdict.FAILED, Node.reason(e));
        }
    }

    /** Stops checking the replica. Its checkpoint is released at once. */
    void exclude(Verdict because, String text) {
        if (reason == null) {
            verdict = because;
            reason = text;
            disconnect();
        }
    }

    void disconnect() {
        Node open = node;
        node = null;
        if (open != null) {
            open.close();
        }
    }

    void add(Difference difference, long limit) {
        if (differentKeys++ < limit) {
            differences.add(difference);
        }
    }

    long differentKeys() {
        return differentKeys;
    }

    /** Notes the key count of its checkpoint, given that of the primary. */
    void counted(long keys, long ofPrimary) {
        finding = keys == ofPrimary ? null : "it counts " + keys + " keys, and the primary " + ofPrimary;
    }

    Report.Replica report() {
        boolean isDifferent = differentKeys > 0 || finding != null;
        String incomplete = isDifferent && reason != null ? "the check was not completed: " + reason : reason;
        return new Report.Replica(
                address,
                isDifferent ? Verdict.DIFFERENT : verdict,
                finding == null ? incomplete : finding + (incomplete == null ? "" : "; " + incomplete),
                differentKeys,
                List.copyOf(differences));
    }
}
