package io.cairn.replication.exploration;

/**
 * The safety rules of {@code docs/design/failover-protocol.md}, each with a change of the source code that removes it, and the
 * scenario in which that loses a write. When you edit one of these lines, update it here.
 *
 * <p><i>Immutable.</i>
 */
enum SafetyRule {
    FOLLOW_ONLY_A_CONTINUATION(
            Scenario.TWO_FAILOVERS, "Voter", "isSameGroup && continues(other, own, relation)", "isSameGroup"),
    FOLLOW_ONLY_THE_OWN_GROUP(
            Scenario.LOST_VOLUME_IN_A_CLUSTER, "Voter", "own.isSynchronous() && own.isMember() && !hasMoved", "false"),
    ADOPT_ONLY_WHEN_CAUGHT_UP(Scenario.TWO_FAILOVERS, "Steps", "if (position == source.wal.length())", "if (true)"),
    COMMIT_WITH_A_WRITE_QUORUM(Scenario.FAILOVER, "Quorum", "sorted.length - writeSize()", "sorted.length - 1"),
    COMMIT_NOTHING_AFTER_A_FENCE(Scenario.BUS, "Voter", "now.fence().equals(epoch)", "true"),
    STORE_THE_FENCE(
            Scenario.CRASH,
            "Voter",
            "node.save(next);\n        state = next;\n        LOG.info(",
            "if (!next.equals(state.withFence(next.fence()))) node.save(next); state = next; LOG.info("),
    ELECT_EVERY_NEW_PRIMARY(
            Scenario.FAILOVER, "Leader", "epoch.node().equals(own.node()) && epoch.equals(own.fence())", "true"),
    ELECT_AGAIN_AFTER_A_LOST_TAIL(Scenario.POWER_LOSS, "ExploredNode", "save(stored.withLostTail())", "save(stored)"),
    ELECT_IN_A_NEW_EPOCH(Scenario.FAILOVER, "Candidacy", "promised.next(own.node())", "promised"),
    ELECT_WITH_AN_ELECTION_QUORUM(
            Scenario.LOST_VOLUME, "Quorum", "members.size() - writeSize() + 1", "members.size() - writeSize()"),
    ELECT_ONLY_WITH_FENCED_NODES(Scenario.BUS, "Report", "!epoch.isAfter(fence)", "true"),
    ELECT_ONLY_WITH_INTACT_TAILS(Scenario.POWER_LOSS, "Election", "if (!report.mayHaveLostTail())", "if (true)"),
    ELECT_ONLY_AFTER_THE_FETCH(
            Scenario.FAILOVER, "Election", "best.isAheadOf(own) ? Step.FETCH : Step.LEAD", "Step.LEAD"),
    ELECT_ONLY_WITH_ANOTHER_NODE(Scenario.JOIN, "Electing", "candidacy().hasFencedAnother()", "true"),
    ELECT_WITH_THE_NEWEST_MEMBERSHIP(Scenario.FOURTH_NODE, "Election", "known.isNewerThan(newest)", "newest == null"),
    COMPARE_EPOCHS_BEFORE_OFFSETS(
            Scenario.TWO_FAILOVERS_AND_WRITES, "Report", "adopted().isAfter(other.adopted())", "offset > other.offset"),
    REPORT_NOTHING_LOGGED_AS_A_CANDIDATE(Scenario.FAILOVER, "Voter", "Math.min(offset, before.maxOffset())", "offset"),
    CHANGE_WITH_BOTH_QUORUMS(
            Scenario.FOURTH_NODE,
            "Membership",
            "previous == null ? List.of(current) : List.of(current, previous)",
            "List.of(current)"),
    CHANGE_ENDS_WHEN_ADOPTED(
            Scenario.FOURTH_NODE, "Reconfiguration", "isAcceptedBy(now, adopters(now), present)", "true"),
    FOUND_ONLY_WITH_EVIDENCE(
            Scenario.LOST_VOLUME,
            "Ungrouped",
            "!context.followers.nodes(Ungrouped::canJoinNewGroup).isEmpty()",
            "true"),
    ONE_PROCESS_PER_ID(Scenario.CLONE, "Followers", "all.stream().anyMatch(follower::isRivalOf)", "false");

    final Scenario scenario;
    final String className;
    final String code;
    final String replacement;

    SafetyRule(Scenario scenario, String className, String code, String replacement) {
        this.scenario = scenario;
        this.className = className;
        this.code = code;
        this.replacement = replacement;
    }

    /** Whether the search for the lost write is short enough for every build. */
    boolean isFoundQuickly() {
        return this != ELECT_WITH_THE_NEWEST_MEMBERSHIP && this != COMPARE_EPOCHS_BEFORE_OFFSETS;
    }
}
