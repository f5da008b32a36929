package io.cairn.server.command.geo;

/**
 * A circle, or a box whose sides run along meridians and parallels.
 *
 * <p>Lengths are in units of {@code unitMeters}; a circle has its radius as width and as height.
 *
 * <p><i>Immutable.</i>
 */
record Extent(boolean circle, double width, double height, double unitMeters) implements Area.Shape {
    static Extent circle(double radius, double unitMeters) {
        return new Extent(true, radius, radius, unitMeters);
    }

    static Extent box(double width, double height, double unitMeters) {
        return new Extent(false, width, height, unitMeters);
    }

    @Override
    public boolean contains(Point center, Point point) {
        if (circle) {
            return center.isWithin(width * unitMeters, point);
        }
        Point sameLatitude = new Point(center.longitude(), point.latitude());
        return !(point.metersAlongMeridian(center) > height * unitMeters / 2)
                && point.isWithin(width * unitMeters / 2, sameLatitude);
    }

    @Override
    public double reachMeters(Point center) {
        double reach = circle ? width : Math.sqrt((width / 2) * (width / 2) + (height / 2) * (height / 2));
        return reach * unitMeters;
    }

    @Override
    public Area.Bounds bounds(Point center) {
        double northDegrees = Point.degrees(unitMeters * (circle ? height : height / 2) / Point.EARTH_RADIUS_METERS);
        boolean southern = center.latitude() < 0;
        double widest = southern ? center.latitude() - northDegrees : center.latitude() + northDegrees;
        double eastDegrees = Point.degrees(unitMeters
                * (circle ? width : width / 2)
                / Point.EARTH_RADIUS_METERS
                / StrictMath.cos(Point.radians(widest)));
        return new Area.Bounds(
                center.longitude() - eastDegrees,
                center.longitude() + eastDegrees,
                center.latitude() - northDegrees,
                center.latitude() + northDegrees);
    }
}
