package io.cairn.server.command.geo;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.testing.Seeded;
import java.util.Random;

final class PointTest {
    @Seeded
    void isWithinALimitExactlyIfItsDistanceIs(long seed) {
        Random random = new Random(seed);
        for (int i = 0; i < 3000; i++) {
            Point from = new Point(random.nextDouble(-180, 180), random.nextDouble(-85, 85));
            double scale = Math.pow(10, -random.nextInt(10));
            double east = i % 7 == 0 ? 0 : random.nextDouble(-180, 180) - from.longitude();
            double north = i % 5 == 0 ? 0 : random.nextDouble(-85, 85) - from.latitude();
            Point to = new Point(from.longitude() + scale * east, from.latitude() + scale * north);
            double meters = from.metersTo(to);
            double margin = meters * Math.pow(10, -random.nextDouble(16));
            for (double limit : new double[] {
                meters, Math.nextDown(meters), meters - margin, meters + margin, random.nextDouble(5e7)
            }) {
                assertEquals(meters <= limit, from.isWithin(limit, to), () -> from + " " + to + " " + limit);
            }
        }
    }
}
