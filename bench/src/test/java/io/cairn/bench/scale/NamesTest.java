package io.cairn.bench.scale;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Arrays;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class NamesTest {
    @Test
    void namesAscendWithTheirNumber() {
        Names names = new Names("user:", 200_000_000);
        for (long number = 1; number < names.count(); number += 99_991) {
            assertTrue(Arrays.compare(names.at(number - 1), names.at(number)) < 0, "at " + number);
        }
    }

    @Test
    void scatteredOrderVisitsEveryNameAndNoAbsentOne() {
        SplittableRandom random = new SplittableRandom(1);
        for (int count = 1; count <= 100; count++) {
            Names names = new Names("user:", count);
            Set<byte[]> visited = new TreeSet<>(Arrays::compare);
            for (int position = 0; position < count; position++) {
                visited.add(names.scattered(position));
            }
            assertEquals(count, visited.size());
            assertTrue(visited.contains(names.any(random)));
            assertFalse(visited.contains(names.absent(random)));
        }
    }
}
