package io.cairn.server.command.geo;

import java.util.ArrayList;
import java.util.List;

/**
 * What is searched: a shape around a middle.
 *
 * <p>The cells of an area are the one that its middle lies in and those of the eight around that it may touch. Which grid is taken
 * and in which order the cells are visited decides the order of unsorted results, so both follow Redis.
 *
 * <p><i>Immutable.</i>
 */
record Area(Point middle, Shape shape) {
    /** Half the length of the equator on a Mercator map. */
    private static final double MERCATOR_MAX_METERS = 20037726.37;

    private static final double POLAR_LATITUDE = 66;
    private static final double ARCTIC_LATITUDE = 80;

    /** East and north of the cells in the order of their visits. */
    private static final int[][] VISITS = {{0, 0}, {0, 1}, {0, -1}, {1, 0}, {-1, 0}, {1, 1}, {-1, 1}, {1, -1}, {-1, -1}
    };

    /** Size and form of an area. */
    interface Shape {
        /** Length of the unit in which distances are told. */
        double unitMeters();

        boolean contains(Point middle, Point point);

        /** From the middle to the farthest point. */
        double reachMeters(Point middle);

        Bounds bounds(Point middle);
    }

    /** What contains the area, in degrees; it may reach beyond the map. */
    record Bounds(double west, double east, double south, double north) {}

    /** Distance of a point from the middle, or NaN if it lies outside. */
    double metersIfInside(Point point) {
        return shape.contains(middle, point) ? middle.metersTo(point) : Double.NaN;
    }

    /** The cells in which points of the area may lie, each once. */
    List<GeoCell> cells() {
        Bounds bounds = shape.bounds(middle);
        int steps = steps(shape.reachMeters(middle));
        GeoCell cell = middleCell(steps);
        if (steps > 1 && reachesBeyondNeighbors(cell, bounds)) {
            steps--;
            cell = middleCell(steps);
        }
        List<GeoCell> cells = new ArrayList<>(VISITS.length);
        for (int[] visit : VISITS) {
            GeoCell neighbor = cell.neighbor(visit[0], visit[1]);
            boolean again = cells.size() > 1 && neighbor.equals(cells.get(cells.size() - 1));
            if (!again && (steps == 1 || isTouched(cell, bounds, visit[0], visit[1]))) {
                cells.add(neighbor);
            }
        }
        return cells;
    }

    /** The cell of the middle; that of a polygon may lie beyond the map, near a pole. */
    private GeoCell middleCell(int steps) {
        double latitude = GeoCell.within(middle.latitude(), Point.MAX_LATITUDE);
        return GeoCell.of(new Point(middle.longitude(), latitude), steps, Point.MAX_LATITUDE);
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
        double latitude = Math.abs(middle.latitude());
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

    /** Whether the area reaches out of its middle cell towards a neighbour. */
    private static boolean isTouched(GeoCell cell, Bounds bounds, int east, int north) {
        return !(north < 0 && cell.south() < bounds.south
                || north > 0 && cell.north() > bounds.north
                || east < 0 && cell.west() < bounds.west
                || east > 0 && cell.east() > bounds.east);
    }
}
