package io.cairn.engine.rows.rocks;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.engine.rows.rocks.FamilyFiles.Sst;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which files the compaction of a key range is expected to read. */
final class FamilyFilesTest {
    private static Sst file(int level, int first, int last) {
        byte[] firstKey = {(byte) first};
        byte[] lastKey = {(byte) last};
        return new Sst(level + ":" + first, level, firstKey, lastKey, 100, 1, 0, 100, 100, 100, false, false);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 5})
    void aWideFileReachesTheLastLevelPastANarrowFileOfTheBaseLevel(int narrowKey) {
        List<Sst> all = new ArrayList<>(List.of(file(0, 0, 9), file(5, narrowKey, narrowKey)));
        for (int key = 0; key < 10; key++) {
            all.add(file(6, key, key));
        }
        List<Sst> inputs = new FamilyFiles(1, 5, 0, all).inputs(new byte[] {5}, new byte[] {5}, 200);
        assertEquals(
                List.of("0:0", "5:" + narrowKey, "6:3", "6:4", "6:5", "6:6", "6:7"),
                inputs.stream().map(Sst::name).sorted().toList());
    }
}
