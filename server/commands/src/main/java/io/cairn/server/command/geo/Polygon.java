package io.cairn.server.command.geo;

import java.util.List;

/**
 * A polygon on a map whose meridians and parallels are straight lines, so that no edge crosses the 180th meridian.
 * Edges may intersect each other, and the even-odd rule defines the interior.
 *
 * <p>The center is the mean of the vertices on the globe. It may be outside the polygon, with few cells around it. Such
 * a polygon is searched only as far as Valkey searches it.
 *
 * <p><i>Immutable.</i>
 */
record Polygon(List<Point> vertices) implements Area.Shape {
    Point center() {
        double x = 0;
        double y = 0;
        double z = 0;
        for (Point vertex : vertices) {
            double longitude = Point.radians(vertex.longitude());
            double latitude = Point.radians(vertex.latitude());
            // Compute in meters: distances are measured from this point and stored with full precision.
            double fromAxis = Point.EARTH_RADIUS_METERS * Trigonometry.cos(latitude);
            x += fromAxis * Trigonometry.cos(longitude);
            y += fromAxis * Trigonometry.sin(longitude);
            z += Point.EARTH_RADIUS_METERS * Trigonometry.sin(latitude);
        }
        x /= vertices.size();
        y /= vertices.size();
        z /= vertices.size();
        return new Point(
                Point.degrees(Trigonometry.atan2(y, x)),
                Point.degrees(Trigonometry.atan2(z, Math.sqrt(x * x + y * y))));
    }

    @Override
    public double unitMeters() {
        return 1;
    }

    @Override
    public boolean contains(Point center, Point point) {
        boolean inside = false;
        Point from = vertices.get(vertices.size() - 1);
        for (Point to : vertices) {
            inside ^= isWestOf(point, to, from);
            from = to;
        }
        return inside;
    }

    /** Whether a ray from the point to the east crosses the edge between two vertices. */
    private static boolean isWestOf(Point point, Point one, Point other) {
        if (one.latitude() > point.latitude() == other.latitude() > point.latitude()) {
            return false;
        }
        double east = (other.longitude() - one.longitude())
                * (point.latitude() - one.latitude())
                / (other.latitude() - one.latitude());
        return point.longitude() < east + one.longitude();
    }

    @Override
    public double reachMeters(Point center) {
        Area.Bounds bounds = bounds(center);
        double reach = 0;
        for (double longitude : new double[] {bounds.west(), bounds.east()}) {
            for (double latitude : new double[] {bounds.south(), bounds.north()}) {
                reach = Math.max(reach, center.metersTo(new Point(longitude, latitude)));
            }
        }
        return reach;
    }

    @Override
    public Area.Bounds bounds(Point center) {
        double west = Point.MAX_LONGITUDE;
        double east = -Point.MAX_LONGITUDE;
        double south = Point.MAX_LATITUDE;
        double north = -Point.MAX_LATITUDE;
        for (Point vertex : vertices) {
            west = Math.min(west, vertex.longitude());
            east = Math.max(east, vertex.longitude());
            south = Math.min(south, vertex.latitude());
            north = Math.max(north, vertex.latitude());
        }
        return new Area.Bounds(west, east, south, north);
    }
}
