package io.cairn.replication.quorum;

/**
 * What a primary knows about the replica on one connection. It is changed through the {@link Leader}.
 *
 * <p>The public methods may be called from any thread.
 *
 * <p><i>Guarded by the leader's monitor.</i>
 */
public final class Follower {
    private final String run;
    private final long attachedMillis;
    private volatile Report report;
    private volatile long logged = -1;
    private volatile long heardMillis;
    private long probed;
    private boolean isCaughtUp;

    Follower(QuorumHello hello, long nowMillis) {
        this.run = hello.run();
        this.attachedMillis = nowMillis;
        this.report = hello.report();
        this.heardMillis = nowMillis;
    }

    /** The replica's latest report. */
    public Report report() {
        return report;
    }

    /** The offset that the replica has confirmed on this connection, or -1 if it has confirmed none. */
    public long logged() {
        return logged;
    }

    /** Records that the replica is alive. */
    public void heard(long nowMillis) {
        heardMillis = nowMillis;
    }

    String node() {
        return report.node();
    }

    String run() {
        return run;
    }

    long attachedMillis() {
        return attachedMillis;
    }

    /** Whether the connections come from two processes with the same node ID. */
    boolean isRivalOf(Follower other) {
        return node().equals(other.node()) && !run.equals(other.run);
    }

    void report(Report next) {
        report = next;
    }

    void log(long offset) {
        logged = Math.max(logged, offset);
    }

    /** The highest probe that the replica has echoed on this connection, or 0. */
    long probed() {
        return probed;
    }

    void echo(long probe) {
        probed = Math.max(probed, probe);
    }

    long heardMillis() {
        return heardMillis;
    }

    boolean isCaughtUp() {
        return isCaughtUp;
    }

    void catchUp() {
        isCaughtUp = true;
    }

    /** Whether the replica has adopted the epoch and confirmed bytes in it, and can be promoted. */
    boolean confirmsIn(Epoch epoch) {
        return logged >= 0 && report.adopted().equals(epoch) && report.eligibility() == Eligibility.ELIGIBLE;
    }
}
