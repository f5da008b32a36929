package io.cairn.server.command.geo;

import java.util.ArrayList;
import java.util.List;

/**
 * A search area: a shape around a center.
 *
 * <p>The cells of an area are the one that contains its center and those of the eight neighbors that it may touch. The
 * grid resolution and the order in which the cells are visited determine the order of unsorted results, so both follow
 * Redis.
 *
 * <p><i>Immutable.</i>
 */
record Area(Point center, Shape shape) {
    /** Half the length of the equator on a Mercator map. */
    private static final double MERCATOR_MAX_METERS = 20037726.37;

    private static final double POLAR_LATITUDE = 66;
    private static final double ARCTIC_LATITUDE = 80;

    /** The east and north offsets of the cells, in visiting order. */
    private static final int[][] VISITS = {{0, 0}, {0, 1}, {0, -1}, {1, 0}, {-1, 0}, {1, 1}, {-1, 1}, {1, -1}, {-1, -1}
    };

    /** The size and shape of an area. */
    interface Shape {
        /** The length in meters of the unit in which distances are reported. */
        double unitMeters();

        boolean contains(Point center, Point point);

        /** The distance from the center to the farthest point. */
        double reachMeters(Point center);

        Bounds bounds(Point center);
    }

    /** The bounding box of an area in degrees. It may extend beyond the map. */
    record Bounds(double west, double east, double south, double north) {}

    /** The distance of a point from the center, or NaN if it is outside the area. */
    double metersIfInside(Point point) {
        return shape.contains(center, point) ? center.metersTo(point) : Double.NaN;
    }

    /** The cells in which points of the area may lie, each once. */
    List<GeoCell> cells() {
        Bounds bounds = shape.bounds(center);
        int steps = steps(shape.reachMeters(center));
        GeoCell cell = centerCell(steps);
        if (steps > 1 && reachesBeyondNeighbors(cell, bounds)) {
            steps--;
            cell = centerCell(steps);
        }
        List<GeoCell> cells = new ArrayList<>(VISITS.length);
        for (int[] visit : VISITS) {
            GeoCell neighbor = cell.neighbor(visit[0], visit[1]);
            boolean isDuplicate = cells.size() > 1 && neighbor.equals(cells.get(cells.size() - 1));
            if (!isDuplicate && (steps == 1 || isTouched(cell, bounds, visit[0], visit[1]))) {
                cells.add(neighbor);
            }
        }
        return cells;
    }

    /** The cell of the center. The center of a polygon near a pole may be outside the map. */
    private GeoCell centerCell(int steps) {
        double latitude = GeoCell.within(center.latitude(), Point.MAX_LATITUDE);
        return GeoCell.of(new Point(center.longitude(), latitude), steps, Point.MAX_LATITUDE);
    }

    /** The grid whose cells are about as large as the area; coarser near the poles, where cells are narrow. */
    private int steps(double reachMeters) {
        if (reachMeters == 0) {
            return GeoCell.MAX_STEPS;
        }
        int steps = 1;
        for (double meters = reachMeters; meters < MERCATOR_MAX_METERS; meters *= 2) {
            steps++;
        }
        steps -= 2;
        double latitude = Math.abs(center.latitude());
        if (latitude > POLAR_LATITUDE) {
            steps--;
        }
        if (latitude > ARCTIC_LATITUDE) {
            steps--;
        }
        return Math.max(1, Math.min(GeoCell.MAX_STEPS, steps));
    }

    private static boolean reachesBeyondNeighbors(GeoCell cell, Bounds bounds) {
        return cell.neighbor(0, 1).north() < bounds.north
                || cell.neighbor(0, -1).south() > bounds.south
                || cell.neighbor(1, 0).east() < bounds.east
                || cell.neighbor(-1, 0).west() > bounds.west;
    }

    /** Whether the area extends from its center cell towards a neighbor. */
    private static boolean isTouched(GeoCell cell, Bounds bounds, int east, int north) {
        return !((north < 0 && cell.south() < bounds.south)
                || (north > 0 && cell.north() > bounds.north)
                || (east < 0 && cell.west() < bounds.west)
                || (east > 0 && cell.east() > bounds.east));
    }
}
