package io.cairn.server.cluster.group;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.server.cluster.bus.PromotionReason;
import io.cairn.server.cluster.group.RoleHistory.Term;
import java.util.List;
import org.junit.jupiter.api.Test;

class RoleHistoryTest {
    private final RoleHistory history = new RoleHistory();

    @Test
    void addsALateReasonAndKeepsItWhenThePrimaryRestarts() {
        history.observe(new Term("a", "a:1", 0, PromotionReason.UNKNOWN), 1_000);
        history.observe(new Term("a", "a:1", 1, PromotionReason.UNKNOWN), 2_000);
        assertEquals(List.of(), history.lines());
        history.observe(new Term("b", "b:1", 5, PromotionReason.UNKNOWN), 3_000);
        history.observe(new Term("b", "b:1", 5, PromotionReason.HANDOVER), 4_000);
        history.observe(new Term("b", "b:1", 5, PromotionReason.UNKNOWN), 5_000);
        history.observe(new Term("b", "b:1", 13, PromotionReason.FORCED), 6_000);
        assertEquals(
                "[time=3,epoch=5,from=a:1,to=b:1,reason=handover]",
                history.lines().toString());
    }

    @Test
    void keepsOnlyTheLatestChanges() {
        for (int epoch = 0; epoch <= 50; epoch++) {
            history.observe(new Term("id" + epoch % 2, "a:1", epoch, PromotionReason.HANDOVER), 0);
        }
        assertEquals(RoleHistory.MAX_CHANGES, history.lines().size());
        assertEquals(50, history.lines().get(0).number("epoch"));
    }
}
