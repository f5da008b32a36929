package io.cairn.server.cutover;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.tool.InfoFields;
import java.util.List;
import org.junit.jupiter.api.Test;

class ContentChecksTest {
    private static String missing(String info) {
        return ContentChecks.missingFeatures(InfoFields.parse(info));
    }

    @Test
    void namesWhatCairnLeavesOutOfRecentReleases() {
        assertTrue(missing("redis_version:8.12.0").matches(".*Roaring.*SADDEX.*GCRA.*ZMOVE.*BLESS.*"));
        assertEquals(missing("redis_version:8.12.0"), missing("redis_version:9.0.1"));
        assertTrue(missing("redis_version:7.2.4\nvalkey_version:9.2.0").contains("path hashes"));
        for (String info :
                List.of("redis_version:8.8.0", "redis_version:8.10.2", "valkey_version:9.1.0", "redis_version:x")) {
            assertEquals("", missing(info));
        }
    }
}
